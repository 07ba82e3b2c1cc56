package probe

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"rollcall/naming"
)

// maxBody is the part of a response body that a probe reads, in bytes.
const maxBody = 1 << 20

// errNoHTTP does not quote the response: readers of a service must not see it.
var errNoHTTP = errors.New("no valid HTTP response")

// httpRequest is an encoded GET request that all instances of a cluster share.
type httpRequest struct {
	head string // ends before the value of the last header, Host; empty if the path is invalid
	host string // of an explicit Host header
}

func newHTTPRequest(c naming.Checker) httpRequest {
	u, err := url.Parse("http://host/" + strings.TrimPrefix(c.Path, "/"))
	if err != nil {
		return httpRequest{}
	}
	// The headers of Nacos's probes, by which servers leave them out of their logs.
	headers := http.Header{"User-Agent": {"VIPServer"}, "Accept-Charset": {"UTF-8"}, "Content-Type": {"application/json;charset=UTF-8"}}
	if !c.TLS {
		headers.Set("Connection", "close")
	}
	for header := range strings.SplitSeq(c.Headers, "|") {
		if name, value, ok := strings.Cut(header, ":"); ok && httpguts.ValidHeaderFieldValue(value) {
			headers.Set(strings.TrimSpace(name), strings.TrimSpace(value))
		}
	}
	var lines strings.Builder
	_ = headers.WriteSubset(&lines, map[string]bool{"Host": true, "Content-Length": true, "Transfer-Encoding": true}) // a Builder cannot fail
	return httpRequest{"GET " + strings.ReplaceAll(u.RequestURI(), " ", "%20") + " HTTP/1.1\r\n" + lines.String() + "Host: ", headers.Get("Host")}
}

// http sends a GET request and follows no redirect. It reuses only TLS connections.
func (p *Prober) http(a attempt) Result {
	if a.Settings.Value().request.head == "" {
		return Result{Class: Misconfigured, Text: "the path is not valid in a URL"}
	}
	return p.roundTrip(a, exchangeHTTP)
}

// exchangeHTTP uses the prober's connection. An [http.Transport] would need two goroutines for each
// idle connection, and reset a connection with unread data.
func exchangeHTTP(e Endpoint, c *connection, b *buffer) (r Result, reuse bool, err error) {
	s := e.Settings.Value()
	if _, err := io.WriteString(c, s.request.head+cmp.Or(s.request.host, e.authority())+"\r\n\r\n"); err != nil {
		return Result{}, false, err
	}
	response := new(http.Response)
	for response.StatusCode < http.StatusOK { // informational
		if response, err = readResponse(b); err != nil { //nolint:bodyclose // Close would read the rest of an endless body
			return Result{}, false, err
		}
	}
	b.source.N += maxBody
	r = httpResult(response.StatusCode, cmp.Or(s.ExpectedCode, http.StatusOK))
	switch _, err := io.CopyN(io.Discard, response.Body, maxBody); {
	case errors.Is(err, io.EOF):
		return r, s.TLS && !response.Close, nil
	case err == nil, b.source.N == 0, r.Class != Passed: // the rest of the body does not matter
		return r, false, nil
	case errors.Is(b.source.err, os.ErrDeadlineExceeded):
		return Result{}, false, b.source.err
	}
	return Result{Class: Degraded, Text: "the body of the response is incomplete"}, false, nil
}

// readResponse reads the status and the headers of a response. If net/http rejects the headers, the
// status still counts and the body is ignored: shell scripts that answer checks often send invalid ones.
func readResponse(b *buffer) (*http.Response, error) {
	start, err := b.Peek(len("HTTP/1.1 200 "))
	if len(start) == 0 {
		return nil, err
	}
	line := string(start)
	response, err := http.ReadResponse(b.Reader, nil)
	if err == nil && response.StatusCode >= http.StatusContinue {
		return response, nil
	}
	version, code := "", 0
	if _, err := fmt.Sscanf(line, "HTTP/%s %d", &version, &code); err != nil || code < http.StatusContinue || code > 999 {
		return nil, errNoHTTP
	}
	return &http.Response{StatusCode: code, Close: true, Body: http.NoBody}, b.source.err
}

func httpResult(code, want int) Result {
	class := Failed
	switch {
	case code == want:
		return Result{Class: Passed}
	case code >= 500, code/100 == 3, code == http.StatusRequestTimeout, code == http.StatusTooManyRequests:
		class = Degraded
	}
	return Result{Class: class, Text: "HTTP status " + strconv.Itoa(code)}
}

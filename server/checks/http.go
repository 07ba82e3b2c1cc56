package checks

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"net/http"
	"net/http/httputil"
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

// httpRequest is an encoded GET request that all instances of a cluster share. The client of
// net/http would encode it, and decode all headers of the response, for each probe.
type httpRequest struct {
	head string // ends before the value of the last header, Host; empty if the path is invalid
	host string // empty: the address of the instance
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
func (p *prober) http(a attempt) Result {
	if a.settings.Value().request.head == "" {
		return Result{Class: Misconfigured, Text: "the path is not valid in a URL"}
	}
	return p.roundTrip(a, exchangeHTTP)
}

func exchangeHTTP(e endpoint, c *connection, b *buffer) (r Result, reuse bool, err error) {
	s := e.settings.Value()
	b.request = append(append(b.request[:0], s.request.head...), s.request.host...)
	if s.request.host == "" {
		b.request = e.withoutZone().appendAddress(b.request)
	}
	b.request = append(b.request, "\r\n\r\n"...)
	if _, err := c.Write(b.request); err != nil {
		return Result{}, false, err
	}
	var h httpHead
	for h.code < http.StatusOK { // informational
		if h, err = readHead(b.Reader); err != nil {
			return Result{}, false, err
		}
	}
	b.limited.N += maxBody
	r = httpResult(h.code, cmp.Or(s.ExpectedCode, http.StatusOK))
	if reuse, err = h.skipBody(b.Reader); err != nil && r.Class == Passed && b.limited.N > 0 {
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return Result{}, false, err
		}
		r = Result{Class: Degraded, Text: "the body of the response is incomplete"}
	}
	return r, reuse && s.TLS, nil
}

// httpHead is the status of a response and the framing of its body.
type httpHead struct {
	code           int
	length         int // negative: unknown
	chunked, close bool
}

func readHead(r *bufio.Reader) (httpHead, error) {
	h := httpHead{length: -1}
	line, err := readLine(r)
	if err != nil {
		return h, err
	}
	version, status, _ := bytes.Cut(line, []byte(" "))
	code, _, _ := bytes.Cut(bytes.TrimSpace(status), []byte(" "))
	if h.code, _ = strconv.Atoi(string(code)); len(code) != 3 || h.code < http.StatusContinue || !bytes.HasPrefix(version, []byte("HTTP/")) {
		return h, errNoHTTP
	}
	is := func(b []byte, word string) bool { return bytes.EqualFold(b, []byte(word)) }
	for {
		if line, err = readLine(r); err != nil || len(line) == 0 {
			return h, err
		}
		name, value, _ := bytes.Cut(line, []byte(":"))
		switch value = bytes.TrimSpace(value); {
		case is(name, "Content-Length"):
			if n, err := strconv.Atoi(string(value)); err == nil {
				h.length = n
			}
		case is(name, "Transfer-Encoding"):
			h.chunked = true
		case is(name, "Connection"):
			h.close = is(value, "close")
		}
	}
}

// readLine returns a line without its end, truncated to the size of the buffer. It is valid until
// the next read.
func readLine(r *bufio.Reader) ([]byte, error) {
	line, more, err := r.ReadLine()
	if more {
		line = bytes.Clone(line)
	}
	for more && err == nil {
		_, more, err = r.ReadLine()
	}
	return line, err
}

// skipBody reads up to maxBody bytes, and reports whether another request can follow. The error is
// that of a body that breaks off before.
func (h httpHead) skipBody(r *bufio.Reader) (reuse bool, err error) {
	switch {
	case h.code == http.StatusNoContent, h.code == http.StatusNotModified:
		return !h.close, nil
	case h.chunked:
		if _, err := io.CopyN(io.Discard, httputil.NewChunkedReader(r), maxBody); !errors.Is(err, io.EOF) {
			return false, err
		}
		trailer, err := readLine(r)
		return err == nil && len(trailer) == 0 && !h.close, err
	case h.length < 0: // the body ends with the connection
		if _, err := r.Discard(maxBody); !errors.Is(err, io.EOF) {
			return false, err
		}
		return false, nil
	}
	_, err = r.Discard(min(h.length, maxBody))
	return err == nil && h.length <= maxBody && !h.close, err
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

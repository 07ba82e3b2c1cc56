package checks

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// maxBody is the part of a response body that a probe reads, in bytes.
const maxBody = 4 << 10

// http sends a GET request and follows no redirect. It reuses only TLS connections.
func (p *prober) http(ctx context.Context, e endpoint) Result {
	checker := e.checker.Value()
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+e.address()+"/"+strings.TrimPrefix(checker.Path, "/"), http.NoBody)
	if err != nil {
		return failure(&badSettings{err}, false)
	}
	// The headers of Nacos's probes, by which servers leave them out of their logs.
	q.Header = http.Header{"User-Agent": {"VIPServer"}, "Accept-Charset": {"UTF-8"}, "Content-Type": {"application/json;charset=UTF-8"}}
	for header := range strings.SplitSeq(checker.Headers, "|") {
		if name, value, ok := strings.Cut(header, ":"); ok {
			q.Header.Set(strings.TrimSpace(name), strings.TrimSpace(value))
		}
	}
	q.Host, q.Close = cmp.Or(q.Header.Get("Host"), q.Host), !checker.TLS
	return p.roundTrip(ctx, e, func(_ *connection, rw *bufio.ReadWriter) (Result, bool, error) {
		if err := cmp.Or(q.Write(rw.Writer), rw.Flush()); err != nil {
			return Result{}, false, err
		}
		for {
			if _, err := rw.Peek(1); err != nil {
				return Result{}, false, err
			}
			answer, err := http.ReadResponse(rw.Reader, q) //nolint:bodyclose // Close would read the whole body
			if err != nil {
				return Result{}, false, errors.New("no valid HTTP response") // err quotes the target's text
			}
			if answer.StatusCode < http.StatusOK { // informational
				continue
			}
			_, err = io.CopyN(io.Discard, answer.Body, maxBody)
			reuse := errors.Is(err, io.EOF) && !q.Close && !answer.Close
			return httpResult(answer.StatusCode, cmp.Or(checker.ExpectedCode, http.StatusOK)), reuse, nil
		}
	})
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

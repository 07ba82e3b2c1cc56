// Package redirect sends HTTP requests without following a redirect that changes the method. After 301, 302
// or 303, net/http repeats a write as GET, and the answer to that looks like the success of the write.
package redirect

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// maxRedirects is the default of net/http.
const maxRedirects = 10

// Do is [http.Client.Do] that follows only redirects that keep the method. It does not modify the client.
// Any other redirect is returned like a refusal of the server: its body names the location and the next step.
func Do(client *http.Client, r *http.Request) (*http.Response, error) {
	strict := *client
	strict.CheckRedirect = func(next *http.Request, via []*http.Request) error {
		switch {
		case next.Method != r.Method, len(via) >= maxRedirects:
			return http.ErrUseLastResponse
		case client.CheckRedirect != nil:
			return client.CheckRedirect(next, via)
		}
		return nil
	}
	answer, err := strict.Do(r)
	if err != nil || answer.StatusCode/100 != 3 {
		return answer, err
	}
	if to, err := answer.Location(); err == nil {
		_ = answer.Body.Close()
		shown := url.URL{Scheme: to.Scheme, Host: to.Host, Path: to.Path} // the rest can be long, or secret
		answer.Body = io.NopCloser(strings.NewReader(fmt.Sprintf(
			"the %s request is redirected to %s and was not sent there: use that server's address, or let the proxy forward the request",
			r.Method, &shown)))
	}
	return answer, nil
}

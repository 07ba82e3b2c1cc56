package console

import (
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// speaksChinese waits for texts, and fails if the page then has two English words in a row. Commands, quotations
// and the technical details of an error may be English.
func (b *tab) speaksChinese(texts ...string) {
	b.t.Helper()
	b.sees(texts...)
	prose := eval[string](b, `{
		const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), texts = []
		while (walker.nextNode()) if (!walker.currentNode.parentElement.closest('code, q, samp, noscript, .editor')) texts.push(walker.currentNode.data)
		texts.join('\n') }`)
	require.Empty(b.t, regexp.MustCompile(`.*[A-Za-z][a-z]+,? [a-z]{2,}.*`).FindAllString(prose, -1))
}

// standIn is a proxy to a node. While it has an answer, it gives that for one endpoint.
type standIn struct {
	answer atomic.Pointer[integration.Response]
}

// openThrough returns a Chinese tab whose calls pass a standIn for an endpoint, such as "overview".
func openThrough(t *testing.T, n *integration.Node, endpoint string) (*tab, *standIn) {
	t.Helper()
	s := new(standIn)
	node := &httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: n.Addr()})
		r.Out.Host = r.In.Host
	}}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := s.answer.Load()
		if answer == nil || r.URL.Path != "/rollcall/v1/"+endpoint {
			node.ServeHTTP(w, r)
			return
		}
		for _, name := range []string{"Content-Type", "Rollcall-Error"} {
			w.Header()[name] = answer.Header[name]
		}
		w.WriteHeader(answer.Status)
		_, _ = io.WriteString(w, answer.Body)
	}))
	t.Cleanup(proxy.Close)
	b := newTab(t, proxy.URL+"/console/")
	b.visit("")
	b.logIn("anna", n.AddUser(t, "anna", "ROLE_ADMIN"))
	b.show(look{"zh", "light", 1280})
	return b, s
}

func jsonResponse(t *testing.T, body any) *integration.Response {
	t.Helper()
	encoded, err := json.Marshal(body)
	require.NoError(t, err)
	return &integration.Response{Status: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: string(encoded)}
}

// reopen shows a place anew, so that it reads its data again.
func (b *tab) reopen(place string) {
	b.t.Helper()
	b.visit("nowhere")
	b.sees("页面不存在")
	b.visit(place)
}

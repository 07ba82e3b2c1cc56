package redirect

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDo_FollowsOnlyRedirectsThatKeepTheMethod(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		first, rest, _ := strings.Cut(r.URL.Path[1:], "/")
		if status, err := strconv.Atoi(first); err == nil {
			http.Redirect(w, r, "/"+rest+"?secret=1", status)
			return
		}
		body, _ := io.ReadAll(r.Body)
		_, _ = fmt.Fprintf(w, "%s %s", r.Method, body)
	}))
	defer server.Close()
	refused := "request is redirected to " + server.URL + "/end and was not sent there"
	for _, c := range []struct {
		method, path string
		body         io.Reader
		status       int
		want         string
	}{
		{"GET", "/301/302/303/end", nil, 200, "GET "},
		{"PATCH", "/307/308/end", strings.NewReader("x"), 200, "PATCH x"},
		{"POST", "/301/end", strings.NewReader("x"), 301, refused},
		{"DELETE", "/302/end", nil, 302, refused},
		{"PUT", "/307/303/end", strings.NewReader("x"), 303, refused},
		{"POST", "/308/end", io.MultiReader(strings.NewReader("can be read once")), 308, refused},
		{"GET", strings.Repeat("/302", maxRedirects) + "/end", nil, 302, refused},
	} {
		r, err := http.NewRequestWithContext(t.Context(), c.method, server.URL+c.path, c.body)
		require.NoError(t, err)
		answer, err := Do(server.Client(), r)
		require.NoError(t, err)
		text, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		require.Equal(t, c.status, answer.StatusCode, c.path)
		require.Contains(t, string(text), c.want, c.path)
	}
	require.Nil(t, server.Client().CheckRedirect)
}

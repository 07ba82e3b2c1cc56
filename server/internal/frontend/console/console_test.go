package console

import (
	"compress/gzip"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func get(t *testing.T, path string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	f, mux, w := FrontEnd(), http.NewServeMux(), httptest.NewRecorder()
	for _, route := range f.Routes {
		mux.Handle(route.Path, route.Serve)
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
	for k := 0; k < len(headers); k += 2 {
		r.Header.Set(headers[k], headers[k+1])
	}
	if !f.Intercept(w, r) {
		mux.ServeHTTP(w, r)
	}
	return w
}

func TestFiles_HaveTypeAndPolicy(t *testing.T) {
	for name, want := range map[string]string{"": "text/html", "app.js": "text/javascript", "app.css": "text/css", "icon.svg": "image/svg+xml"} {
		w := get(t, Path+name)
		require.Equal(t, http.StatusOK, w.Code, name)
		require.Contains(t, w.Header().Get("Content-Type"), want)
		require.Contains(t, w.Header().Get("Content-Security-Policy"), "default-src 'self'")
		require.Contains(t, w.Header().Get("Content-Security-Policy"), "frame-ancestors 'none'")
		require.NotContains(t, w.Header().Get("Content-Security-Policy"), "unsafe")
		require.Equal(t, "no-referrer", w.Header().Get("Referrer-Policy"))
		require.Equal(t, "no-cache", w.Header().Get("Cache-Control"))
	}
	require.Equal(t, http.StatusNotFound, get(t, Path+"other.js").Code)
}

func TestFiles_AreCompressedOnRequest(t *testing.T) {
	plain, packed := get(t, Path+"app.js"), get(t, Path+"app.js", "Accept-Encoding", "br, gzip")
	require.Empty(t, plain.Header().Get("Content-Encoding"))
	require.Equal(t, "gzip", packed.Header().Get("Content-Encoding"))
	require.Equal(t, "Accept-Encoding", packed.Header().Get("Vary"))
	r, err := gzip.NewReader(packed.Body)
	require.NoError(t, err)
	unpacked, err := io.ReadAll(r)
	require.NoError(t, err)
	require.Equal(t, plain.Body.Bytes(), unpacked)
}

func TestFiles_UnchangedOnesAreNotSentAgain(t *testing.T) {
	tag := get(t, Path+"app.js").Header().Get("ETag")
	require.Equal(t, http.StatusNotModified, get(t, Path+"app.js", "If-None-Match", tag).Code)
	require.Equal(t, http.StatusOK, get(t, Path+"app.css", "If-None-Match", tag).Code)
}

func TestRedirect_TakesOnlyBrowsers_AndKeepsThePrefix(t *testing.T) {
	for _, path := range []string{"/", "/index.html", "/nacos", "/nacos/", "/nacos/index.html", "/console"} {
		w := get(t, path, "Accept", "text/html,*/*")
		require.Equal(t, http.StatusFound, w.Code, path)
		to, err := (&url.URL{Scheme: "https", Host: "proxy", Path: "/a/b" + path}).Parse(w.Header().Get("Location"))
		require.NoError(t, err)
		require.Equal(t, "https://proxy/a/b/console/", to.String(), path)
	}
	require.Equal(t, http.StatusNotFound, get(t, "/nacos/", "Accept", "*/*").Code)
	require.Equal(t, http.StatusNotFound, get(t, "/nacos/", "Accept", "text/html", "User-Agent", "Java/17").Code)
}

// The browser tests measure the chunks that a first page loads.
func TestFiles_StaySmall(t *testing.T) {
	require.NotRegexp(t, `(import|from) ?"\./`, string(load("app.js").plain), "app.js must run without another script")
	entries, err := fs.ReadDir(dist, "dist")
	require.NoError(t, err)
	var total int
	for _, e := range entries {
		switch size := len(load(e.Name()).packed); {
		case isChunk(e.Name()):
			require.LessOrEqual(t, size, 50<<10, e.Name())
			require.Contains(t, get(t, Path+e.Name()).Header().Get("Cache-Control"), "immutable")
		case e.Name() == "editor.js":
			require.LessOrEqual(t, size, 250<<10)
		case e.Name() == "licenses.txt": // no page loads it
		default:
			total += size
		}
	}
	require.LessOrEqual(t, total, 100<<10)
}

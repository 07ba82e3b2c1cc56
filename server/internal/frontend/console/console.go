package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"rollcall/internal/endpoint"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

//go:embed dist
var dist embed.FS

// Path is the folder of the console on its port.
const Path = "/console/"

const policy = "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"

// file is a built file. It takes no memory until a browser asks for it.
type file struct {
	plain, packed []byte
	tag           string
}

// FrontEnd returns the routes of the console. Put it before other front ends: it takes browsers from / and /nacos.
func FrontEnd() web.FrontEnd {
	files := make(map[string]func() file)
	entries, _ := fs.ReadDir(dist, "dist") // it is embedded
	for _, e := range entries {
		files[e.Name()] = sync.OnceValue(func() file { return load(e.Name()) })
	}
	serve := func(w http.ResponseWriter, r *http.Request) {
		name := r.PathValue("file")
		if name == "" {
			name = "index.html"
		}
		if f := files[name]; f != nil {
			f().serve(w, r, name)
		} else {
			web.Write(w, http.StatusNotFound, web.PlainText, []byte("the console has no such file\n"))
		}
	}
	return web.FrontEnd{Intercept: redirectBrowser, Routes: []web.Route{
		{Method: http.MethodGet, Path: "/console", Permission: access.Open, Serve: redirect, Summary: "Redirects to the web console"},
		{Method: http.MethodGet, Path: Path + "{$}", Permission: access.Open, Serve: serve, Summary: "The web console"},
		{Method: http.MethodGet, Path: Path + "{file}", Permission: access.Open, Serve: serve, Summary: "A file of the web console", Parameters: web.ParametersOf("{file}", "")},
	}}
}

// Alone returns the front ends of a port that serves only the console, and of api the routes that it calls.
func Alone(api web.FrontEnd) []web.FrontEnd {
	foreign := func(r web.Route) bool { return !strings.HasPrefix(r.Path, endpoint.Prefix) }
	api.Routes = slices.DeleteFunc(slices.Clone(api.Routes), foreign)
	unknown := func(w http.ResponseWriter, _ *http.Request, methods []string) bool {
		if len(methods) == 0 {
			web.Write(w, http.StatusNotFound, web.PlainText, []byte("Not found. This port serves only the web console at "+Path+", and /rollcall/v1.\n"))
		}
		return len(methods) == 0
	}
	return []web.FrontEnd{FrontEnd(), api, {Unrouted: unknown}}
}

func load(name string) file {
	plain, _ := dist.ReadFile("dist/" + name)
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // neither the level nor a buffer has errors
	_, _ = w.Write(plain)
	_ = w.Close()
	sum := sha256.Sum256(plain)
	return file{plain, packed.Bytes(), `W/"` + hex.EncodeToString(sum[:8]) + `"`}
}

// serve lets a browser keep the file, but makes it ask each time: the next answer may come from another version.
// A chunk never changes.
func (f file) serve(w http.ResponseWriter, r *http.Request, name string) {
	h, body := w.Header(), f.plain
	h.Set("Content-Type", contentType(name))
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-cache")
	if isChunk(name) {
		h.Set("Cache-Control", "max-age=31536000, immutable")
	}
	h.Set("Vary", "Accept-Encoding")
	h.Set("ETag", f.tag)
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		body = f.packed
	}
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
}

// isChunk reports whether app.js loads a file on demand. Its name has a hash of itself and of app.js,
// so a node of another version answers 404 instead of code that does not fit.
func isChunk(name string) bool { return strings.HasPrefix(name, "chunk-") }

// contentType does not ask package mime, whose answers depend on the machine.
func contentType(name string) string {
	switch path.Ext(name) {
	case ".html":
		return "text/html; charset=utf-8"
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	}
	return web.PlainText
}

// redirectBrowser leaves the addresses that people type to programs, which probe some of them.
func redirectBrowser(w http.ResponseWriter, r *http.Request) bool {
	switch r.URL.Path {
	case "/", "/index.html", "/nacos", "/nacos/", "/nacos/index.html":
		if r.Method == http.MethodGet && wantsPage(r) {
			redirect(w, r)
			return true
		}
	}
	return false
}

// wantsPage tells a browser from Java's HTTP client, which also accepts text/html.
func wantsPage(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "text/html") && !strings.HasPrefix(r.UserAgent(), "Java")
}

// redirect names the console relative to the request; http.Redirect would make the path absolute.
func redirect(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Location", "./"+web.ToRoot(r)+Path[1:])
	w.WriteHeader(http.StatusFound)
}

package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"rollcall/internal/text/address"
)

// ContextPath is a further place of the routes below /nacos: "/", or a clean path without a slash at the
// end. The router rewrites a request once, before anything else sees it, so front ends and permissions know
// only /nacos. The zero value is /nacos.
type ContextPath string

// maxContextPath is the maximum length of a context path in bytes.
const maxContextPath = 200

var contextPathForm = regexp.MustCompile(`^(/[A-Za-z0-9._~-]+)+$`)

// ownNames returns the first segments of Rollcall's own routes.
func ownNames() []string {
	return []string{"rollcall", "console", "metrics", "livez", "readyz", "openapi.yaml"}
}

// nacosNames returns the first segments of the routes below /nacos.
func nacosNames() []string {
	return []string{"v1", "v2", "v3", "actuator", "prometheus", "serverlist", "index.html"}
}

// beginsWith reports whether the first segment of a path is one of the names.
func beginsWith(p string, names []string) bool {
	rest, ok := strings.CutPrefix(p, "/")
	first, _, _ := strings.Cut(rest, "/")
	return ok && slices.Contains(names, first)
}

// ParseContextPath reads a context path. Blanks around it and the slashes at its ends are optional, and an
// empty text is /nacos. The error states the rule; the caller adds the name and the text.
func ParseContextPath(text string) (ContextPath, error) {
	trimmed := strings.TrimSpace(text)
	p := "/" + strings.TrimSuffix(strings.TrimPrefix(trimmed, "/"), "/")
	below, inNacos := strings.CutPrefix(p, address.DefaultPath+"/")
	switch {
	case text == "":
		return address.DefaultPath, nil
	case trimmed == "/":
		return "/", nil
	case strings.Contains(p, "://"):
		return "", errors.New("it must be only the path of the URL, such as /registry or /")
	case len(p) > maxContextPath:
		return "", fmt.Errorf("it must have at most %d characters", maxContextPath)
	case !contextPathForm.MatchString(p) || path.Clean(p) != p:
		return "", errors.New("it must be /, or names of letters, digits and . _ ~ - between single slashes, such as /registry or /infra/nacos; . and .. are no names")
	case beginsWith(p, ownNames()) || slices.Contains(ownNames(), path.Base(p)):
		return "", fmt.Errorf("its first and last name must not be a path of Rollcall itself (%s); choose another, such as /registry", strings.Join(ownNames(), ", "))
	case beginsWith(p, nacosNames()) || inNacos && beginsWith("/"+below, nacosNames()):
		return "", fmt.Errorf("its first name, and one after /nacos, must not be a path of the Nacos API (%s); write only the part before it", strings.Join(nacosNames(), ", "))
	}
	return ContextPath(p), nil
}

// String returns the path.
func (c ContextPath) String() string {
	if c == "" {
		return address.DefaultPath
	}
	return string(c)
}

// IsDefault reports whether the path is /nacos.
func (c ContextPath) IsDefault() bool { return c == "" || c == address.DefaultPath }

// served returns the path of the route that a path means.
func (c ContextPath) served(p string) string {
	if c == "/" {
		if p == "/" || beginsWith(p, nacosNames()) {
			return address.DefaultPath + p
		}
		return p
	}
	if rest, ok := strings.CutPrefix(p, string(c)); ok && (rest == "" || rest[0] == '/') {
		return address.DefaultPath + rest
	}
	// The command line, the SDK and relative links expect Rollcall's own routes beside the context path.
	if rest, ok := strings.CutPrefix(p, address.Server{Path: string(c)}.Root()); ok && beginsWith(rest, ownNames()) {
		return rest
	}
	return p
}

// sentKey is the key of the path before the rewrite, in the context of a request.
type sentKey struct{}

// rewrite returns the request with the path of its route. It compares the escaped path, in which %2F
// separates no names.
func (c ContextPath) rewrite(r *http.Request) *http.Request {
	if c.IsDefault() {
		return r
	}
	sent := r.URL.EscapedPath()
	served := c.served(sent)
	if served == sent {
		return r
	}
	return withPath(r, served)
}

// trimSlash returns the request without the trailing slash of its path, in the APIs that Nacos 2 has. Nacos 3
// and Rollcall's own API do not accept one.
func trimSlash(r *http.Request) *http.Request {
	if !strings.HasSuffix(r.URL.Path, "/") {
		return r
	}
	served, trailing := strings.CutSuffix(r.URL.EscapedPath(), "/") // %2F is part of a value
	below, inNacos := strings.CutPrefix(served, address.DefaultPath)
	if !trailing || !inNacos || !beginsWith(below, []string{"v1", "v2", "actuator", "prometheus"}) {
		return r
	}
	return withPath(r, served)
}

// withPath returns a copy of a request with another escaped path. [SentPath] keeps its result.
func withPath(r *http.Request, served string) *http.Request {
	u := *r.URL
	u.Path, _ = url.PathUnescape(served) // EscapedPath is valid
	if u.RawPath != "" {
		u.RawPath = served
	}
	r = r.WithContext(context.WithValue(r.Context(), sentKey{}, SentPath(r)))
	r.URL = &u
	return r
}

// SentPath returns the path as the caller wrote it, for answers. Decisions must use r.URL.Path.
func SentPath(r *http.Request) string {
	if sent, ok := r.Context().Value(sentKey{}).(string); ok {
		return sent
	}
	return r.URL.Path
}

// ToRoot returns the relative link from a request to the folder with Rollcall's own routes: empty, or
// a series of "../". An absolute link would lose the prefix that a proxy adds.
func ToRoot(r *http.Request) string {
	return strings.Repeat("../", min(strings.Count(SentPath(r), "/"), strings.Count(r.URL.Path, "/"))-1)
}

// otherContext returns the advice for a path that would have a route with another context path; empty: none.
// A valid context path has no character that means something in HTML.
func (t *router) otherContext(r *http.Request) string {
	sent := SentPath(r)
	if path.Clean(sent) != sent || strings.Contains(strings.ToUpper(r.URL.RawPath), "%2F") {
		return ""
	}
	for n := range min(len(sent), maxContextPath+1) {
		if !beginsWith(sent[n:], nacosNames()) {
			continue
		}
		wanted, err := ParseContextPath(sent[:n+1])
		if err != nil || wanted.IsDefault() || wanted == t.context {
			return ""
		}
		if _, pattern := t.mux.Handler(&http.Request{URL: &url.URL{Path: address.DefaultPath + sent[n:]}}); pattern != "" {
			return fmt.Sprintf("This node has the context path %s, not %s: set the client's contextPath to %[1]s, or start the node with --context-path %[2]s", t.context, wanted)
		}
	}
	return ""
}

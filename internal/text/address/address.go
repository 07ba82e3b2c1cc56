// Package address parses the address of a server, for every command and for the SDK.
package address

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"path"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The defaults of Nacos.
const (
	DefaultPort = 8848
	DefaultPath = "/nacos"
)

// RootPath is how an address names the context path /. A slash alone means [DefaultPath], because browsers
// add one to every address.
const RootPath = "/."

// Server is the address of a server. Spellings that differ only in case, defaults or slashes are equal.
type Server struct {
	Scheme string // http or https
	Host   string // a name in lower case, or an IP address without brackets
	Port   int    // the main port
	Path   string // the context path: not escaped, with a slash at the start and none at the end; empty: the root
	// Web is set for a URL without a port. Port is then DefaultPort, but a proxy may serve at the port
	// of the scheme.
	Web bool
}

// HostPort returns host:port.
func (s Server) HostPort() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

// String returns the URL of the context path, with the port.
func (s Server) String() string {
	return (&url.URL{Scheme: s.Scheme, Host: s.HostPort(), Path: cmp.Or(s.Path, RootPath)}).String()
}

// Root returns the path that holds the context path, and Rollcall's own routes beside it. It is empty
// unless a proxy adds a prefix.
func (s Server) Root() string { return strings.TrimSuffix(path.Dir(cmp.Or(s.Path, "/")), "/") }

// Parse reads [scheme://]host[:port][/path]. The error quotes the text, without a password in it.
func Parse(text string) (Server, error) {
	s, err := parse(strings.TrimSpace(text))
	if err != nil {
		if at := strings.LastIndex(text, "@"); at >= 0 {
			text = "…" + text[at:]
		}
		return Server{}, fmt.Errorf("%q: %w; write host, host:port or http://host:port/nacos", text, err)
	}
	return s, nil
}

func parse(text string) (s Server, err error) {
	scheme, rest, isURL := strings.Cut(text, "://")
	if !isURL {
		scheme, rest = "http", text
	}
	rest, _, _ = strings.Cut(rest, "#") // a browser shows Nacos's console as /nacos/#/login
	authority, context, _ := strings.Cut(rest, "/")
	switch s.Scheme = strings.ToLower(scheme); {
	case s.Scheme != "http" && s.Scheme != "https":
		return s, errors.New("its scheme must be http or https")
	case strings.Contains(text, "@"):
		return s, errors.New("it must not contain a user or a password")
	case strings.Contains(rest, "?"):
		return s, errors.New("it must not have a query")
	case strings.ContainsAny(rest, ",;") || strings.ContainsFunc(rest, unicode.IsSpace):
		return s, errors.New("there must be one host")
	}
	if s.Host, s.Port, err = hostPort(authority); err != nil {
		return s, err
	}
	if s.Port == 0 {
		s.Port, s.Web = DefaultPort, isURL
	}
	context, err = url.PathUnescape(context)
	if err != nil || !utf8.ValidString(context) || strings.ContainsAny(context, ",;@") || strings.ContainsFunc(context, unicode.IsControl) {
		return s, errors.New("its path is invalid")
	}
	if s.Path = path.Clean("/" + context); "/"+strings.TrimRight(context, "/") == RootPath {
		s.Path = ""
	} else if s.Path == "/" {
		s.Path = DefaultPath
	}
	return s, nil
}

// hostPort returns the port 0 if the text has none.
func hostPort(text string) (host string, port int, err error) {
	text = strings.Replace(text, "%25", "%", 1) // the zone of an IPv6 address, as URLs write it
	host, digits, err := net.SplitHostPort(text)
	if err == nil {
		n, err := strconv.ParseUint(digits, 10, 16)
		if err != nil || n == 0 {
			return "", 0, errors.New("its port must be from 1 to 65535")
		}
		port = int(n)
	} else if host = text; strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		host = text[1 : len(text)-1]
	}
	if ip, err := netip.ParseAddr(host); err == nil && !strings.ContainsFunc(ip.Zone(), notOfName) {
		return ip.String(), port, nil
	}
	switch {
	case host == "":
		return "", 0, errors.New("the host is missing")
	case strings.Contains(host, ":"):
		return "", 0, errors.New("its port is invalid, or an IPv6 address lacks its brackets")
	case strings.Trim(host, "0123456789.") == "":
		return "", 0, errors.New("its host is no IP address")
	case strings.ContainsFunc(host, notOfName):
		return "", 0, errors.New("its host is neither a name nor an IP address")
	}
	return strings.ToLower(host), port, nil
}

func notOfName(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(".-_", r)
}

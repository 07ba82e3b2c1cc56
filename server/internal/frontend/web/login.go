package web

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"rollcall/server/internal/access"
)

// Credentials reads the login of a request from its header and its parameters (protocol/security.md 1). basic
// also accepts basic authentication.
func Credentials(r *http.Request, p Params, basic bool) access.Credentials {
	out := access.Credentials{From: r.RemoteAddr, Agent: Agent(r), Via: viaOf(r), Proxied: proxied(r)}
	var bearer bool
	if out.Token, bearer = access.Bearer(r.Header.Get("Authorization")); bearer {
		return out
	}
	if out.Token = p["accessToken"]; out.Token == "" {
		out.Token = r.Header.Get("accessToken")
	}
	out.Username, out.Password = p["username"], p["password"]
	// Alone, the header username may be that of a proxy with single sign-on.
	if password := cmp.Or(out.Password, r.Header.Get("Password")); password != "" {
		out.Username, out.Password = cmp.Or(out.Username, r.Header.Get("Username")), password
	}
	if name, password, ok := r.BasicAuth(); ok && basic {
		out.Username, out.Password = name, password
	}
	out.Relayed = out.Token == "" && relayed(r)
	return out
}

// ForLogin returns the parameters that may be credentials at an endpoint. A password that the endpoint has as its own
// parameter is none, and neither is its own username without a password.
func (p Params) ForLogin(own []Parameter) Params {
	if p["username"] == "" && p["password"] == "" {
		return p
	}
	has := func(name string) bool {
		return slices.ContainsFunc(own, func(o Parameter) bool { return o.Name == name })
	}
	if has("password") || has("username") && p["password"] == "" {
		return Params{"accessToken": p["accessToken"]}
	}
	return p
}

// Encrypted reports whether the client uses TLS, with this node or with a proxy before it.
func Encrypted(r *http.Request) bool {
	c, ok := r.Context().Value(connKey{}).(*access.PortConn)
	return ok && c.Encrypted() || r.Header.Get("X-Forwarded-Proto") == "https" || strings.HasPrefix(r.Header.Get("Origin"), "https://")
}

// Agent returns the name and version of the client.
func Agent(r *http.Request) string {
	if a := r.Header.Get("User-Agent"); a != "" {
		return a
	}
	return r.Header.Get("Client-Version")
}

// relayed reports whether somebody else than the sender may have made a request: a proxy passes it on
// for an unknown client, or a browser makes it for a page of another site. Such a page can give its own host
// name the address of this machine, but not an address or a name without dots.
func relayed(r *http.Request) bool {
	if hasForwardingHeader(r.Header) && !namesClient(r) {
		return true
	}
	host, _, err := net.SplitHostPort(r.Host)
	if err != nil {
		host = r.Host
	}
	if strings.Contains(host, ".") {
		if _, err := netip.ParseAddr(host); err != nil {
			return true
		}
	}
	return CrossOrigin(r)
}

// CrossOrigin reports whether a browser makes a request for a page of another site. Some requests
// change something with GET.
func CrossOrigin(r *http.Request) bool {
	if r.Header.Get("Sec-Fetch-Site") == "" && r.Header.Get("Origin") == "" {
		return false // no browser
	}
	post := *r
	post.Method = http.MethodPost
	return new(http.CrossOriginProtection).Check(&post) != nil
}

// WrongHost explains a request for which [CrossOrigin] is true because its headers Origin and Host differ, as
// they do behind a proxy that changes Host. It logs that. It returns "" for other requests.
func WrongHost(r *http.Request) string {
	if r.Header.Get("Sec-Fetch-Site") != "" || !CrossOrigin(r) {
		return ""
	}
	serverOf(r).router.refusals.Add("the headers Origin and Host differ: a proxy must pass Host with its port", r.RemoteAddr)
	return fmt.Sprintf("the header Origin is %q, but the header Host is %q; a proxy must pass Host with its port "+
		"(nginx: proxy_set_header Host $http_host)", Printable(r.Header.Get("Origin")), Printable(r.Host))
}

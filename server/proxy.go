package server

import (
	"errors"
	"regexp"

	"rollcall/internal/setting"
	"rollcall/internal/text/address"

	"rollcall/server/internal/access"
)

// Values of Config.ProxyProtocol. Empty is proxyOptional.
const (
	proxyOptional    = "optional"
	proxyRequireGRPC = "require-grpc"
	proxyRequire     = "require"
)

// headerName matches a token of RFC 9110.
var headerName = regexp.MustCompile("^[\\w!#$%&'*+.^`|~-]+$")

func (c Config) proxies() access.Proxies {
	proxies, _ := address.ParsePrefixes(c.TrustedProxies) // Validate has read it
	return proxies
}

// requiresProxyProtocol reports whether any port does.
func (c Config) requiresProxyProtocol() bool {
	return c.ProxyProtocol == proxyRequireGRPC || c.ProxyProtocol == proxyRequire
}

// validateProxies checks the settings that say how trusted proxies give the address of a client.
func (c Config) validateProxies() error {
	var errs []error
	bad := func(names, format string, args ...any) { errs = append(errs, setting.Errorf(names, format, args...)) }
	noProxies := len(splitList(c.TrustedProxies)) == 0
	switch required := c.requiresProxyProtocol(); {
	case !required && c.ProxyProtocol != proxyOptional && c.ProxyProtocol != "":
		bad("proxy-protocol", "proxy-protocol is %q: it must be optional, require-grpc or require", c.ProxyProtocol)
	case required && noProxies:
		bad("proxy-protocol trusted-proxies",
			"proxy-protocol is %q, but trusted-proxies is empty: add the addresses of the proxies", c.ProxyProtocol)
	}
	switch name := c.ClientAddressHeader; {
	case name == "":
	case !headerName.MatchString(name):
		bad("client-address-header",
			"client-address-header is %q: it must be the name of one HTTP header, such as X-Forwarded-For", name)
	case noProxies:
		bad("client-address-header trusted-proxies",
			"client-address-header is %q, but trusted-proxies is empty: add the addresses of the proxies", name)
	case c.ProxyProtocol == proxyRequire:
		bad("client-address-header proxy-protocol", "client-address-header is %q, but no header applies with "+
			"proxy-protocol require: remove it, or use require-grpc", name)
	}
	return errors.Join(errs...)
}

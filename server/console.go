package server

import (
	"fmt"
	"log/slog"
	"net"
	"strconv"

	"rollcall/api"
	"rollcall/server/access"
	"rollcall/server/internal/frontend/adminapi"
	"rollcall/server/internal/frontend/console"
	"rollcall/server/internal/frontend/web"
)

// Values of Config.Console, besides an address.
const (
	consoleOn  = "on"
	consoleOff = "off"
)

func (c Config) consoleOnMainPort() bool { return c.Console == "" || c.Console == consoleOn }

func (c Config) consoleOnOwnPort() bool { return !c.consoleOnMainPort() && c.Console != consoleOff }

// listenForConsole sets the listener of the console, and returns its place.
func (n *Node) listenForConsole() (adminapi.Console, error) {
	switch {
	case n.cfg.consoleOnMainPort():
		n.console = n.http
		return adminapi.Console{}, nil
	case n.cfg.Console == consoleOff:
		return adminapi.Console{Off: true}, nil
	}
	l, err := listenTCP(n.cfg.Console)
	if err != nil {
		return adminapi.Console{}, fmt.Errorf("listen for the console: %w; choose another --console", err)
	}
	n.console = l
	n.add("console port", nil, func() error { return ignoreClosed(l.Close()) })
	return adminapi.Console{Address: l.Addr().String()}, nil
}

// serveHTTP adds the main port, and that of the console if it has its own.
func (n *Node) serveHTTP(tls *access.TLS, log *slog.Logger, nacosAPI, ownAPI web.FrontEnd) {
	if n.cfg.TLSCert != "" {
		n.add(certificatePart, tls.Reload, func() error { return nil })
	}
	cfg := web.Config{ShutdownTimeout: n.cfg.ShutdownTimeout / 2, TLS: tls, ContextPath: n.cfg.contextPath(), Proxies: n.cfg.proxies()}
	cfg.ClientAddressHeader, cfg.RequireProxyProtocol = n.cfg.ClientAddressHeader, n.cfg.ProxyProtocol == proxyRequire
	frontEnds := []web.FrontEnd{nacosAPI, ownAPI}
	if n.cfg.consoleOnMainPort() {
		frontEnds = []web.FrontEnd{console.FrontEnd(), nacosAPI, ownAPI}
	}
	port := web.New(cfg, n.http, log, frontEnds...)
	n.add("http", port.Start, port.Close)
	if n.cfg.consoleOnOwnPort() {
		cfg.ShutdownTimeout /= 4 // the main port needs its half of the time afterwards
		cfg.ContextPath = ""
		own := web.New(cfg, n.console, log, console.Alone(ownAPI)...)
		n.add("console", own.Start, own.Close)
	}
}

// ConsoleURL returns the URL at which this machine reaches the web console; empty: it is off.
func (n *Node) ConsoleURL() string {
	if n.console == nil {
		return ""
	}
	at, scheme := n.console.Addr().(*net.TCPAddr), "http://"
	ip := at.IP
	if ip.IsUnspecified() {
		ip = net.IPv4(127, 0, 0, 1)
	}
	if n.cfg.TLS == access.TLSRequire && !ip.IsLoopback() {
		scheme = "https://"
	}
	return scheme + net.JoinHostPort(ip.String(), strconv.Itoa(at.Port)) + console.Path
}

// FirstStartLink returns a new link that logs one browser in as the operator. It is a secret: keep it out of
// logs. It is empty if the console is off, if users exist, or while the node is not ready.
func (n *Node) FirstStartLink() string {
	if n.console == nil || n.Ready() != nil || n.guard.HasUsers() {
		return ""
	}
	token, _ := n.guard.NewLink()
	return api.ConsoleLink{Token: token}.URL(n.ConsoleURL())
}

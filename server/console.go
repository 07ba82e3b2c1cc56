package server

import (
	"cmp"
	"fmt"
	"net"
	"strconv"

	"rollcall/api"
	"rollcall/internal/system/socket"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/adminapi"
	"rollcall/server/internal/frontend/console"
)

// Values of Config.Console, besides an address.
const (
	consoleOn  = "on"
	consoleOff = "off"
)

func (c Config) consoleOnMainPort() bool { return c.Console == "" || c.Console == consoleOn }

func (c Config) consoleOnOwnPort() bool { return !c.consoleOnMainPort() && c.Console != consoleOff }

// listenForConsole sets the listener of the console, unless that is off.
func (n *Node) listenForConsole() error {
	if n.cfg.consoleOnMainPort() {
		n.console = n.http
	}
	if !n.cfg.consoleOnOwnPort() {
		return nil
	}
	l, err := socket.Listen(n.cfg.Console)
	if err != nil {
		return fmt.Errorf("listen for the console: %w; choose another --console", err)
	}
	n.console = l
	n.add("console port", nil, func() error { return ignoreClosed(l.Close()) })
	return nil
}

// consolePlace tells our own API where the console is.
func (n *Node) consolePlace() adminapi.Console {
	if n.cfg.consoleOnOwnPort() {
		return adminapi.Console{Address: n.console.Addr().String()}
	}
	return adminapi.Console{Off: n.console == nil}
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
	host := ip.String()
	if n.cfg.TLS == access.TLSRequire && !ip.IsLoopback() || n.cfg.TLSClientCA != "" {
		scheme, host = "https://", cmp.Or(n.certificate.Name(), host)
	}
	return scheme + net.JoinHostPort(host, strconv.Itoa(at.Port)) + console.Path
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

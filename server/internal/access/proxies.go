package access

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/pires/go-proxyproto"
)

// Proxies are the networks of the proxies that may name the address of a client.
type Proxies []netip.Prefix

// Via says how the address of a caller is known. Only a [Direct] caller can be on this machine.
type Via uint8

// Values of Via.
const (
	Direct    Via = iota // from the socket, which belongs to no trusted proxy
	FromProxy            // from the socket of a trusted proxy that names no client; it may also be a program beside the proxy
	Forwarded            // a trusted proxy has named it
	// Disputed is Forwarded with two headers that name different clients. The client may have set either.
	Disputed
	// Unidentified is FromProxy where the PROXY protocol is required. Only the operator's token is valid.
	Unidentified
)

// unknownClient stands for a client whose proxy has named no valid address. The proxy's own address
// could have rights that its clients must not get.
const unknownClient = "0.0.0.0:0"

// Trust reports whether a sender, host:port, is one of the proxies.
func (p Proxies) Trust(from string) bool {
	if len(p) == 0 {
		return false
	}
	sender, ok := parseHop(from)
	return ok && p.contain(sender.Addr())
}

func (p Proxies) contain(a netip.Addr) bool {
	return slices.ContainsFunc(p, func(network netip.Prefix) bool { return network.Contains(a) })
}

// ClientOfRequest returns the address of the client, host:port, for a request from a sender. The port is 0
// if the proxy names none. Each proxy appends its own sender to X-Forwarded-For, so everything left of the
// last address that is no trusted proxy is the client's own claim.
func (p Proxies) ClientOfRequest(sender string, h http.Header) (from string, via Via) {
	if !p.Trust(sender) {
		return sender, Direct
	}
	lines := h["X-Forwarded-For"]
	if len(lines) == 0 {
		if lines = h["X-Real-Ip"]; len(lines) == 0 {
			return sender, FromProxy
		}
	}
	var client netip.AddrPort
	for _, hop := range slices.Backward(strings.Split(strings.Join(lines, ","), ",")) {
		if hop = strings.TrimSpace(hop); hop == "" {
			continue
		}
		var ok bool
		if client, ok = parseHop(hop); !ok || !p.contain(client.Addr()) {
			break
		}
	}
	if !client.IsValid() {
		return unknownClient, Forwarded
	}
	return client.String(), Forwarded
}

// parseHop reads an address with or without a port and brackets.
func parseHop(text string) (hop netip.AddrPort, ok bool) {
	hop, err := netip.ParseAddrPort(text)
	if err != nil {
		if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
			text = text[1 : len(text)-1]
		}
		address, err := netip.ParseAddr(text)
		if err != nil {
			return netip.AddrPort{}, false
		}
		hop = netip.AddrPortFrom(address, 0)
	}
	return netip.AddrPortFrom(hop.Addr().Unmap().WithZone(""), hop.Port()), true
}

// ClientOfConn returns the address of the client, host:port, and the connection to read from. If the sender
// is a trusted proxy, it reads the optional header of the PROXY protocol, and blocks until the first bytes
// arrive: the caller must set a deadline.
func (p Proxies) ClientOfConn(c net.Conn) (from string, via Via, rest net.Conn, err error) {
	from = c.RemoteAddr().String()
	if !p.Trust(from) {
		return from, Direct, c, nil
	}
	r := bufio.NewReader(&headerReader{conn: c})
	header, err := proxyproto.Read(r)
	if err != nil && !errors.Is(err, proxyproto.ErrNoProxyProtocol) {
		return from, FromProxy, nil, fmt.Errorf("read the header of the PROXY protocol: %w", err)
	}
	if begun, _ := r.Peek(r.Buffered()); len(begun) > 0 {
		c = &begunConn{c, slices.Clone(begun)}
	}
	if header == nil || header.Command.IsLocal() {
		return from, FromProxy, c, nil
	}
	if source, _, ok := header.TCPAddrs(); ok {
		return source.String(), Forwarded, c, nil
	}
	return unknownClient, Forwarded, c, nil
}

// BeginsWithProxyHeader reports whether the first bytes of a connection belong to the PROXY protocol.
func BeginsWithProxyHeader(first []byte) bool {
	return slices.ContainsFunc([][]byte{proxyproto.SIGV1, proxyproto.SIGV2}, func(signature []byte) bool {
		return len(first) >= len(signature) && slices.Equal(first[:len(signature)], signature)
	})
}

// headerReader never reads beyond a header, so the connection stays a plain socket, which the library of
// gRPC uses without a buffer. It returns single bytes, except for the line of version 1: the parser
// wants that in one read.
type headerReader struct {
	conn  net.Conn
	begun bool
}

func (h *headerReader) Read(p []byte) (n int, err error) {
	first := !h.begun
	h.begun = true
	for n < len(p) && (n == 0 || first && mayBeLine(p[:n]) && p[n-1] != '\n') {
		if _, err := io.ReadFull(h.conn, p[n:n+1]); err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

// mayBeLine reports whether the first bytes of a connection can begin the line of version 1.
func mayBeLine(first []byte) bool {
	n := min(len(first), len(proxyproto.SIGV1))
	return slices.Equal(first[:n], proxyproto.SIGV1[:n])
}

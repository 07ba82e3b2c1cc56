package client

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"rollcall/internal/protocol/namingform"
	"rollcall/internal/system/socket"
	"rollcall/internal/wire"
)

// maxDatagram and maxPush bound a datagram and its uncompressed content, in bytes.
const (
	maxDatagram = 64 << 10
	maxPush     = 64 << 20
)

// udpReceiver receives the pushes of the 1.x protocol (http.md 7).
type udpReceiver struct {
	client *Client
	socket net.PacketConn
	log    *slog.Logger
	wg     sync.WaitGroup
}

func newUDPReceiver(c *Client) (*udpReceiver, error) {
	conn, err := socket.ListenPacket(fmt.Sprintf(":%d", c.cfg.UDPPort))
	if err != nil {
		return nil, fmt.Errorf("listen for pushes on UDPPort %d: %w; choose a free port, 0 for any, or set UDPPushes to false", c.cfg.UDPPort, err)
	}
	return &udpReceiver{client: c, socket: conn, log: c.log.With("socket", conn.LocalAddr().String())}, nil
}

func (u *udpReceiver) port() int { return u.socket.LocalAddr().(*net.UDPAddr).Port }

func (u *udpReceiver) start() { u.wg.Go(u.read) }

func (u *udpReceiver) close() {
	_ = u.socket.Close()
	u.wg.Wait()
}

func (u *udpReceiver) read() {
	buffer := make([]byte, maxDatagram)
	var warned time.Time
	for {
		n, from, err := u.socket.ReadFrom(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			u.log.Debug("read datagram", "err", err) // such as an ICMP error for an earlier answer
			continue
		}
		if !u.client.connector.servers.has(from.(*net.UDPAddr).AddrPort().Addr()) {
			if time.Since(warned) > time.Hour {
				warned = time.Now()
				u.log.Warn("dropping datagrams from an address that is not in Servers; polls keep the lists current", "from", from.String())
			}
			continue
		}
		answer, err := u.datagram(buffer[:n])
		if err != nil { // without an acknowledgement the server repeats it
			u.log.Debug("invalid datagram", "from", from.String(), "err", err)
			continue
		}
		if _, err := u.socket.WriteTo(answer, from); err != nil {
			u.log.Debug("acknowledge push", "to", from.String(), "err", err)
		}
	}
}

// datagram handles one datagram and returns its acknowledgement.
func (u *udpReceiver) datagram(b []byte) (answer []byte, err error) {
	if bytes.HasPrefix(b, []byte{0x1f, 0x8b}) {
		if b, err = unzip(b); err != nil {
			return nil, err
		}
	}
	var push struct {
		Type wire.Str `json:"type"`
		Data wire.Str `json:"data"`
		Seq  wire.Str `json:"lastRefTime"`
	}
	if err := json.Unmarshal(b, &push); err != nil {
		return nil, err
	}
	ack := map[string]string{"type": "unknown-ack", "lastRefTime": string(push.Seq), "data": ""}
	switch push.Type {
	case "dom", "service":
		list, err := decodeService([]byte(push.Data))
		if err != nil {
			return nil, err
		}
		if conn := u.client.connector.current(); conn != nil {
			u.client.update(conn.state().number, list)
			ack["data"] = string(u.client.reportOf(list, conn.state().number))
		}
		ack["type"] = "push-ack"
	case "dump":
		cache, err := json.Marshal(u.client.dump())
		if err != nil {
			return nil, err
		}
		ack["type"], ack["data"] = "dump-ack", string(cache)
	}
	if answer, err = json.Marshal(ack); err == nil && len(answer) > maxDatagram-1024 {
		ack["data"] = "" // too long for a datagram
		answer, err = json.Marshal(ack)
	}
	return answer, err
}

func unzip(b []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(http.MaxBytesReader(nil, r, maxPush))
}

// dump returns the current lists by name, which servers can request.
func (c *Client) dump() map[string]namingform.Listing {
	out := make(map[string]namingform.Listing)
	for _, e := range c.cache.all() {
		if now := e.shown.Load(); now != nil {
			s := now.service
			list := namingform.ListingOf(s.Key, s.Instances)
			list.LastRefTimeMs, list.CacheMs, list.ReachedProtection = s.LastRefTimeMs, s.CacheMs, s.ReachedProtection
			out[e.key.Grouped()] = list
		}
	}
	return out
}

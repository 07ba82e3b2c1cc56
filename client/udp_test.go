package client_test

import (
	"cmp"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/naming"
)

// listenUDP returns a socket on a free port.
func listenUDP(t *testing.T) (socket net.PacketConn, port int) {
	t.Helper()
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = socket.Close() })
	return socket, socket.LocalAddr().(*net.UDPAddr).Port
}

func TestUDP_PortInUse(t *testing.T) {
	t.Parallel()
	cfg := newOldServer(t).config()
	_, cfg.UDPPort = listenUDP(t)
	_, err := client.New(t.Context(), cfg)
	require.ErrorContains(t, err, "UDPPort")
	require.ErrorContains(t, err, "choose a free port")
}

func TestConfig_SettingsOfHTTPMode(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*client.Config){
		"BeatWorkers is -1":           func(c *client.Config) { c.BeatWorkers = -1 },
		"BeatWorkers is 1025":         func(c *client.Config) { c.BeatWorkers = 1025 },
		"UDPPort is -1":               func(c *client.Config) { c.UDPPort = -1 },
		"UDPPort is 65536":            func(c *client.Config) { c.UDPPort = 65536 },
		`UDPAddress is "localhost"`:   func(c *client.Config) { c.UDPAddress = "localhost" },
		`UDPAddress is "127.0.0.1:1"`: func(c *client.Config) { c.UDPAddress = "127.0.0.1:1" },
		`UDPAddress is "0.0.0.0"`:     func(c *client.Config) { c.UDPAddress = "0.0.0.0" },
	} {
		cfg := client.DefaultConfig()
		change(&cfg)
		require.ErrorContains(t, cfg.Validate(), want)
	}
}

func TestHTTP_BeatWorkers(t *testing.T) {
	t.Parallel()
	for _, workers := range []int{0, 1, 9} {
		var beats atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _ = r.ParseForm(); strings.HasSuffix(r.URL.Path, "/beat") {
				beats.Add(1)
				<-t.Context().Done()
			}
			_, _ = w.Write([]byte("{}"))
		}))
		cfg := config(t)
		cfg.Servers, cfg.Mode, cfg.BeatWorkers, cfg.BeatInterval = []string{server.URL}, client.ModeHTTP, workers, time.Millisecond
		t.Cleanup(server.Close)
		c := dial(t, cfg)
		var list []naming.Instance
		for n := range 12 {
			list = append(list, host(n))
		}
		require.NoError(t, c.RegisterBatch(bounded(t), svc("s"), list))
		want := cmp.Or(workers, 4)
		require.Eventually(t, func() bool { return int(beats.Load()) >= want }, soon, time.Millisecond)
		require.Never(t, func() bool { return int(beats.Load()) > want }, 50*time.Millisecond, time.Millisecond)
	}
}

package probe

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestProbe_SendsTheServerNameAsAuthority(t *testing.T) {
	for _, c := range []struct {
		kind, name, headers string
		want                string // empty: the address
	}{
		{naming.CheckGRPC, "", "", ""},
		{naming.CheckGRPC, "shop.example", "", "shop.example"},
		{naming.CheckGRPC, "::1", "", "[::1]"},
		{naming.CheckHTTP, "", "", ""},
		{naming.CheckHTTP, "shop.example", "", "shop.example"},
		{naming.CheckHTTP, "bücher.example", "", "xn--bcher-kva.example"},
		{naming.CheckHTTP, "shop.example", "host:other.example:81", "other.example:81"},
		{naming.CheckHTTP, "shop.example\r\nX-Other: 1", "", ""},
	} {
		for _, tls := range []bool{false, true} {
			hosts, health := make(chan string, 10), healthServer(t)
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				hosts <- r.Host
				if c.kind == naming.CheckGRPC {
					health.ServeHTTP(w, r)
				}
			}))
			t.Cleanup(server.Close)
			if tls {
				server.EnableHTTP2 = c.kind == naming.CheckGRPC
				server.StartTLS()
			} else {
				server.Config.Protocols = new(http.Protocols)
				server.Config.Protocols.SetHTTP1(true)
				server.Config.Protocols.SetUnencryptedHTTP2(true)
				server.Start()
			}
			address := server.Listener.Addr().String()
			checker := naming.Checker{Type: c.kind, TLS: tls, ServerName: c.name, Headers: c.headers}
			require.Equal(t, Result{Class: Passed}, probed(t, address, checker), "%+v", checker)
			require.Equal(t, cmp.Or(c.want, address), <-hosts, "%+v", checker)
		}
	}
}

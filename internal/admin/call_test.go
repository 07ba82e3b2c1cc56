package admin

import (
	"context"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/text/address"
)

func TestAdmin_PathOfTheURLIsTheContextPath(t *testing.T) {
	for _, c := range [][3]string{
		{"host", "/nacos/v1/x", "http://host:8848/nacos/v1/x"},
		{"http://host:1/nacos/", "/nacos/v1/x", "http://host:1/nacos/v1/x"},
		{"https://host/registry", "/nacos/v1/x", "https://host/registry/v1/x"},
		{"http://[::1]/nacos", "/readyz", "http://[::1]/readyz"},
		{"host:1/proxy/nacos", "/rollcall/v1/users/a%2Fb", "http://host:1/proxy/rollcall/v1/users/a%2Fb"},
		{"host:1", "/rollcall/v1/users/../roles/.", "http://host:1/rollcall/v1/users/%2E%2E/roles/%2E"},
	} {
		a, err := New(c[0], "", "")
		require.NoError(t, err)
		require.Equal(t, c[2], a.url(c[1]).String())
	}
}

func TestAdmin_URLWithoutPortTriesBothPorts(t *testing.T) {
	for text, want := range map[string][]string{"http://host": {"host:80", "host:8848"}, "host:80": {"host:80"}} {
		at, err := address.Parse(text)
		require.NoError(t, err)
		var tried []string
		_, err = dialServer(at, func(_ context.Context, _, to string) (net.Conn, error) {
			tried = append(tried, to)
			return nil, net.ErrClosed
		})(t.Context(), "tcp", "host:80")
		require.Error(t, err)
		require.Equal(t, want, tried)
	}
}

package settings

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server"
)

func TestDoubtfulSettings_DNSAndProxies(t *testing.T) {
	t.Parallel()
	cfg := server.DefaultConfig()
	cfg.DNS, cfg.DNSNamespaces, cfg.TrustedProxies = ":8600", "public", "127.0.0.0/8,::1"
	require.Empty(t, doubtfulSettings(cfg))

	cfg.DNS, cfg.TrustedProxies = "", "127.0.0.1, 0.0.0.0/0,::/0"
	warnings := doubtfulSettings(cfg)
	require.Len(t, warnings, 3)
	require.Contains(t, warnings[0], `dns-namespaces is "public", but dns is empty`)
	require.Contains(t, warnings[1], "trusted-proxies has 0.0.0.0/0")
	require.Contains(t, warnings[2], "trusted-proxies has ::/0")
}

package server

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
	"rollcall/internal/system/durable"
)

// Keys of 16 and 32 bytes, and the secret that the short one stands for.
const (
	shortKey    = "AAECAwQFBgcICQoLDA0ODw=="
	longKey     = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
	shortSecret = "vkXLJgW/Nr695oSEGijw/UPGmFCj3OX+26aZKO46iZE="
)

func TestConfig_DeprecatedSettings(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Config)
		says   string // empty: legal
	}{
		"key closes a cluster": {func(c *Config) { c.BootstrapExpect, c.GossipKey = 3, shortKey+", "+longKey }, ""},
		"key is no base64":     {func(c *Config) { c.GossipKey = longKey + ",?" }, "gossip-key: key 2 must be 16, 24 or 32 bytes in base64"},
		"key is too short":     {func(c *Config) { c.GossipKey = "AAEC" }, "gossip-key: key 1 must be"},
		"grace-silent":         {func(c *Config) { c.GraceSilent = time.Minute }, ""},
		"below grace":          {func(c *Config) { c.GraceSilent = time.Second }, "grace-silent is 1s: it must be from grace (30s) to 10m0s"},
		"above the limit":      {func(c *Config) { c.GraceSilent = time.Hour }, "grace-silent is 1h0m0s"},
		"push.max":             {func(c *Config) { c.Push.Max = -1 }, "push.max is -1ns"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := DefaultConfig()
			c.change(&cfg)
			if c.says == "" {
				require.NoError(t, cfg.Validate())
			} else {
				require.ErrorContains(t, cfg.Validate(), c.says)
			}
		})
	}
}

func TestConfig_GraceSilentReachesTheStore(t *testing.T) {
	cfg := DefaultConfig()
	cfg.GraceSilent = time.Minute
	require.Equal(t, time.Minute, cfg.distro(nil, 1, nil, nil, nil).SilentGrace)
}

// Gossip keys are the secrets of a cluster, and the same as the lines that docs/reference/old-upgrades.md derives.
func TestSecrets_FromGossipKeys(t *testing.T) {
	network := func(key, file string) *peernet.Network {
		cfg := nodeConfig(t)
		cfg.BootstrapExpect, cfg.GossipKey = 3, key
		if file != "" {
			cfg.SecretFile = cfg.DataDir + "/shared"
			require.NoError(t, durable.WriteFile(cfg.SecretFile, []byte(file)))
		}
		log := slog.New(slog.DiscardHandler)
		n := peernet.New(cfg.Cluster, log)
		_, err := newSecrets(cfg, n, log).read()
		require.NoError(t, err)
		return n
	}
	for name, c := range map[string]struct {
		from, to *peernet.Network
		opens    bool
	}{
		"same key":           {network(shortKey, ""), network(shortKey, ""), true},
		"second key":         {network(shortKey, ""), network(longKey+","+shortKey, ""), true},
		"long key in a file": {network(longKey, ""), network("", longKey), true},
		"hash in a file":     {network(shortKey, ""), network("", shortSecret), true},
		"file before key":    {network(shortKey, longKey), network(longKey, ""), true},
		"other key":          {network(shortKey, ""), network(longKey, ""), false},
		"no key":             {network(shortKey, ""), network("", ""), false},
	} {
		content, _ := c.to.Unseal(c.from.Seal([]byte("gossip")))
		require.Equal(t, c.opens, string(content) == "gossip", name)
	}
}

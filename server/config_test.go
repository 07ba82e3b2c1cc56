package server

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestConfig_Default(t *testing.T) {
	cfg := DefaultConfig()
	require.NoError(t, cfg.Validate())
	cfg = cfg.withDerived()
	require.Equal(t, 8848, cfg.Port)
	require.Equal(t, 9848, cfg.GRPCPort)
	require.Equal(t, 7848, cfg.RaftPort)
}

func TestConfig_DerivedPorts(t *testing.T) {
	for _, c := range []struct{ port, grpc, raft, wantGRPC, wantRaft int }{
		{8858, 0, 0, 9858, 7858},
		{8858, 1, 2, 1, 2},
		{0, 0, 0, 0, 0}, // all chosen by the system
		{0, 5, 0, 5, 0},
	} {
		cfg := DefaultConfig()
		cfg.Port, cfg.GRPCPort, cfg.RaftPort = c.port, c.grpc, c.raft
		cfg = cfg.withDerived()
		require.Equal(t, []int{c.wantGRPC, c.wantRaft}, []int{cfg.GRPCPort, cfg.RaftPort})
	}
}

func TestConfig_Validate(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Config)
		says   string // empty: legal
	}{
		"data-dir":               {func(c *Config) { c.DataDir = "" }, "data-dir is empty"},
		"bind empty":             {func(c *Config) { c.Bind = "" }, `bind is ""`},
		"bind a name":            {func(c *Config) { c.Bind = "localhost" }, `bind is "localhost": it must be an IP address`},
		"bind IPv6":              {func(c *Config) { c.Bind = "::1" }, ""},
		"advertise":              {func(c *Config) { c.Advertise = "host:1" }, `advertise is "host:1"`},
		"advertise an address":   {func(c *Config) { c.Advertise = "10.0.0.1" }, ""},
		"port negative":          {func(c *Config) { c.Port = -1 }, "port is -1: it must be from 0 to 65535"},
		"port too large":         {func(c *Config) { c.Port = 65536 }, "port is 65536"},
		"port 0":                 {func(c *Config) { c.Port = 0 }, ""},
		"grpc-port derived":      {func(c *Config) { c.Port = 65000 }, "grpc-port is 66000"},
		"grpc-port given":        {func(c *Config) { c.Port, c.GRPCPort = 65000, 65001 }, ""},
		"no raft-port":           {func(c *Config) { c.Port = 80 }, ""},
		"raft-port derived":      {func(c *Config) { c.Port, c.Bind, c.BootstrapExpect = 80, "127.0.0.1", 3 }, "raft-port is -920"},
		"raft-port too large":    {func(c *Config) { c.RaftPort, c.Bind, c.BootstrapExpect = 70000, "127.0.0.1", 3 }, "raft-port is 70000"},
		"beat-interval":          {func(c *Config) { c.BeatInterval = 0 }, "beat-interval is 0s: it must be above zero"},
		"cache-time":             {func(c *Config) { c.CacheTime = -time.Second }, "cache-time is -1s"},
		"idle":                   {func(c *Config) { c.Idle = 0 }, "idle is 0s"},
		"detect":                 {func(c *Config) { c.Detect = 0 }, "detect is 0s"},
		"empty-service-expiry":   {func(c *Config) { c.EmptyServiceExpiry = 0 }, "empty-service-expiry is 0s"},
		"override-expiry":        {func(c *Config) { c.OverrideExpiry = 0 }, "override-expiry is 0s"},
		"shutdown-timeout":       {func(c *Config) { c.ShutdownTimeout = 0 }, "shutdown-timeout is 0s"},
		"linger":                 {func(c *Config) { c.Linger = -1 }, "linger is -1ns"},
		"no linger":              {func(c *Config) { c.Linger = 0 }, ""},
		"no secret":              {func(c *Config) { c.BootstrapExpect = 3 }, "rollcall secret new --file secret"},
		"no secret, other host":  {func(c *Config) { c.Bind, c.Join = "127.0.0.1", "n1:7847" }, "secret-file is empty"},
		"no secret, one machine": {func(c *Config) { c.Bind, c.Join = "127.0.0.1", "localhost:7857, [::1]:7867" }, ""},
		"secret-file":            {func(c *Config) { c.BootstrapExpect, c.SecretFile = 3, "secret" }, ""},
		"insecure-peers":         {func(c *Config) { c.BootstrapExpect, c.InsecurePeers = 3, true }, ""},
		"setup-wait":             {func(c *Config) { c.SetupWait = -1 }, "setup-wait is -1ns"},
		"no setup-wait":          {func(c *Config) { c.SetupWait = 0 }, ""},
		"metadata-limit":         {func(c *Config) { c.MetadataLimit = 0 }, "metadata-limit is 0"},
		"pprof":                  {func(c *Config) { c.Pprof = "6060" }, `pprof is "6060": it must be host:port`},
		"push":                   {func(c *Config) { c.Push.CPU = 0 }, "push.cpu is 0"},
		"node may be left empty": {func(c *Config) { c.Node = "" }, ""},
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
	cfg := DefaultConfig()
	cfg.Idle, cfg.DataDir, cfg.MetadataLimit = 0, "", 0
	err := cfg.Validate()
	for _, says := range []string{"idle is", "data-dir is", "metadata-limit is"} {
		require.ErrorContains(t, err, says, "each fault is named")
	}
}

func TestConfig_OnlyAnExplicitIdleAppliesToUnknownClients(t *testing.T) {
	t.Parallel()
	set, changed := DefaultConfig(), DefaultConfig()
	set.IdleSet, changed.Idle = true, time.Second
	require.True(t, DefaultConfig().grpc(nil).IdleTestedOnly)
	require.False(t, set.grpc(nil).IdleTestedOnly)
	require.False(t, changed.grpc(nil).IdleTestedOnly)
}

func TestConfig_OnlyAnExplicitGraceChangesThePeriodsOfAPartition(t *testing.T) {
	t.Parallel()
	set, changed := DefaultConfig(), DefaultConfig()
	set.GraceSet, changed.Grace = true, time.Minute
	for want, cfg := range map[[2]float64]Config{{45, 30}: DefaultConfig(), {45, 45}: set, {60, 60}: changed} {
		got := cfg.distro(nil, 0, nil, nil, nil)
		require.Equal(t, want, [2]float64{got.StoppedGrace.Seconds(), got.Grace.Seconds()})
	}
}

func TestConfig_EveryListenAddressWithoutAHostUsesBind(t *testing.T) {
	t.Parallel()
	var keys []string
	for field := range reflect.TypeFor[Config]().Fields() {
		if field.Tag.Get("kind") != "listen" {
			continue
		}
		keys = append(keys, field.Tag.Get("koanf"))
		for given, want := range map[string]string{":8080": "[::1]:8080", "0.0.0.0:8080": "0.0.0.0:8080", ":70000": ":70000", "": ""} {
			cfg := Config{Bind: "::1"}
			reflect.ValueOf(&cfg).Elem().FieldByIndex(field.Index).SetString(given)
			require.Equal(t, want, reflect.ValueOf(cfg.withDerived()).FieldByIndex(field.Index).String(), field.Name)
		}
	}
	require.Subset(t, keys, []string{"console", "dns", "pprof"})
}

package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestConfig_HoldIsTheGracePeriod(t *testing.T) {
	for name, c := range map[string]struct {
		start  Config
		change func(*Config)
		want   time.Duration
	}{
		"default":              {DefaultConfig(), func(*Config) {}, 2 * time.Second},
		"Hold":                 {DefaultConfig(), func(c *Config) { c.Hold = time.Minute }, time.Minute},
		"no Hold":              {DefaultConfig(), func(c *Config) { c.Hold = 0 }, 0},
		"no GracePeriod":       {DefaultConfig(), func(c *Config) { c.GracePeriod = 0 }, 0},
		"both":                 {DefaultConfig(), func(c *Config) { c.Hold, c.GracePeriod = time.Minute, time.Hour }, time.Hour},
		"literal, Hold":        {Config{}, func(c *Config) { c.Hold = 2 * time.Second }, 2 * time.Second},
		"literal, GracePeriod": {Config{}, func(c *Config) { c.GracePeriod = 2 * time.Second }, 2 * time.Second},
	} {
		c.change(&c.start)
		require.Equal(t, c.want, c.start.withDeprecated().GracePeriod, name)
	}
	cfg := DefaultConfig()
	cfg.Hold = -1
	require.ErrorContains(t, cfg.Validate(), "Hold is -1ns")
}

package client

import (
	"cmp"
	"fmt"
	"time"
)

// withDeprecated moves Hold to GracePeriod. Both start with the same value, also in a
// configuration that is not from DefaultConfig, so a change of either one to 0 can be told.
func (c Config) withDeprecated() Config {
	if c.GracePeriod == c.initialGrace {
		c.GracePeriod = c.Hold
	}
	return c
}

// failoverInterval returns the time between two checks of the failover switch.
func (c Config) failoverInterval() time.Duration { return cmp.Or(c.FailoverInterval, c.HealthInterval) }

func (c Config) validateDeprecated() error {
	if c.Hold < 0 || c.FailoverInterval < 0 {
		return fmt.Errorf("Hold is %v and FailoverInterval is %v: they must not be negative", c.Hold, c.FailoverInterval) //nolint:staticcheck // the name of a field
	}
	return nil
}

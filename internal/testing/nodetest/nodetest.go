// Package nodetest has the rule that keeps the nodes of tests on their machine, and the settings that package
// clienttest does not offer to its users.
package nodetest

import (
	"testing"
	"time"
)

// WithLinger wraps the testing.TB that is passed to clienttest.Start. It sets how long the node keeps the instances
// of a closed connection.
type WithLinger struct {
	testing.TB
	Linger time.Duration
}

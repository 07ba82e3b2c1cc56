// Package nodetest gives the tests of this module the settings that package clienttest does not offer to its users.
package nodetest

import (
	"testing"
	"time"
)

// WithLinger is a test for clienttest.Start whose node keeps the instances of a lost connection for another time.
type WithLinger struct {
	testing.TB
	Linger time.Duration
}

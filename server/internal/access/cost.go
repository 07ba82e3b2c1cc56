package access

import (
	"testing"

	"golang.org/x/crypto/bcrypt"
)

// passwordCost returns the cost of new hashes. Test binaries would spend much of their time on the usual one.
func passwordCost() int {
	if testing.Testing() {
		return bcrypt.MinCost
	}
	return bcrypt.DefaultCost
}

package settings

import (
	"os"
	"strings"
	"testing"

	"rollcall/cmd/rollcall/internal/input"
)

// The tests load settings from the environment, which must not have those of the developer.
func TestMain(m *testing.M) {
	for name := range input.ProcessVariables() {
		if strings.HasPrefix(name, EnvPrefix) {
			_ = os.Unsetenv(name)
		}
	}
	m.Run()
}

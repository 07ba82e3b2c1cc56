package command

import (
	"testing"
)

func TestConfigValidate_WarnsOfMemorySettings(t *testing.T) {
	t.Setenv("GOGC", "50%")
	executeLine(t, "config validate --bind 127.0.0.1 --data-dir "+t.TempDir(), 0, `warning: GOGC is "50%"`)
}

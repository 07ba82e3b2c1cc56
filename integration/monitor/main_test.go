package monitor

import (
	"testing"

	_ "rollcall/cmd/rollcall/inprocess"
	"rollcall/integration"
)

func TestMain(m *testing.M) { integration.Main(m) }

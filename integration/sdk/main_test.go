package sdk

import (
	"testing"

	"rollcall/integration"
)

func TestMain(m *testing.M) { integration.Main(m) }

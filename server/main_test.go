package server

import (
	"flag"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "6") // they wait most of the time; the command line may say otherwise
	goleak.VerifyTestMain(m)
}

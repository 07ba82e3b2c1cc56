package server

import (
	"flag"
	"runtime"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "6") // they wait most of the time; the command line may say otherwise
	flag.Parse()
	if flag.Lookup("test.bench").Value.String() == "" {
		// This process runs dozens of nodes. On a busy machine, one thread for each CPU is too few for their elections.
		runtime.GOMAXPROCS(max(runtime.NumCPU(), 6))
	}
	goleak.VerifyTestMain(m)
}

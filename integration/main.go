package integration

import (
	"flag"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"testing"
)

// Main is the TestMain of the packages that are named after a subject. Their tests run in the directory of this
// package, so relative paths are the same in all of them.
func Main(m *testing.M) {
	module, err := ModuleDir()
	if err == nil {
		err = os.Chdir(filepath.Join(module, "integration"))
	}
	if err != nil {
		panic(err)
	}
	_ = flag.Set("test.parallel", "1000") // admit and Simulate limit the load
	flag.Parse()
	if flag.Lookup("test.bench").Value.String() == "" {
		debug.SetGCPercent(400)
		// This process has the clients of many tests, and competes with dozens of nodes. With one thread for each
		// CPU it gets too small a share, and its clients miss their grace periods.
		runtime.GOMAXPROCS(max(runtime.NumCPU(), 8))
		if err := machine.join(); err != nil {
			panic(err)
		}
	}
	code := m.Run()
	err = theShared.close()
	RemoveBinary()
	if err != nil {
		panic(err)
	}
	os.Exit(code)
}

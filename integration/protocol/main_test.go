package protocol

import (
	"os"
	"testing"

	_ "rollcall/cmd/rollcall/inprocess"
	"rollcall/integration"
)

// childEnv makes the test binary run as a client process. Its value is the address of the
// gRPC port and a service name, separated by a blank.
const childEnv = "ROLLCALL_TEST_CHILD"

func TestMain(m *testing.M) {
	if job := os.Getenv(childEnv); job != "" {
		os.Exit(runChild(job))
	}
	integration.Main(m)
}

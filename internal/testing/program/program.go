// Package program lets the integration tests run the command line in their own process. They cannot import its
// packages, which are internal to cmd/rollcall.
package program

import (
	"context"
	"io"
)

// Call is one run of the program.
type Call struct {
	Args     []string
	Env      []string // KEY=VALUE
	Home     string   // the directory of contexts and logins
	Out, Err io.Writer
}

// Run runs the program and returns its exit code. The end of ctx is SIGTERM. It is nil unless the binary imports
// rollcall/cmd/rollcall/inprocess.
var Run func(ctx context.Context, c Call) int //nolint:gochecknoglobals // see above

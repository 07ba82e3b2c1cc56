package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/command/server"
)

// childVariable has a [child] as JSON. It lacks the prefix ROLLCALL_, which a node would take for a setting.
const childVariable = "_ROLLCALL_DEMO_CHILD"

// child describes a process of the demo: a node, or an instance of a service.
type child struct {
	Name string // such as demo-1 or orders-2
	Dir  string // of the demo

	Flags []string // of rollcall server; nil: it is an instance

	Service, Callee string // the last service has no callee
	Servers         []string
	Host            string // that it reports to the nodes; empty: the loopback address
	Port            int    // 0: any
	Broken          bool   // it answers every request with an error
}

// runChild runs this process as a child.
func runChild(ctx context.Context, env *cli.Env, description string) error {
	var self child
	if err := json.Unmarshal([]byte(description), &self); err != nil {
		return fmt.Errorf("%s is only for the processes that the demo starts: unset it (%w)", childVariable, err)
	}
	signal.Ignore(os.Interrupt, syscall.SIGHUP, syscall.SIGQUIT) // the terminal sends them to the demo too, which then ends its children
	go func() {
		_, _ = io.Copy(io.Discard, env.In)
		// The demo was killed. Its commands must not reach whatever gets its ports and process IDs next.
		_ = os.Remove(filepath.Join(self.Dir, scriptName))
		_ = os.Remove(pidFile(self.Dir, self.Name))
		os.Exit(1)
	}()
	if self.Flags == nil {
		return runInstance(ctx, self, env.Out)
	}
	node := server.Command(env)
	node.SilenceUsage, node.SilenceErrors = true, true
	node.SetArgs(self.Flags)
	return node.ExecuteContext(ctx)
}

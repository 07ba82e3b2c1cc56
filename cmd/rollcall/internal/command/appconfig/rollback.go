package appconfig

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/hint"
)

// rollbackCommand has the options of appconfig rollback.
type rollbackCommand struct {
	writeOptions
	to   int64
	wait *listenerWait
}

func newRollback(t *cli.Tool) *cobra.Command {
	r := &rollbackCommand{writeOptions: writeOptions{tool: t}, wait: newListenerWait(t)}
	c := t.Command(cli.Spec{
		Name:  "rollback",
		Args:  []cli.Arg{dataIDArg(t)},
		Short: "Roll a configuration back to a previous version",
		Long: `Publish the content and the attributes of a previous version as a new version. rollcall appconfig history
lists the versions.

Without --to, the command goes one step back. Repeating it goes further back, and never returns to the version
that was rolled back. A removed configuration gets its last content again. Gray releases stay as they are.

The command changes nothing and fails if somebody else publishes in the meantime.`,
		Example: `  rollcall appconfig rollback shop.yaml --wait
  rollcall appconfig rollback shop.yaml --to 12 -n test --note 'pool too large'`,
		Options: cli.Output,
		Check:   r.wait.check,
		Call:    checkingNamespace(t, r.run),
	})
	r.flags(c)
	r.wait.addFlag(c)
	c.Flags().Int64Var(&r.to, "to", 0, "version to roll back to; default: one step back")
	return c
}

func (r *rollbackCommand) run(c *cobra.Command, cl *client.Admin, args []string) error {
	k := keyOf(r.tool, args[0])
	history, err := cl.ConfigHistory(c.Context(), k)
	if client.LacksRoute(err) {
		return errors.New("this server is Nacos or an older release, which has no version numbers: upgrade the node, or use " +
			hint.Config("restore", k) + " 1")
	}
	if err != nil {
		return err
	}
	var live api.ConfigState // zero after a removal
	if n := slices.IndexFunc(history, func(s api.ConfigState) bool { return s.Live && s.Release == "" }); n >= 0 {
		live = history[n]
	}
	if !c.Flags().Changed("to") {
		r.to = previousVersion(history, live)
	}
	see := "see " + hint.Config("history --all", k)
	switch {
	case c.Flags().Changed("if-number") && r.ifNumber != live.Number:
		return fmt.Errorf("%s is not at version %d: %s", configText(k), r.ifNumber, see)
	case r.to == 0 && !c.Flags().Changed("to"):
		return fmt.Errorf("%s has no previous version to roll back to: %s, and name a version with --to", configText(k), see)
	case versionIn(history, r.to).Release != "":
		return fmt.Errorf("version %d of %s belongs to a gray release, and was never the main content: %s", r.to, configText(k), see)
	}
	request := api.ConfigRestore{Number: &r.to, ConfigWrite: r.options(c)}
	request.IfNumber = &live.Number
	if err := r.wait.begin(c, cl, k); err != nil {
		return err
	}
	result, err := cl.RestoreConfigVersion(c.Context(), k, request)
	if err != nil {
		return err
	}
	result.Origin = r.to // a node of release 8d5923b sends none
	if err := r.report(c, "rolled back", k, result); err != nil {
		return err
	}
	if live.Number != r.to && live.MD5 != "" && versionIn(history, r.to).MD5 == live.MD5 {
		cli.Printf(c.ErrOrStderr(), "warning: the content stays the same, because version %d has it too: %s\n", r.to, see)
	}
	return r.wait.end(c, cl, result)
}

// previousVersion returns the version of the main content one step before the live one; 0: none is kept. A version
// that was published by a rollback stands for its origin, so that repeated rollbacks do not alternate.
func previousVersion(history []api.ConfigState, live api.ConfigState) int64 {
	for live.Action == "restored" {
		origin := versionIn(history, live.Origin)
		if origin.Number == 0 {
			return 0
		}
		if origin.Release != "" {
			break
		}
		live = origin
	}
	for _, s := range history {
		if s.Release == "" && s.Bytes > 0 && (live.Number == 0 || s.Number < live.Number) {
			return s.Number
		}
	}
	return 0
}

// versionIn returns a version of a history, or the zero value.
func versionIn(history []api.ConfigState, number int64) api.ConfigState {
	if n := slices.IndexFunc(history, func(s api.ConfigState) bool { return s.Number == number }); n >= 0 {
		return history[n]
	}
	return api.ConfigState{}
}

package appconfig

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/text/hint"
	"rollcall/naming"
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
		Name:     "rollback",
		Args:     []cli.Arg{dataIDArg(t)},
		Short:    "Roll a configuration back to a previous version",
		Keywords: []string{"revert", "restore"},
		Long: `Publish the content and the attributes of a previous version as a new version. rollcall appconfig history
lists the versions.

Without --to, the command goes one step back. A removed configuration gets its last content again. Gray releases
stay as they are.

The command needs --to where one step back is unclear: after a rollback, if a gray release was published after the main
content, or if the configuration was just created. To undo a gray release, use rollcall appconfig gray stop.

The command changes nothing and fails if somebody else publishes in the meantime.`,
		Example: `  rollcall appconfig rollback shop.yaml --wait
  rollcall appconfig rollback shop.yaml --to 12 -n test --note 'pool too large'`,
		Options: cli.Output,
		Call:    checkingNamespace(t, r.run),
	})
	r.flags(c)
	r.wait.addFlag(c)
	versionFlag(t, c, &r.to, "to", "version to roll back to; default: one step back")
	return c
}

func (r *rollbackCommand) run(c *cobra.Command, cl *admin.Client, args []string) error {
	k := keyOf(r.tool, args[0])
	history, err := cl.Consistent().ConfigHistory(c.Context(), k)
	if err != nil {
		return err
	}
	var live api.ConfigState // zero after a removal
	if n := slices.IndexFunc(history, func(s api.ConfigState) bool { return s.Live && s.Release == "" }); n >= 0 {
		live = history[n]
	}
	var unclear error
	if !c.Flags().Changed("to") {
		r.to, unclear = stepBack(k, history, live)
	}
	see := "see " + hint.Config("history --all", k)
	switch {
	case c.Flags().Changed("if-number") && r.ifNumber != live.Number:
		return fmt.Errorf("%s is not at version %d: %s", configText(k), r.ifNumber, see)
	case unclear != nil:
		return unclear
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
	result.Origin = r.to
	if err := r.report(c, cl, "rolled back", k, result); err != nil {
		return err
	}
	if live.Number != r.to && live.MD5 != "" && versionIn(history, r.to).MD5 == live.MD5 {
		cli.Printf(c.ErrOrStderr(), "warning: the content stays the same, because version %d has it too: %s\n", r.to, see)
	}
	if live.Batch.IsApply() && result.Changed && !result.DryRun {
		cli.Printf(c.ErrOrStderr(), "note: version %d came from files. Revert it there too, or the next apply is refused\n", live.Number)
	}
	if err := r.wait.end(c, cl, versionOf(result)...); err != nil {
		return cli.WithNextStep(err, "To wait again, use "+hint.Config("listeners --wait", k))
	}
	return nil
}

// stepBack returns the version that undoes the newest change. It fails unless that change has replaced or removed
// the main content, because the rollback would otherwise undo an older change for all clients.
func stepBack(k naming.ServiceKey, history []api.ConfigState, live api.ConfigState) (int64, error) {
	const refused = "nothing was changed, because the newest publication of %s, version %d, %s. To roll the main content back, " +
		"name a version with --to: see %s"
	newest, all := api.ConfigState{}, hint.Config("history --all", k)
	for _, s := range history {
		// Neither a stop nor an ended release with the main content has given clients anything else.
		hasOtherContent := s.Bytes > 0 && s.MD5 != live.MD5
		if s.Release == "" || s.Live || hasOtherContent {
			newest = s
			break
		}
	}
	switch {
	case newest.Release != "" && newest.Live:
		what := fmt.Sprintf("is the gray release %s. To end it, use %s %[1]s", newest.Release, hint.Config("gray stop", k))
		return 0, fmt.Errorf(refused, k.Name, newest.Number, what, all)
	case newest.Release != "":
		return 0, fmt.Errorf(refused, k.Name, newest.Number, "was the gray release "+newest.Release+", which has ended", all)
	case live.Action == "restored":
		return 0, fmt.Errorf(refused, k.Name, live.Number, fmt.Sprint("is already a rollback to version ", live.Origin), all)
	case live.Number == 0 && newest.Bytes > 0: // the mark of its removal is no longer kept
		return newest.Number, nil
	}
	if number := previousVersion(history, cmp.Or(live, newest)); number != 0 {
		return number, nil
	}
	return 0, fmt.Errorf("%s has no previous version to roll back to: see %s, and name a version with --to", configText(k), all)
}

// previousVersion returns the main content that a version has replaced or removed; 0: there was none, or it is not
// kept.
func previousVersion(history []api.ConfigState, v api.ConfigState) int64 {
	n := slices.IndexFunc(history, func(s api.ConfigState) bool { return s.Release == "" && s.Number < v.Number })
	if n < 0 || history[n].Bytes == 0 || v.Action == "created" {
		return 0
	}
	return history[n].Number
}

// versionIn returns a version of a history, or the zero value.
func versionIn(history []api.ConfigState, number int64) api.ConfigState {
	if n := slices.IndexFunc(history, func(s api.ConfigState) bool { return s.Number == number }); n >= 0 {
		return history[n]
	}
	return api.ConfigState{}
}

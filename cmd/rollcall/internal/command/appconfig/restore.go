package appconfig

import (
	"strconv"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/text/hint"
)

// restoreCommand has the options of appconfig restore.
type restoreCommand struct {
	writeOptions
	number, position int64
	wait             *listenerWait
}

func newRestore(t *cli.Tool) *cobra.Command {
	r := &restoreCommand{writeOptions: writeOptions{tool: t}, wait: newListenerWait(t)}
	c := t.Command(cli.Spec{
		Name:  "restore",
		Args:  []cli.Arg{dataIDArg(t), cli.Arg{Name: "POSITION"}.Optional()},
		Short: "Publish a previous version again; rollback replaces this command",
		Long: `Publish a previous version again, with all its attributes. Prefer rollcall appconfig rollback.

--number takes the version. POSITION is not a version: it counts the previous versions of the main content, so 1 is
the newest of them, and all positions shift with each change.`,
		Example: `  rollcall appconfig restore shop.yaml 1
  rollcall appconfig restore shop.yaml --number 12 -n test`,
		Hidden:  true,
		Options: cli.Output,
		Check:   r.check,
		Call:    checkingNamespace(t, r.run),
	})
	r.flags(c)
	r.wait.addFlag(c)
	versionFlag(t, c, &r.number, "number", "version to restore, instead of a POSITION")
	return c
}

func (r *restoreCommand) check(c *cobra.Command, args []string) error {
	if c.Flags().Changed("number") == (len(args) == 2) {
		return cli.Usagef("name the version either by its POSITION or with --number, or use rollcall appconfig rollback")
	}
	if len(args) == 2 {
		position, err := strconv.ParseInt(args[1], 10, strconv.IntSize)
		if err != nil {
			return cli.Usagef("position is %q: it must be a number. To go one step back, use rollcall appconfig rollback", args[1])
		}
		r.position = position
	}
	return r.wait.check(c, args)
}

func (r *restoreCommand) run(c *cobra.Command, cl *client.Admin, args []string) error {
	k := keyOf(r.tool, args[0])
	request := api.ConfigRestore{Number: &r.number, ConfigWrite: r.options(c)}
	if len(args) == 2 {
		request.Number, request.Position = nil, &r.position
	}
	if err := r.wait.begin(c, cl, k); err != nil {
		return err
	}
	result, err := cl.RestoreConfigVersion(c.Context(), k, request)
	if client.LacksRoute(err) {
		result, err = legacyRestore(c, cl, k, int(r.position))
	}
	if err != nil {
		return err
	}
	if request.Position != nil {
		cli.Printf(c.ErrOrStderr(), "note: %d is a position, not a version. To name a version, use %s --to VERSION\n",
			r.position, hint.Config("rollback", k))
	}
	if err := r.report(c, cl, "restored", k, result); err != nil {
		return err
	}
	return r.wait.end(c, cl, versionOf(result)...)
}

package appconfig

import (
	"strconv"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/hint"
	"rollcall/naming"
)

// configRestoration has the options of appconfig restore.
type configRestoration struct {
	configWriter
	number, position int64
	wait             *configWait
}

func newConfigRestore(t *cli.Tool) *cobra.Command {
	r := &configRestoration{configWriter: configWriter{tool: t}}
	c := configCommand(t, "restore DATAID [POSITION]", "Publish a previous version again; rollback replaces this command", r.readArgs, r.run)
	c.Hidden = true
	c.Long = `Publish a previous version again, with all its attributes. Prefer rollcall appconfig rollback.

--number takes the version. POSITION is not a version: it counts the rows of rollcall appconfig history from the
top, so 1 undoes the last change, and all positions shift with each change.`
	r.flags(c)
	r.wait = configWaitFlag(t, c)
	c.Flags().Int64Var(&r.number, "number", 0, "version to restore, instead of a POSITION")
	return c
}

func (r *configRestoration) readArgs(c *cobra.Command, args []string) (err error) {
	switch err := cobra.RangeArgs(1, 2)(c, args); {
	case err != nil:
		return err
	case c.Flags().Changed("number") == (len(args) == 2):
		return cli.Usagef("name the version either by its POSITION or with --number, or use rollcall appconfig rollback")
	case len(args) == 1:
		return nil
	}
	if r.position, err = strconv.ParseInt(args[1], 10, strconv.IntSize); err != nil {
		return cli.Usagef("position is %q: it must be a number. To go one step back, use rollcall appconfig rollback", args[1])
	}
	return nil
}

func (r *configRestoration) run(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, args []string) error {
	asked := api.ConfigRestore{Number: &r.number, ConfigWrite: r.options(c)}
	if len(args) == 1 {
		asked.Number, asked.Position = nil, &r.position
	}
	if err := r.wait.begin(c, cl, k); err != nil {
		return err
	}
	result, err := cl.RestoreConfigVersion(c.Context(), k, asked)
	if client.LacksRoute(err) {
		if err = lacksOptions(c, "number", "note", "if-number", "dry-run"); err == nil {
			result.Changed, err = true, cl.RestoreConfig(c.Context(), k, int(r.position))
		}
	}
	if err != nil {
		return err
	}
	if asked.Position != nil {
		cli.Printf(c.ErrOrStderr(), "note: %d is a position, not a version. To name a version, use %s --to VERSION\n", r.position, hint.Config("rollback", k))
	}
	if err := r.report(c, "restored", k, result); err != nil {
		return err
	}
	return r.wait.end(c, cl, result)
}

package appconfig

import (
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/hint"
	"rollcall/naming"
)

// configWriter has the options of each command that changes one configuration.
type configWriter struct {
	tool     *cli.Tool
	note     string
	ifNumber int64
	dryRun   bool
}

func (w *configWriter) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&w.note, "note", "", "reason for the change, which the history shows")
	f.Int64Var(&w.ifNumber, "if-number", 0, "fail unless this is the live version; 0: unless there is none")
	f.BoolVar(&w.dryRun, "dry-run", false, "check everything, and change nothing")
}

func (w *configWriter) options(c *cobra.Command) api.ConfigWrite {
	options := api.ConfigWrite{Note: w.note, DryRun: w.dryRun}
	if c.Flags().Changed("if-number") {
		options.IfNumber = &w.ifNumber
	}
	return options
}

// report prints the result of a change. done is the verb: published, rolled back, restored or removed.
func (w *configWriter) report(c *cobra.Command, done string, k naming.ServiceKey, r api.ConfigChanged) error {
	r.ConfigName = api.ConfigNameOf(k)
	text := done + " " + configText(k)
	if r.Origin != 0 {
		text += fmt.Sprint(" to version ", r.Origin)
	}
	switch {
	case !r.Changed:
		text = fmt.Sprintf("nothing changed: %s is published already as version %d", configText(k), r.Number)
	case r.DryRun:
		text = "dry run: would have " + text
	case r.Origin != 0:
		text += fmt.Sprint(", published as version ", r.Number)
	case r.Number != 0 && done != "removed":
		text += fmt.Sprint(" as version ", r.Number)
	}
	fields := struct {
		Result string `json:"result"`
		api.ConfigChanged
	}{done, r}
	return w.tool.Print(c.OutOrStdout(), fields, func(w io.Writer) { cli.Printf(w, "%s\n", text) })
}

func newConfigRemove(t *cli.Tool) *cobra.Command {
	w := &configWriter{tool: t}
	const short = "Remove a configuration with its gray releases; its history stays"
	c := configCommand(t, "remove DATAID", short, cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, _ []string) error {
		result, err := cl.DeleteConfig(c.Context(), k, w.options(c))
		if client.LacksRoute(err) {
			if err = lacksOptions(c, "note", "if-number", "dry-run"); err == nil {
				result.Changed, err = true, cl.RemoveExistingConfig(c.Context(), k)
			}
		}
		if err != nil {
			return err
		}
		return w.report(c, "removed", k, result)
	})
	w.flags(c)
	return c
}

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

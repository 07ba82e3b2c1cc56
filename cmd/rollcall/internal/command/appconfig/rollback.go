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
	"rollcall/naming"
)

// configRollback has the options of appconfig rollback.
type configRollback struct {
	configWriter
	to   int64
	wait *configWait
}

func newConfigRollback(t *cli.Tool) *cobra.Command {
	r := &configRollback{configWriter: configWriter{tool: t}}
	c := configCommand(t, "rollback DATAID", "Roll a configuration back to a previous version", cobra.ExactArgs(1), r.run)
	c.Long = `Publish the content and the attributes of a previous version as a new version. rollcall appconfig history
lists the versions.

Without --to, the command goes one step back. Repeating it goes further back, and never returns to the version
that was rolled back. A removed configuration gets its last content again. Gray releases stay as they are.

The command changes nothing and fails if somebody else publishes in the meantime.`
	r.flags(c)
	r.wait = configWaitFlag(t, c)
	c.Flags().Int64Var(&r.to, "to", 0, "version to roll back to; default: one step back")
	return c
}

func (r *configRollback) run(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, _ []string) error {
	history, err := cl.ConfigHistory(c.Context(), k)
	if client.LacksRoute(err) {
		return errors.New("this server is Nacos or an earlier release, which has no version numbers: upgrade the node, or use " + hint.Config("restore", k) + " 1")
	} else if err != nil {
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
	asked := api.ConfigRestore{Number: &r.to, ConfigWrite: r.options(c)}
	asked.IfNumber = &live.Number
	if err := r.wait.begin(c, cl, k); err != nil {
		return err
	}
	result, err := cl.RestoreConfigVersion(c.Context(), k, asked)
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

package appconfig

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/system/pause"
	"rollcall/internal/text/hint"
)

const rolloutHelp = `

--rollout gives the change to one address of each application first, then to a quarter of the addresses, and then
to all. If a recipient ends or fails its check within --min-healthy, the change is withdrawn, and the command exits
with 1. The cluster goes on if the command is interrupted.`

// outOfContact is how long a command follows a rollout while no node answers.
const outOfContact = 2 * time.Minute

// rolloutFlags are --rollout and --min-healthy.
type rolloutFlags struct {
	on         bool
	minHealthy time.Duration
}

// addRolloutFlags adds the flags of a command that can roll its change out. It then also waits for the listeners.
func (w *listenerWait) addRolloutFlags(c *cobra.Command) {
	r := &w.rollout
	c.Long += rolloutHelp
	c.Flags().BoolVar(&r.on, "rollout", false, "release the change in steps, and withdraw it if it harms a recipient")
	c.Flags().DurationVar(&r.minHealthy, "min-healthy", api.DefaultRolloutMinHealthy,
		"with --rollout: the time for which the recipients of each step must keep working")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		switch {
		case r.minHealthy < 0 || r.minHealthy > api.MaxRolloutMinHealthy:
			return cli.Usagef("min-healthy is %s: it must be from 0s to 24h", cli.ShortDuration(r.minHealthy))
		case !r.on && c.Flags().Changed("min-healthy"):
			return cli.Usagef("min-healthy has no effect without a rollout: add --rollout")
		case r.on && isProposing(c):
			return cli.Usagef("--propose publishes nothing: leave out --rollout, and add it to rollcall proposal approve")
		case r.on && !c.Flags().Changed("wait"):
			*w.limit = defaultWait
		}
		return run(c, args)
	}
}

func (r *rolloutFlags) options() api.RolloutOptions {
	if !r.on {
		return api.RolloutOptions{}
	}
	return api.RolloutOptions{Rollout: true, MinHealthy: r.minHealthy.String()}
}

// endRollout is [listenerWait.end] for a change that may have begun the rollout with an ID.
func (w *listenerWait) endRollout(c *cobra.Command, cl *admin.Client, id string, versions ...api.ConfigVersion) error {
	switch {
	case id != "" && w.rollout.on && *w.limit == 0:
		cli.Printf(c.ErrOrStderr(), "note: the rollout goes on, and nothing is verified yet\n")
		return nil
	case id == "":
		if w.rollout.on && len(versions) > 0 {
			c.PrintErrln("note: no listener gets a new content, so there was no rollout, and nothing was verified")
		}
		return w.end(c, cl, versions...)
	}
	r, cl, err := w.follow(c, cl, id)
	if err != nil {
		return err
	}
	if r.State == api.RolloutWithdrawn {
		return fmt.Errorf("the rollout was withdrawn: %s\n%s shows its versions",
			r.Text, hint.Config("history --all", r.Configs[0].ConfigKey()))
	}
	cli.Printf(c.ErrOrStderr(), "promoted to all %s: %s\n", countAddresses(r.Addresses), r.Text)
	for n := range versions {
		if slices.Contains(r.Configs, versions[n].ConfigName) {
			versions[n].Number = 0 // that of its gray release
		}
	}
	return w.end(c, cl, versions...)
}

// follow prints the steps of a rollout until it is over. It also returns a client of a node that answers.
func (w *listenerWait) follow(c *cobra.Command, cl *admin.Client, id string) (api.Rollout, *admin.Client, error) {
	var shown api.Rollout
	for heard := time.Now(); ; {
		r, err := cl.Call(c.Context(), endpoint.GetRollout, api.RolloutName{ID: id}, nil)
		refusal, refused := errors.AsType[*api.Error](err)
		isLasting := refused && refusal.Code != api.CodeUnavailable && refusal.Code != api.CodeUnauthenticated
		switch {
		case err == nil && r.IsOver():
			printProgress(c, &shown, &r)
			return r, cl, nil
		case err == nil:
			heard = time.Now()
			printProgress(c, &shown, &r)
			shown = r
		case c.Context().Err() != nil:
		case isLasting || time.Since(heard) > outOfContact:
			return r, cl, fmt.Errorf("the result of the rollout is unknown: %w", err)
		default:
			cl = w.tool.Reselect(c.Context(), cl)
		}
		if !pause.For(c.Context(), cli.PollInterval) {
			for _, first := range shown.Configs[:min(len(shown.Configs), 1)] {
				cli.Printf(c.ErrOrStderr(), "note: the rollout goes on; %s ends it\n", hint.Config("gray stop", first.ConfigKey()))
			}
			return r, cl, c.Context().Err()
		}
	}
}

// printProgress prints what has changed since a rollout was last shown.
func printProgress(c *cobra.Command, shown, r *api.Rollout) {
	if len(r.Recipients) > len(shown.Recipients) {
		var added []string
		for _, recipient := range r.Recipients[len(shown.Recipients):] {
			added = append(added, recipient.Address)
		}
		const most = 5
		if len(added) > most {
			added = append(added[:most], fmt.Sprint("and ", len(added)-most, " more"))
		}
		cli.Printf(c.ErrOrStderr(), "step %d: %d of %s, with %s\n",
			r.Step, len(r.Recipients), countAddresses(r.Addresses), strings.Join(added, ", "))
	}
	const reminder = 10_000 // milliseconds
	switch {
	case r.State != api.RolloutRunning:
	case r.LeftMs > 0 && (shown.LeftMs == 0 || r.LeftMs/reminder != shown.LeftMs/reminder):
		cli.Printf(c.ErrOrStderr(), "waiting: %s; %s left\n", r.Text, cli.Remaining(r.LeftMs))
	case r.Text != shown.Text && r.TextMessage.Decode().Code != "rollout.writing":
		cli.Printf(c.ErrOrStderr(), "waiting: %s\n", r.Text)
	}
}

func countAddresses(n int) string {
	if n == 1 {
		return "1 address"
	}
	return fmt.Sprint(n, " addresses")
}

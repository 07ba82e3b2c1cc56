package appconfig

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/system/pause"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

const (
	defaultWait    = 30 * time.Second
	namedListeners = 20 // in the error of a wait
	// waitStep is how long one request of a wait blocks. The progress is shown, and a node that fails is
	// replaced, between two of them.
	waitStep = time.Second
)

// listenerWait is the --wait of a command that changes configurations. Call begin before the change, and
// end after it; both do nothing without the flag.
type listenerWait struct {
	tool  *cli.Tool
	limit *time.Duration
	known map[api.ConfigName]int64 // the newest change before the command's own

	rollout rolloutFlags
}

func newListenerWait(t *cli.Tool) *listenerWait {
	return &listenerWait{tool: t, known: make(map[api.ConfigName]int64)}
}

func (w *listenerWait) addFlag(c *cobra.Command) {
	w.limit = cli.WaitFlagUntil(c, defaultWait, "every listener on every node has the content that it should have")
}

// begin fails if the wait cannot work, so that the change is not made in vain.
func (w *listenerWait) begin(c *cobra.Command, cl *admin.Client, keys ...naming.ServiceKey) error {
	if *w.limit == 0 {
		return nil
	}
	var probe api.ConfigWait
	for _, k := range keys {
		probe.Configs = append(probe.Configs, api.ConfigVersion{ConfigName: api.ConfigNameOf(k)})
	}
	if len(keys) > 0 {
		p, err := cl.WaitForListeners(c.Context(), probe)
		if err != nil {
			return fmt.Errorf("nothing was changed, because --wait cannot read the listeners: %w", err)
		}
		for _, item := range p.Items {
			w.known[item.ConfigName] = item.Number
		}
	}
	return nil
}

// versionOf returns the version that a change has stored; none after a dry run.
func versionOf(change api.ConfigChanged) []api.ConfigVersion {
	if change.DryRun {
		return nil
	}
	return []api.ConfigVersion{{ConfigName: change.ConfigName, Number: change.Number, MD5: &change.MD5}}
}

// end waits for the listeners of versions that are stored.
func (w *listenerWait) end(c *cobra.Command, cl *admin.Client, versions ...api.ConfigVersion) error {
	if *w.limit == 0 || len(versions) == 0 {
		return nil
	}
	if err := w.await(c, cl, versions...); err != nil {
		return fmt.Errorf("the change is stored and stays in effect, but %w", err)
	}
	return nil
}

// await returns nil when the server has found that all listeners have confirmed the versions. It asks at least once.
func (w *listenerWait) await(c *cobra.Command, cl *admin.Client, versions ...api.ConfigVersion) error {
	began := time.Now()
	deadline := cli.NewDeadline(c)
	request := api.ConfigWait{Configs: slices.Clone(versions)}
	var failures []error
	var last api.ConfigProgress // with the items that are pending
	var shown string
	var confirmed []api.ConfigDelivery
	for len(request.Configs) > 0 {
		p, err := cl.WaitForListeners(c.Context(), request)
		refusal, refused := errors.AsType[*api.Error](err)
		var text string
		switch {
		case c.Context().Err() != nil:
			return fmt.Errorf("the wait was interrupted: %w", c.Context().Err())
		case refused && !slices.Contains(passingRefusals(), refusal.Code):
			return fmt.Errorf("the listeners cannot be read: %w", err)
		case err != nil:
			text, cl = err.Error(), w.tool.Reselect(c.Context(), cl)
			pause.For(c.Context(), cli.PollInterval)
		default:
			deadline.AllowForLost(p.LostMs)
			done, ended := w.record(c, &request, &p)
			confirmed, failures, last, text = append(confirmed, done...), append(failures, ended...), p, pendingSummary(&p)
		}
		switch {
		case len(request.Configs) == 0:
		case deadline.Left() == 0:
			waited := max(*w.limit, time.Since(began).Truncate(time.Minute/2))
			unconfirmed := fmt.Errorf("%s not confirmed after %s: %s%s",
				subjectOf(request.Configs), cli.ShortDuration(waited), text, pendingLines(last.Items...))
			return errors.Join(append(failures, unconfirmed)...)
		case text != shown && request.Timeout != "":
			shown = text
			w.tool.Progress(c, "waiting: %s", text)
		}
		request.Timeout = min(deadline.Left(), waitStep).String()
	}
	if len(failures) > 0 {
		return errors.Join(failures...)
	}
	printConfirmed(c.ErrOrStderr(), confirmed)
	return nil
}

// passingRefusals can end at another node, or with the token that a restarted node has written.
func passingRefusals() []api.Code {
	return []api.Code{api.CodeUnavailable, api.CodeNotFound, api.CodeUnauthenticated}
}

// record removes the configurations whose wait has ended from an answer and from the next request. It returns the
// confirmed ones, and an error for each that cannot be confirmed.
func (w *listenerWait) record(c *cobra.Command, next *api.ConfigWait, p *api.ConfigProgress) (done []api.ConfigDelivery, failures []error) {
	asked, answered := next.Configs, p.Items
	next.Continue, next.Configs, p.Items = p.Continue, nil, nil
	for n, v := range asked {
		if n >= len(answered) {
			failures = append(failures, fmt.Errorf("the answer of the node lacks %s", v.DataID))
			continue
		}
		item := answered[n]
		if v.Number > 0 && item.Number > max(v.Number, w.known[v.ConfigName]) {
			w.known[v.ConfigName] = item.Number
			cli.Printf(c.ErrOrStderr(), "note: %s was changed again during the wait, and is at version %d\n", v.DataID, item.Number)
		}
		switch item.State {
		case api.DeliveryConfirmed:
			done = append(done, item)
		case api.DeliveryReplaced:
			what := fmt.Sprint("version ", v.Number)
			if v.Number == 0 {
				what = "the removal"
			}
			const text = "a later change has replaced %s of %s before all listeners had confirmed it: see %s"
			failures = append(failures, fmt.Errorf(text, what, v.DataID, hint.Config("history --all", v.ConfigKey())))
		case api.DeliveryNotFound:
			text := fmt.Sprintf("there is no configuration %s in group %s of namespace %s", item.DataID, item.Group, item.Namespace)
			if v.Number > 0 {
				text = fmt.Sprintf("%s no longer has version %d, as after the restore of a snapshot", v.DataID, v.Number)
			}
			find := "see " + hint.FindConfig(item.ConfigKey())
			failures = append(failures, &api.Error{Code: api.CodeNotFound, Text: text, Hint: find})
		default:
			next.Configs, p.Items = append(next.Configs, v), append(p.Items, item)
		}
	}
	return done, failures
}

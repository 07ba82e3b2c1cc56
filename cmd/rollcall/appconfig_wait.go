package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/naming"
	"rollcall/server/appconfig"
)

const (
	defaultConfigWait = 30 * time.Second
	longestConfigWait = 10 * time.Minute // below api.MaxListenerLookback
	namedListeners    = 20               // in the error of a wait
)

// configWait is the --wait of a command that changes configurations. Call begin before the change, and
// end after it; both do nothing without the flag.
type configWait struct {
	tool  *tool
	limit *time.Duration
	began time.Time
	known map[api.ConfigName]int64 // the newest change before the command's own
}

func (t *tool) configWaitFlag(c *cobra.Command) *configWait {
	limit := addWaitFlag(&waitValue{command: c, def: defaultConfigWait}, "wait until every listener on every node has the content that it should have, at most this long")
	return &configWait{tool: t, limit: limit, known: make(map[api.ConfigName]int64)}
}

func configNameOf(k naming.ServiceKey) api.ConfigName {
	return api.ConfigName{Namespace: k.Namespace, Group: k.Group, DataID: k.Name}
}

// begin fails if the wait cannot work, so that the change is not made in vain.
func (w *configWait) begin(c *cobra.Command, cl *client.Admin, keys ...naming.ServiceKey) error {
	if *w.limit == 0 {
		return nil
	}
	if *w.limit > longestConfigWait {
		return usagef("--wait is %s: the limit is %s, because nodes forget the listeners that have left", shortDuration(*w.limit), shortDuration(longestConfigWait))
	}
	for _, k := range keys {
		list, err := cl.ConfigListenersPage(c.Context(), api.ConfigListenersQuery{ConfigName: configNameOf(k), Pending: true, Page: api.Page{Size: 1}})
		if e, ok := errors.AsType[*api.Error](err); err != nil && (client.LacksRoute(err) || !ok || e.Code != api.CodeNotFound) {
			return fmt.Errorf("nothing was changed, because --wait cannot read the listeners of %s: %w", k.Name, listenersError(err))
		}
		w.known[configNameOf(k)] = list.Number
	}
	w.began = time.Now()
	return nil
}

// end waits for the listeners of the changes, which are stored.
func (w *configWait) end(c *cobra.Command, cl *client.Admin, changes ...api.ConfigChanged) error {
	if *w.limit == 0 {
		return nil
	}
	deadline := time.Now().Add(*w.limit)
	var failures []error
	for _, change := range changes {
		if !change.DryRun {
			failures = append(failures, w.await(c, cl, change.ConfigName, change.Number, deadline))
		}
	}
	if err := errors.Join(failures...); err != nil {
		return fmt.Errorf("the change is stored and stays in effect, but %w", err)
	}
	return nil
}

// await returns nil when all listeners of a configuration are current. It asks at least once. own is the
// number of the version that they must get; 0: any.
func (w *configWait) await(c *cobra.Command, cl *client.Admin, name api.ConfigName, own int64, deadline time.Time) error {
	newest := max(own, w.known[name])
	var settled time.Time // by then the clients of a node that was silent have arrived somewhere
	var shown string
	for {
		q := api.ConfigListenersQuery{ConfigName: name, Pending: true, SinceMs: time.Since(w.began).Milliseconds(), Page: api.Page{Size: namedListeners}}
		list, err := cl.ConfigListenersPage(c.Context(), q)
		if err == nil && list.Number > newest {
			printf(c.ErrOrStderr(), "note: %s was changed again during the wait, and is at version %d\n", name.DataID, list.Number)
			newest, err = list.Number, checkStillServed(c.Context(), cl, name, own)
			if err != nil {
				return err
			}
		}
		refusal, refused := errors.AsType[*api.Error](err)
		text := pendingSummary(&list)
		switch {
		case c.Context().Err() != nil:
			return fmt.Errorf("the wait was interrupted: %w", c.Context().Err())
		case refused && refusal.Code != api.CodeUnavailable || client.LacksRoute(err):
			return fmt.Errorf("the listeners of %s cannot be read: %w", name.DataID, listenersError(err))
		case err != nil:
			text, settled, cl = err.Error(), time.Now().Add(api.ListenerAbsence), w.tool.reselect(c.Context(), cl)
		case len(list.Missing) > 0:
			settled = time.Now().Add(api.ListenerAbsence)
		case list.Complete && list.Number >= own && time.Now().After(settled):
			printf(c.ErrOrStderr(), "%s\n", confirmedSummary(name, list.Current))
			warnOfDeparted(c, cl, name)
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s is not confirmed after %s: %s%s", name.DataID, shortDuration(*w.limit), text, pendingLines(&list))
		}
		if text != shown {
			shown = text
			progress(c, "waiting: %s", text)
		}
		select {
		case <-c.Context().Done():
		case <-time.After(pollInterval):
		}
	}
}

// warnOfDeparted names the listeners that had left before the wait began, and that it has therefore not
// waited for. They may be frozen, or have ended for good.
func warnOfDeparted(c *cobra.Command, cl *client.Admin, name api.ConfigName) {
	q := api.ConfigListenersQuery{ConfigName: name, Pending: true, SinceMs: api.MaxListenerLookback.Milliseconds(), Page: api.Page{Size: namedListeners}}
	list, err := cl.ConfigListenersPage(c.Context(), q)
	if err != nil {
		printf(c.ErrOrStderr(), "warning: the listeners that have left %s cannot be read: %v\n", name.DataID, err)
		return
	}
	list.Items = slices.DeleteFunc(list.Items, func(l api.ConfigListener) bool {
		return l.State != api.ListenerAway && l.State != api.ListenerDisconnected
	})
	if list.Total = len(list.Items); list.Total > 0 {
		printf(c.ErrOrStderr(), "warning: %s has listeners that left without confirming in the last %s, and are not back (at most %d are named):",
			name.DataID, shortDuration(api.MaxListenerLookback), namedListeners)
		for line := range strings.SplitSeq(pendingLines(&list), "\n") {
			printf(c.ErrOrStderr(), "%s\n", line)
		}
	}
}

// checkStillServed fails if a later change has undone the version with a number, unless that is 0.
func checkStillServed(ctx context.Context, cl *client.Admin, name api.ConfigName, number int64) error {
	if number == 0 {
		return nil
	}
	history, err := cl.ConfigHistory(ctx, naming.ServiceKey{Namespace: name.Namespace, Group: name.Group, Name: name.DataID})
	if err != nil {
		return fmt.Errorf("the history of %s cannot be read: %w", name.DataID, err)
	}
	if n := slices.IndexFunc(history, func(v api.ConfigState) bool { return v.Number == number }); n >= 0 {
		own, served := history[n], "" // the checksum for the same clients
		if n = slices.IndexFunc(history, func(v api.ConfigState) bool {
			return v.Live && (v.Release == own.Release || own.MD5 != "" && v.Action == string(appconfig.Promoted) && v.Origin == number)
		}); n >= 0 {
			served = history[n].MD5
		}
		if served == own.MD5 {
			return nil
		}
	}
	return fmt.Errorf("a later change has replaced version %d of %s before all listeners had confirmed it: see rollcall appconfig history --all %[2]s", number, name.DataID)
}

func confirmedSummary(name api.ConfigName, listeners int) string {
	if listeners == 0 {
		return fmt.Sprintf("note: %s has no listeners on any node, so no client has confirmed it", name.DataID)
	}
	return fmt.Sprintf("%s is confirmed by %d of %[2]d listeners", name.DataID, listeners)
}

// pendingSummary says why a list is not complete.
func pendingSummary(list *api.ConfigListeners) string {
	var parts []string
	if list.Pending > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d listeners have not confirmed", list.Pending, list.Pending+list.Current))
	}
	if err := listenersUnknown(list.Missing, list.Uncertain); err != nil {
		parts = append(parts, err.Error())
	}
	if len(parts) == 0 {
		return "a node was unreachable a moment ago, and its clients may still be reconnecting"
	}
	return strings.Join(parts, "; ")
}

// pendingLines names the listeners of a page, each on a new line.
func pendingLines(list *api.ConfigListeners) string {
	reasons := map[api.ListenerState]string{
		api.ListenerOutdated: "it reports another content", api.ListenerNotified: "it has not listened again since its notice",
		api.ListenerDenied: "it may not read the configuration", api.ListenerAway: "it has not polled again",
		api.ListenerDisconnected: "its connection has ended",
	}
	var text strings.Builder
	for _, l := range list.Items {
		printf(&text, "\n  %s at node %s (%s), %s: %s", l.Address, l.Node, strings.TrimSpace(l.Transport+" "+l.Agent), l.State, reasons[l.State])
	}
	if more := list.Total - len(list.Items); more > 0 {
		printf(&text, "\n  and %d more: see rollcall appconfig listeners --pending", more)
	}
	return text.String()
}

package diagnose

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
)

const (
	followInterval = 2 * time.Second // between two queries while the stream is silent
	followOverlap  = 5 * time.Second // of two queries, because the clocks of nodes differ
)

// followEvents prints a list, then each new event. The stream has the events of only one node, so it serves
// as the signal to query all nodes.
func followEvents(t *cli.Tool, c *cobra.Command, cl *admin.Client, q api.EventQuery, list api.Events) error {
	if len(list.Items) == 0 {
		if err := knownToEvents(c, cl, q); err != nil { // it may be about to register
			cli.Printf(c.ErrOrStderr(), "note: %v\n", err)
		}
	}
	var signals sync.WaitGroup
	defer signals.Wait()
	ctx, cancel := context.WithCancel(c.Context())
	defer cancel()
	changedCh := make(chan struct{}, 1)
	own := *t // the stream selects its server by itself
	own.Warned = true
	signals.Go(func() { own.AnnounceChanges(ctx, []string{api.TopicEvents}, changedCh) })

	warnOfMissingEvents(c, list.Missing)
	if list.Next != "" { // the limit has left out older events
		q.Since = list.Items[len(list.Items)-1].Time
	}
	printed := make(map[string]time.Time)
	for header, failing := true, false; ; header = false {
		list.Items = slices.DeleteFunc(list.Items, func(e api.Event) bool { return !printed[e.ID].IsZero() })
		if err := printNewEvents(t, c, list.Items, header); err != nil {
			return err
		}
		for _, e := range list.Items {
			printed[e.ID] = e.Time
			if e.Time.Add(-followOverlap).After(q.Since) {
				q.Since = e.Time.Add(-followOverlap)
			}
		}
		maps.DeleteFunc(printed, func(_ string, at time.Time) bool { return at.Before(q.Since.Add(-followOverlap)) })
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changedCh:
		case <-time.After(followInterval):
		}
		var err error
		if list, err = cl.AllEvents(ctx, q, 0); err != nil {
			if refusal, ok := errors.AsType[*api.Error](err); ctx.Err() != nil || ok && refusal.Code != api.CodeUnavailable {
				return err
			}
			list.Items = nil
			if !failing {
				cli.Printf(c.ErrOrStderr(), "note: %v; trying again\n", err)
			}
			cl = t.Reselect(ctx, cl)
		}
		failing = err != nil
	}
}

// printNewEvents prints events, which are newest first, in the order of time.
func printNewEvents(t *cli.Tool, c *cobra.Command, events []api.Event, header bool) error {
	out := c.OutOrStdout()
	if t.Structured() || t.Output == "name" {
		for _, e := range slices.Backward(events) {
			if !t.Structured() {
				cli.Printf(out, "%s\n", e.ID)
			} else if err := t.PrintRecord(out, e); err != nil {
				return err
			}
		}
		return nil
	}
	var text strings.Builder
	eventTable(t).Write(&text, t.Wide(), reversed(events))
	rows := text.String()
	if !header {
		_, rows, _ = strings.Cut(rows, "\n")
	}
	table := tabwriter.NewWriter(out, 17, 4, 2, ' ', 0) // most cells fit, so later rows are aligned with earlier ones
	if _, err := io.WriteString(table, rows); err != nil {
		return err
	}
	return table.Flush()
}

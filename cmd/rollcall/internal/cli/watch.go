package cli

import (
	"context"
	"errors"
	"io"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/internal/admin"
)

const (
	// watchInterval is the time between two runs of a watched list if no change is announced.
	watchInterval = 2 * time.Second
	// watchPause is the shortest time between two runs.
	watchPause = 100 * time.Millisecond
)

// Watchable adds --watch to a list whose RunE is set: the command runs again after a change of one of the
// topics of the server's stream, or after [watchInterval], and prints its output if that differs.
func (t *Tool) Watchable(c *cobra.Command, topics ...string) {
	watch, run := c.Flags().BoolP("watch", "w", false, "print the list again after each change, until interrupted"), c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !*watch {
			return run(c, args)
		}
		ctx, cancel := context.WithCancel(c.Context())
		var listener sync.WaitGroup
		defer listener.Wait()
		defer cancel()
		changed := make(chan struct{}, 1)
		var last listRun
		for first := true; ; first = false {
			began := time.Now()
			now := captureList(c, func() error { return run(c, args) })
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if first && now.err != nil && now.out == "" {
				c.PrintErr(now.notes)
				return now.err
			}
			if first && len(topics) > 0 {
				own := *t // the stream selects its server by itself
				own.Warned = true
				listener.Go(func() { own.AnnounceChanges(ctx, topics, changed) })
			}
			last = t.showList(c, last, now)
			select { // a large list takes a fifth of the server's time at most
			case <-ctx.Done():
			case <-time.After(max(watchPause, 4*min(time.Since(began), watchInterval))):
			}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-changed:
			case <-time.After(watchInterval):
			}
		}
	}
}

// listRun is the result of one run of a list.
type listRun struct {
	out, notes string
	content    string // see [listOutput]
	err        error
}

// listOutput collects the standard output of one run of a list.
type listOutput struct {
	shown strings.Builder
	// content is the same, but has the cells of tables without alignment, and no [Elapsed] times.
	content strings.Builder
}

func (o *listOutput) Write(p []byte) (int, error) {
	o.content.Write(p)
	return o.shown.Write(p)
}

func captureList(c *cobra.Command, run func() error) listRun {
	var out listOutput
	var notes strings.Builder
	defer c.SetOut(c.OutOrStdout())
	defer c.SetErr(c.ErrOrStderr())
	c.SetOut(&out)
	c.SetErr(&notes)
	err := run()
	if err != nil && out.shown.Len() > 0 {
		Printf(&notes, "warning: %s\n", err)
	}
	return listRun{out: out.shown.String(), notes: notes.String(), content: out.content.String(), err: err}
}

// showList prints the difference to the last run, and returns the text now shown. A table on a terminal
// replaces the last one; elsewhere it is printed again only if more than its ages has changed.
func (t *Tool) showList(c *cobra.Command, last, now listRun) listRun {
	if now.err != nil && now.out == "" {
		if last.err == nil || last.notes != "" {
			Printf(c.ErrOrStderr(), "warning: the list is out of date until this ends: %s\n", now.err)
		}
		return listRun{err: now.err}
	}
	table := t.Output == "table" || t.Wide()
	redraw := table && t.OnTerminal()
	same := last.content == now.content
	if redraw {
		same = last.out == now.out
	}
	if !same {
		var separator string
		switch {
		case redraw:
			separator = "\x1b[H\x1b[2J"
		case t.Output == "yaml":
			separator = "---\n"
		case last.out != "" && !t.Structured():
			separator = "\n"
		}
		_, _ = io.WriteString(c.OutOrStdout(), separator+now.out) // execute ends the command after a failed write
	}
	if last.notes != now.notes || redraw && !same {
		c.PrintErr(now.notes)
	}
	return now
}

// AnnounceChanges signals each change of the topics until ctx ends. It returns early if the server has no
// stream for them; the list then follows [watchInterval].
func (t *Tool) AnnounceChanges(ctx context.Context, topics []string, changed chan<- struct{}) {
	topics = slices.Clone(topics)
	if n := slices.Index(topics, api.TopicService); n >= 0 {
		topics[n] = api.TopicServices
	}
	for _, err := range t.Follow(ctx, api.StreamQuery{Topics: strings.Join(topics, ",")}) {
		if err == nil {
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	}
}

// Follow is [admin.Client.StreamOf] with failover: after an interruption it goes on at any of the servers.
func (t *Tool) Follow(ctx context.Context, query api.StreamQuery) iter.Seq2[api.Update, error] {
	return func(yield func(api.Update, error) bool) {
		for interrupted := false; ; {
			cl, err := t.clientWithin(ctx)
			if err == nil {
				for update, failure := range cl.StreamOf(ctx, query) {
					if err = failure; err != nil {
						break
					}
					interrupted = false
					if !yield(update, nil) {
						return
					}
				}
			}
			refusal, refused := errors.AsType[*api.Error](err)
			switch lost := errors.Is(err, admin.ErrInterrupted); {
			case ctx.Err() != nil:
				yield(api.Update{}, ctx.Err())
				return
			case !lost && (!interrupted || errors.Is(err, admin.ErrNotRollcall) || refused && refusal.Code != api.CodeUnavailable):
				yield(api.Update{}, err)
				return
			case !interrupted && !yield(api.Update{}, err):
				return
			}
			interrupted = true
			select {
			case <-ctx.Done():
			case <-time.After(headStart):
			}
		}
	}
}

package render

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/text/printable"
)

const (
	// maxWarnings limits the warnings that one round prints.
	maxWarnings = 10
	// repeatInterval is the shortest time between two equal messages of the client.
	repeatInterval = time.Minute
)

// output prints the lines of a renderer. It ignores failed writes, so that a full disk does not end the process. It is
// also the [slog.Handler] of the client.
type output struct {
	out, err io.Writer
	warned   map[string]bool // by the last round

	mu      sync.Mutex
	logged  map[string]time.Time // by message
	offline bool                 // the client has logged a warning since it last connected
}

func newOutput(out, err io.Writer) *output {
	return &output{out: printable.Writer(out), err: printable.Writer(err), logged: make(map[string]time.Time)}
}

func (o *output) print(text string) { writeLine(o.out, text) }
func (o *output) warn(text string)  { writeLine(o.err, "warning: "+text) }
func (o *output) fail(err error)    { writeLine(o.err, "error: "+err.Error()) }

func writeLine(w io.Writer, text string) {
	_, _ = fmt.Fprintln(w, time.Now().Format(time.TimeOnly), text)
}

// warnOfNew prints those warnings of a round that the previous round did not have.
func (o *output) warnOfNew(warnings []string) {
	before, fresh := o.warned, 0
	o.warned = make(map[string]bool)
	for _, text := range warnings {
		known := before[text] || o.warned[text]
		o.warned[text] = true
		if known {
			continue
		}
		fresh++
		if fresh <= maxWarnings {
			o.warn(text)
		}
	}
	if fresh > maxWarnings {
		o.warn(fmt.Sprintf("and %d more", fresh-maxWarnings))
	}
}

func (o *output) logger() *slog.Logger { return slog.New(o) }

func (o *output) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }
func (o *output) WithAttrs([]slog.Attr) slog.Handler               { return o }
func (o *output) WithGroup(string) slog.Handler                    { return o }

// Handle prints the warnings of the client, and its first connection after one.
func (o *output) Handle(_ context.Context, r slog.Record) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if r.Level < slog.LevelWarn {
		if r.Message == clienthook.LogConnected && o.offline {
			o.offline = false
			clear(o.logged)
			writeLine(o.err, "connected")
		}
		return nil
	}
	if r.Time.Sub(o.logged[r.Message]) < repeatInterval {
		return nil
	}
	o.logged[r.Message], o.offline = r.Time, true
	parts := []string{r.Message}
	for a := range r.Attrs {
		if a.Key == "service" || a.Key == "err" {
			parts = append(parts, a.Value.String())
		}
	}
	o.warn(strings.Join(parts, ": "))
	return nil
}

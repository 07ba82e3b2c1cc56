package distro

import (
	"context"
	"log"
	"log/slog"
	"strings"
	"sync"
	"time"
)

// quiet is how long a warning of the libraries is not repeated.
const quiet = 10 * time.Second

// libraryLog returns a logger for the libraries that writes to to.
func libraryLog(to *slog.Logger) *log.Logger {
	return log.New(&bridge{log: to}, "", 0)
}

// bridge writes the messages of the libraries to slog. Most are at debug, because Members
// itself logs which nodes join and leave. Warnings indicate a fault of the network or the
// configuration.
type bridge struct {
	log *slog.Logger

	mu   sync.Mutex
	told map[string]time.Time // by the beginning of the message
}

// Write takes one message, as log.Logger writes it.
func (b *bridge) Write(line []byte) (int, error) {
	level, text := bridged(strings.TrimSpace(string(line)))
	if !b.log.Enabled(context.Background(), level) {
		return len(line), nil
	}
	if level < slog.LevelWarn || b.admit(text) {
		b.log.Log(context.Background(), level, text) //nolint:sloglint // the message is the library's
	}
	return len(line), nil
}

// bridged returns the level of a message, and the message without what stood for
// it.
func bridged(line string) (slog.Level, string) {
	tag, text := "", line
	if rest, ok := strings.CutPrefix(line, "["); ok {
		if t, after, ok := strings.Cut(rest, "]"); ok {
			tag, text = t, strings.TrimSpace(after)
		}
	}
	for _, library := range []string{"memberlist: ", "yamux: ", "members: "} {
		text = strings.TrimPrefix(text, library)
	}
	if tag != "WARN" && tag != "ERR" && tag != "ERROR" {
		return slog.LevelDebug, text
	}
	for _, start := range []string{
		// A node that does not answer: seen at each attempt until its death is known.
		"Failed fallback TCP ping", "Failed to send", "Push/Pull with", "failed to receive", "Failed to receive",
		"keepalive failed", "Failed to write", "Failed to read", "aborted stream open",
		// A node that was restarted, renamed or suspected.
		"Refuting", "Got ping for unexpected node",
		// A conflict: Members report it.
		"Conflicting address",
		// Streams that were given up.
		"frame for missing stream", "Discarding data for stream",
	} {
		if strings.HasPrefix(text, start) && !strings.Contains(text, "crypt") {
			return slog.LevelDebug, text
		}
	}
	return slog.LevelWarn, text
}

// admit records that a warning is being logged. It returns false instead if one with the same beginning was logged
// within the quiet period.
func (b *bridge) admit(text string) bool {
	start := text[:min(len(text), 40)]
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Since(b.told[start]) < quiet {
		return false
	}
	if b.told == nil || len(b.told) >= 64 {
		b.told = make(map[string]time.Time)
	}
	b.told[start] = time.Now()
	return true
}

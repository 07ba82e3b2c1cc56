package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// libraryLogger returns a logger for the Raft library that writes to log.
func libraryLogger(log *slog.Logger) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Level: hclog.Off})
	l.RegisterSink(bridge{log})
	return l
}

// bridge forwards the library's messages to slog. Messages below Warn and routine ones
// become Debug, because the store logs changes of the leader itself.
type bridge struct{ log *slog.Logger }

// Accept implements hclog.SinkAdapter.
func (b bridge) Accept(_ string, level hclog.Level, msg string, args ...any) {
	l := bridgedLevel(level, msg, args)
	if !b.log.Enabled(context.Background(), l) {
		return
	}
	for n, a := range args {
		switch a := a.(type) {
		case hclog.Format:
			if text, ok := a[0].(string); ok {
				args[n] = fmt.Sprintf(text, a[1:]...)
			}
		case string:
			if n%2 == 0 && a == "error" {
				args[n] = "err"
			}
		}
	}
	b.log.Log(context.Background(), l, msg, args...) //nolint:sloglint // the message is the library's
}

// routine returns whether a message belongs to a normal election or snapshot, or is
// repeated while a node does not answer or the disk fails. The transport and the log store
// report those faults once.
func routine(msg string) bool {
	for _, start := range []string{
		"failed to heartbeat", "failed to appendEntries", "failed to pipeline", "failed to start pipeline",
		"failed to make request", "failed to decode incoming", "failed to contact", "failed to get previous log",
		"appendEntries rejected", "rejecting vote request", "rejecting pre-vote request", "previous log term mis-match",
		"failed to append to logs", "heartbeat timeout reached", "Election timeout reached", "no known peers", "not part of stable configuration",
		"found temporary snapshot", "failed to get log", "failed to send snapshot to", "failed to flush response", "peer has newer term",
	} {
		if strings.HasPrefix(msg, start) {
			return true
		}
	}
	return false
}

// harmless returns whether an argument of a message is the error of work that has ended with the leadership
// or with the node, or of a snapshot that is not needed.
func harmless(arg any) bool {
	err, _ := arg.(error)
	known := []error{context.Canceled, raft.ErrNotLeader, raft.ErrLeadershipLost, raft.ErrRaftShutdown, raft.ErrNothingNewToSnapshot}
	return slices.ContainsFunc(known, func(target error) bool { return errors.Is(err, target) })
}

func bridgedLevel(level hclog.Level, msg string, args []any) slog.Level {
	switch {
	case level < hclog.Warn || routine(msg) || slices.ContainsFunc(args, harmless):
		return slog.LevelDebug
	case level == hclog.Warn:
		return slog.LevelWarn
	default:
		return slog.LevelError
	}
}

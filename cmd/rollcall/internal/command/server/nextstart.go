package server

import (
	"context"
	"os"
	"reflect"
	"time"

	"rollcall/internal/problem"
	"rollcall/server"
)

// settingsInterval is the time between two reads of the settings file.
const settingsInterval = 2 * time.Second

// watchSettings reports a settings file that would fail the next start, until the context ends. It applies nothing.
func watchSettings(ctx context.Context, log *problem.Reporter, path string, used server.Config, load func() (server.Config, error)) {
	if file, err := os.Stat(path); err != nil || !file.Mode().IsRegular() { // a pipe can be read only once
		return
	}
	upgraded := watchBinary()
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(settingsInterval):
		}
		next, err := load()
		if err == nil && !reflect.DeepEqual(next, used) { // the node itself watches the files that it uses
			err = next.Preflight()
		}
		if upgraded() { // the next release may have other settings
			err = nil
		}
		problem.SettingsUnread.Set(log, problem.Named(path), err)
	}
}

// watchBinary returns a function that reports whether the program's file has been replaced since.
func watchBinary() (replaced func() bool) {
	path, errPath := os.Executable()
	running, errRunning := os.Stat(path)
	return func() bool {
		installed, err := os.Stat(path)
		return errPath == nil && errRunning == nil && err == nil && !os.SameFile(running, installed)
	}
}

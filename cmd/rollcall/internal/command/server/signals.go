package server

import (
	"os"
	"os/signal"
	"syscall"

	"rollcall/server"
)

// catchHangups keeps SIGHUP and a closed log pipe from ending the process, until it exits. The channel receives
// SIGHUP. Only a node calls it: other commands must end with their terminal, or with the reader of their output.
func catchHangups() <-chan os.Signal {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	signal.Ignore(syscall.SIGPIPE)
	return hangups
}

// reloadOn reloads the node for each signal, until stop is called.
func reloadOn(signals <-chan os.Signal, node *server.Node) (stop func()) {
	stopCh := make(chan struct{})
	go func() {
		for {
			select {
			case <-signals:
				node.Reload()
			case <-stopCh:
				return
			}
		}
	}()
	return func() { close(stopCh) }
}

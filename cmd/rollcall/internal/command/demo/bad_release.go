package demo

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/system/pause"
	"rollcall/naming"
)

const (
	// triggerName is the file in the demo's directory that starts the bad release.
	triggerName = "bad-release"
	// badReleaseTime is for how long that runs.
	badReleaseTime = 30 * time.Second
)

// offerBadRelease gives inventory a health check, and starts a broken instance of it whenever the visitor asks for one.
// It returns the address of that instance.
func offerBadRelease(ctx context.Context, s *supervisor, nodes cluster) (address string, err error) {
	target := api.CheckTarget{Service: inventory}
	if _, err := nodes.operator.ChangeCheck(ctx, target, api.CheckChange{Type: new(naming.CheckHTTP)}); err != nil {
		return "", fmt.Errorf("set the check of %s: %w", inventory, err)
	}
	reserved, err := new(net.ListenConfig).Listen(ctx, "tcp", cli.HostPort(loopback, 0))
	if err != nil {
		return "", err
	}
	release := child{
		Name: instanceName(inventory, replicas), Service: inventory, Servers: nodes.servers,
		Port: reserved.Addr().(*net.TCPAddr).Port, Broken: true,
	}
	s.wg.Go(func() {
		defer func() { _ = reserved.Close() }()
		for pause.For(ctx, cli.PollInterval) {
			if os.Remove(filepath.Join(s.dir, triggerName)) != nil {
				continue
			}
			_ = reserved.Close() // after the first time, it is closed already
			if err := runBadRelease(ctx, s, release); err != nil && ctx.Err() == nil {
				s.out.print("The bad release has not run: %v", err)
			}
		}
	})
	return reserved.Addr().String(), nil
}

func runBadRelease(ctx context.Context, s *supervisor, release child) error {
	p, err := s.start(ctx, release)
	if err != nil {
		return err
	}
	if err := p.awaitAddress(); err != nil {
		return err
	}
	s.out.print("%s has registered at %s, and answers 500. The demo stops it after %s.", p.Name, p.address, badReleaseTime)
	pause.For(ctx, badReleaseTime)
	err = p.cmd.Process.Signal(syscall.SIGTERM)
	<-p.exited
	return err
}

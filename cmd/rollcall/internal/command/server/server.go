package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/settings"
	"rollcall/internal/problem"
	"rollcall/server"
)

// Command returns the command server.
func Command(env *cli.Env) *cobra.Command {
	c := cli.Plain(cli.Spec{
		Name:     "server",
		Short:    "Run a node",
		Keywords: []string{"agent", "run", "start"},
		Long: `Run a node of the registry. Without flags it is a standalone node that stores its data
in ./rollcall-data and listens on port 8848 for HTTP and UDP, and on 9848 for gRPC.

On SIGTERM and SIGINT the node shuts down gracefully and moves its clients to other nodes.
It remains a member of the cluster and can return, unless --leave-on-stop is set. "rollcall
node leave" removes it permanently.

On SIGHUP the node reopens --audit-log and reads the files of TLS and webhooks again.
Other settings are read only at the start.`,
		Example: `  rollcall server
  rollcall server --node n1 --bind 127.0.0.1 --join 127.0.0.2:7847 --secret-file secret`,
		Run: func(c *cobra.Command, _ []string) error {
			hangups := catchHangups()
			cfg, warnings, err := loadSettings(env, c)
			if err != nil {
				return err
			}
			return serve(env, c, cfg, warnings, hangups)
		},
	})
	addSettings(c)
	return c
}

// serve runs a node until the context of the command ends.
func serve(env *cli.Env, c *cobra.Command, cfg server.Config, warnings []string, hangups <-chan os.Signal) error {
	logger, err := settings.NewLogger(env.Err, cfg.LogLevel, cfg.LogFormat)
	if err != nil {
		return err
	}
	log := problem.NewReporter(logger)
	ctx, stopWatching := context.WithCancel(c.Context())
	defer stopWatching()
	if err := limitMemory(ctx, memlimit.FromCgroup, log.Logger); err != nil {
		return err
	}
	reportSettings(log, cfg, warnings, settings.NacosEnvironment(env.Variables))
	limitGarbage()
	node, err := server.New(cfg, env.Version, log)
	if err != nil {
		return err
	}
	stopReloading := reloadOn(hangups, node)
	defer stopReloading()
	if err := node.Start(); err != nil {
		return errors.Join(err, node.Close())
	}
	log.Info("settings that differ from their defaults", slog.Group("settings", settings.Changed(cfg)...))
	if err := notifySystemd(c.Context()); err != nil {
		problem.Passing(log, "systemd was not told of the start", "err", err)
	}
	path := cmp.Or(c.Flag("config").Value.String(), env.Variables[settings.EnvPrefix+"CONFIG"])
	go watchSettings(ctx, log, path, cfg, func() (server.Config, error) {
		next, _, err := loadSettings(env, c)
		return next, err
	})
	stopWaiting := whenReady(node, func() {
		paceCollector(c.Context())
		announceFirstStart(env, c, node)
	})
	var failure error
	limit := cfg.ShutdownTimeout
	select {
	case <-c.Context().Done():
		node.AwaitSafeStop(context.WithoutCancel(ctx)) // the kubelet ends the wait
	case <-node.Left():
		limit += server.LeaveTimeout
	case failure = <-node.Failed():
	}
	stopWaiting()
	log.Info("stopping", "within", limit)
	closeCh := make(chan error, 1)
	go func() { closeCh <- node.Close() }()
	select {
	case err := <-closeCh:
		if err == nil {
			log.Info("stopped")
		}
		return errors.Join(failure, err)
	case <-time.After(limit):
		if failure != nil {
			return failure
		}
		return fmt.Errorf("not stopped within %v; all acknowledged data is on disk", limit)
	}
}

// reportSettings raises the conditions that last until the node starts with other settings.
func reportSettings(log *problem.Reporter, cfg server.Config, warnings []string, nacos settings.NacosEnvironment) {
	raise := func(k *problem.Kind, texts []string) {
		for _, text := range texts {
			k.Raise(log, problem.Named(text), "advice", text)
		}
	}
	raise(problem.SettingDoubtful, slices.Concat(warnings, memoryWarnings(memoryLimit())))
	raise(problem.NacosVariable, nacos.Advice(cfg))
	if text := nacos.LostCluster(cfg); text != "" {
		problem.Standalone.Raise(log, problem.Self(), "advice", text)
	}
}

// whenReady calls a function once the node is ready. The returned function ends the wait.
func whenReady(node *server.Node, then func()) (stop func()) {
	stopCh, doneCh := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(doneCh)
		for tick := time.Tick(100 * time.Millisecond); node.Ready() != nil; {
			select {
			case <-tick:
			case <-stopCh:
				return
			}
		}
		then()
	}()
	return func() { close(stopCh); <-doneCh }
}

// announceFirstStart prints a link to the console on a terminal, if the node has no users.
func announceFirstStart(env *cli.Env, c *cobra.Command, node *server.Node) {
	if !env.OnTerminal() {
		return
	}
	if link := node.FirstStartLink(); link != "" {
		env.Progress(c, "\nOpen the console with all permissions:\n\n    %s\n\n%s\n\"rollcall console\" prints a new one.\n", link, cli.LinkAdvice)
	}
}

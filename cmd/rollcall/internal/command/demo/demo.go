package demo

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
)

// Command returns the command demo.
func Command(env *cli.Env) *cobra.Command {
	return cli.Plain(cli.Spec{
		Name:  "demo",
		Short: "Run a temporary cluster with a small shop, and suggest things to try",
		Long: `Run a cluster of three nodes, and a shop whose services find and call each other through it.
The demo counts the calls and their failures. It prints a link to the console, and commands
that drain an instance, deploy a bad release, kill a node, publish a bad configuration, and
explain a lost instance.

It uses free ports of 127.0.0.1 and a temporary directory, and ignores your contexts and
ROLLCALL_* variables. Ctrl-C stops all its processes and removes the directory.`,
		Example: `  rollcall demo
  TMPDIR=/var/tmp rollcall demo`,
		Run: func(c *cobra.Command, _ []string) error {
			if description := env.Variables[childVariable]; description != "" {
				return runChild(c.Context(), env, description)
			}
			if runtime.GOOS == "windows" {
				return errors.New("the commands of the demo need a Unix shell: run the Linux binary in WSL")
			}
			// The end of the terminal, or of the reader of the output, must not skip the clean-up.
			signal.Ignore(syscall.SIGPIPE)
			ctx, stop := signal.NotifyContext(c.Context(), syscall.SIGHUP, syscall.SIGQUIT)
			defer stop()
			return run(ctx, &screen{out: c.OutOrStdout(), terminal: env.Terminals.Out && env.Variables["TERM"] != "dumb"})
		},
	})
}

// run plays the demo in a new directory until ctx ends, and then removes its processes and files.
func run(ctx context.Context, out *screen) error {
	s, err := newSupervisor(out)
	if err != nil {
		return err
	}
	playing, stop := context.WithCancel(ctx)
	err = play(playing, s, out)
	stop()
	s.wg.Wait()
	if ctx.Err() != nil { // an interrupted start is no failure
		err = nil
	}
	if err := errors.Join(err, os.RemoveAll(s.dir)); err != nil {
		return err
	}
	out.print("The demo has stopped its processes and removed %s.", s.dir)
	return nil
}

// play starts the cluster and the shop, prints the suggestions, and shows the calls until ctx ends.
func play(ctx context.Context, s *supervisor, out *screen) error {
	out.print("Starting three nodes and a shop in %s", s.dir)
	nodes, err := startCluster(ctx, s)
	if err != nil {
		return fmt.Errorf("start the cluster: %w", err)
	}
	if err := writeScript(ctx, s, nodes.servers[0]); err != nil {
		return err
	}
	shop, err := startShop(ctx, s, nodes)
	if err != nil {
		return fmt.Errorf("start the shop: %w", err)
	}
	badRelease, err := offerBadRelease(ctx, s, nodes)
	if err != nil {
		return err
	}
	// Without a user, the console would open with the offer to create one. Nobody needs the password.
	password := hex.EncodeToString([]byte(rand.Text())) // it contains no common word
	if err := nodes.operator.AddUser(ctx, "demo", password, "", []string{"reader"}, true); err != nil {
		return fmt.Errorf("create a user: %w", err)
	}
	link, err := nodes.operator.ConsoleLink(ctx)
	if err != nil {
		return fmt.Errorf("create the link to the console: %w", err)
	}
	visitor, err := newCustomer(ctx, nodes.servers)
	if err != nil {
		return err
	}
	s.wg.Go(func() { visitor.shop(ctx) })
	out.print("%s", suggestions(s.dir, link, badRelease, shop))
	out.follow(ctx, visitor.report)
	return nil
}

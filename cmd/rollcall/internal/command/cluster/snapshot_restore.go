package cluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/admin"
)

func newSnapshotRestore(t *cli.Tool) *cobra.Command {
	var options api.RestoreOptions
	var wait *time.Duration
	var secretFile string
	c := t.Command(cli.Spec{
		Name:  "restore",
		Args:  []cli.Arg{cli.PathArg("FILE")},
		Short: "Replace all persistent data by a snapshot",
		Long: `Replace all persistent data of a running cluster by a snapshot. The server can be any node,
and the snapshot may come from another cluster. Data that is not in the snapshot is
deleted; --dry-run lists the changes first. The nodes save a backup before the restore, with
which you can undo it. A snapshot of this cluster leaves users, roles, tokens and keys as
they are, and publishes its configurations as new versions. Any other snapshot replaces users,
keys and the history. Subscribers are notified of all changes.
The name - is standard input. The command returns when every live node has the data.

A snapshot that is encrypted with another secret than that of the cluster is refused before any
change. --secret-file decrypts it, and the cluster encrypts the data with its own secret.`,
		Example: `  rollcall snapshot restore monday.snap --dry-run
  rollcall snapshot restore monday.snap --yes`,
		Options: cli.Yes,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			secrets, err := secretOfBackup(c, secretFile)
			if err != nil {
				return err
			}
			options.SecretFile = secrets
			content, _, err := readSnapshot(c, args[0], nil)
			if err != nil {
				return err
			}
			if !t.Yes && !options.DryRun {
				if err := confirmRestore(t, c, cl, args[0], content, &options); err != nil {
					return err
				}
			}
			done, err := cl.RestoreSnapshotWith(c.Context(), bytes.NewReader(content), options)
			if err != nil {
				return fmt.Errorf("restore %s: %w", args[0], err)
			}
			type restored struct {
				fileBackup
				DryRun  bool             `json:"dryRun"`
				Change  api.BackupChange `json:"change"`
				Secret  string           `json:"secret,omitempty"`
				LeftOut api.Sealed       `json:"leftOut,omitzero"`

				KeepsAccess bool                   `json:"keepsAccess"`
				Previous    *api.SavedBackup       `json:"previous,omitempty"`
				Differences []api.BackupDifference `json:"differences,omitzero"`
				Drained     []string               `json:"drained,omitempty"`

				SkippedApprovals []api.SkippedApproval `json:"skippedApprovals,omitempty"`
			}
			out := restored{
				backupOf(args[0], done.Snapshot), done.DryRun, done.Change, done.Secret, done.LeftOut,
				done.KeepsAccess, done.Previous, done.Differences, done.Drained, done.SkippedApprovals,
			}
			err = t.Print(c.OutOrStdout(), out, func(w io.Writer) { restoredTable(w, t, args[0], done) })
			if err == nil && len(done.Lacking) > 0 {
				return fmt.Errorf("the snapshot is restored, but has not reached %s, where the previous users may keep their access until then: "+
					"repair or stop those nodes, and run `rollcall status --wait`", strings.Join(done.Lacking, ", "))
			}
			// A restore that replaces the users has already waited for all nodes, and may have ended the caller's access.
			if err != nil || done.DryRun || *wait == 0 || !done.KeepsAccess {
				return err
			}
			return t.Await(c, *wait, pendingRestore(cl))
		},
	})
	wait = cli.DefaultWaitFlag(c, time.Minute, "every live node has the data")
	c.Flags().BoolVar(&options.DryRun, "dry-run", false, "verify the snapshot, try the secrets, and show the changes without making them")
	cli.StringFlag(c.Flags(), input.Path, &secretFile, "secret-file", "",
		"file with the secret that the cluster had when the snapshot was saved")
	c.Flags().BoolVar(&options.WithoutSealed, "without-sealed", false, "if the secret is lost: restore what is readable, and name the rest")
	return c
}

// confirmRestore shows a dry run, and asks whether to continue. It binds the options to that plan.
func confirmRestore(
	t *cli.Tool, c *cobra.Command, cl *admin.Client, path string, file []byte, o *api.RestoreOptions,
) error {
	consequence := "This replaces all persistent data of the cluster of " + t.Server + " by " + path
	switch {
	case path == "-":
		return cli.Usagef("%s. Standard input has the snapshot, so it cannot take a confirmation: add --yes", consequence)
	case !t.OnTerminal() || !t.Terminals.In:
		return t.ConfirmFirst(c, consequence)
	}
	dryRun := *o
	dryRun.DryRun = true
	preview, err := cl.RestoreSnapshotWith(c.Context(), bytes.NewReader(file), dryRun)
	if err != nil {
		return fmt.Errorf("restore %s: %w", path, err)
	}
	o.Plan = preview.Plan
	table := tabwriter.NewWriter(c.ErrOrStderr(), 0, 4, 2, ' ', 0)
	restoredTable(table, t, path, preview)
	if err := table.Flush(); err != nil {
		return err
	}
	return t.ConfirmFirst(c, consequence)
}

func restoredTable(w io.Writer, t *cli.Tool, path string, done api.Restored) {
	line := func(name, format string, args ...any) {
		cli.Printf(w, name+"\t"+format+"\n", args...)
	}
	backupTable(w, path, done.Snapshot, true)
	line("target", "the cluster of %s", t.Server)
	if done.KeepsAccess {
		line("access", "users, roles, tokens and keys stay as they are")
	} else {
		line("access", "users, roles, tokens and keys come from the snapshot")
	}
	differencesTable(w, done, t.Wide())
	for _, name := range done.Drained {
		line("drained", "persistent instance %s, as in the snapshot: undrain it if it should get traffic", name)
	}
	changed, left, sealed := "changed", "left out", "now encrypted with"
	if done.DryRun {
		changed, left, sealed = "would change", "would leave out", "would encrypt with"
	}
	for _, name := range done.LeftOut.Configurations {
		line(left, "configuration %s", name)
	}
	for _, name := range done.LeftOut.Checks {
		line(left, "credentials of the health check %s", name)
	}
	for _, a := range done.SkippedApprovals {
		line(left, "approval in %s by the role %s, which no longer exists: the present setting stays",
			a.Namespace, a.Approvers)
	}
	if done.LeftOut.Authority {
		line(left, "the CA: clients with TLS need the new one from `rollcall ca`")
	}
	if done.LeftOut.TokenKeys > 0 {
		line(left, "the keys that sign tokens: users log in again with their passwords")
	}
	if done.Secret != "" && !slices.Equal(done.Snapshot.Secrets, []string{done.Secret}) {
		line(sealed, "%s, the secret of this cluster", done.Secret)
	}
	c := done.Change
	line(changed, "%d added, %d removed, %d altered, %d unchanged", c.Added, c.Removed, c.Altered, c.Unchanged)
	if p := done.Previous; p != nil {
		line("to undo", "restore %s on node %s", p.File, p.Node)
	}
}

// pendingRestore is for [cli.Env.Await]: it ends when every live node has applied the log as it was after the restore.
func pendingRestore(cl *admin.Client) func(context.Context) (string, error) {
	var index uint64
	renewed := time.Now().Add(3 * compareInterval) // until then, the states of other nodes may be from before
	return func(ctx context.Context) (string, error) {
		nodes, err := cl.Nodes(ctx)
		if err != nil {
			return "", fmt.Errorf("the snapshot is restored and on its way to all nodes, but their state cannot be read: %w",
				err)
		}
		early := len(nodes) > 1 && time.Now().Before(renewed)
		if index == 0 || early {
			for _, n := range nodes {
				index = max(index, n.AppliedIndex)
			}
		}
		if early {
			return "the nodes report their state", nil
		}
		for _, n := range nodes {
			if n.Alive && n.AppliedIndex < index {
				return n.Name + " does not have the restored data yet", nil
			}
		}
		return "", nil
	}
}

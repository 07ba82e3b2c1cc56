package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server"
)

func Snapshot(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use:   "snapshot",
		Short: "Save, inspect and restore all persistent data",
		Long: `Save, inspect and restore all persistent data of the cluster: persistent instances,
settings of services, overrides, switches, users, roles and configurations. A snapshot is
one file with a checksum. It does not contain ephemeral instances, which their clients
register again.

Configurations and keys in a snapshot are sealed with the secret of the cluster, which the
snapshot does not contain: keep a copy of the secret file too.`,
	}
	t.Flags(c)
	t.ReadFlags(c)
	c.AddCommand(newSnapshotSave(t), cli.Offline(newSnapshotExport(t), "data-dir"), cli.Offline(newSnapshotInspect(t)), newSnapshotRestore(t))
	return c
}

func newSnapshotSave(t *cli.Tool) *cobra.Command {
	var force, stale bool
	c := &cobra.Command{
		Use:   "save FILE",
		Short: "Save all persistent data to a file",
		Long: `Save all persistent data to a file. The server can be any node: the file contains every
write that was acknowledged before. The file is created only after it is complete,
verified and synced to disk. The name - is standard output.`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if stale {
				if err := t.PinFirst(); err != nil {
					return err
				}
			}
			cl, err := t.Client()
			if err != nil {
				return err
			}
			b, err := saveSnapshot(c, args[0], force, func(w io.Writer) error { return cl.SaveSnapshot(c.Context(), w, stale) })
			if err != nil {
				return err
			}
			return t.Print(c.OutOrStdout(), backupOf(args[0], b), func(w io.Writer) { backupTable(w, args[0], b) })
		},
	}
	c.Flags().BoolVar(&force, "force", false, "replace the file if it exists")
	c.Flags().BoolVar(&stale, "stale", false, "save the data of this node, without a leader; the newest writes may be missing")
	return c
}

// saveSnapshot is saveFile, or with the path - writes the verified backup to standard output. The
// command's further output then goes to standard error.
func saveSnapshot(c *cobra.Command, path string, force bool, fetch func(io.Writer) error) (api.Backup, error) {
	if path != "-" {
		return saveFile(path, force, fetch)
	}
	var content bytes.Buffer
	if err := fetch(&content); err != nil {
		return api.Backup{}, err
	}
	b, err := server.InspectBackup(bytes.NewReader(content.Bytes()))
	if err == nil {
		_, err = content.WriteTo(c.OutOrStdout())
	}
	c.SetOut(c.ErrOrStderr())
	return b, err
}

// saveFile calls fetch to write a file, verifies it, and renames it to path. On an error path
// remains unchanged.
func saveFile(path string, force bool, fetch func(io.Writer) error) (b api.Backup, err error) {
	if file, err := os.Stat(path); err == nil && !file.Mode().IsRegular() {
		return b, fmt.Errorf("%s is no regular file: name a file, or - for standard output", path)
	} else if err == nil && !force {
		return b, fmt.Errorf("%s exists: choose another name, or replace it with --force", path)
	}
	file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return b, cli.NotCreated(path, err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, ignoreClosed(file.Close()), os.Remove(file.Name()))
		}
	}()
	read, write := io.Pipe()
	type inspected struct {
		backup api.Backup
		err    error
	}
	inspectedCh := make(chan inspected, 1)
	go func() {
		b, err := server.InspectBackup(read)
		_, _ = io.Copy(io.Discard, read) // the rest after an error
		inspectedCh <- inspected{b, err}
	}()
	err = fetch(io.MultiWriter(file, write))
	_ = write.CloseWithError(err)
	seen := <-inspectedCh
	if err == nil {
		err = seen.err
	}
	if err == nil {
		err = file.Sync()
	}
	if err == nil {
		err = file.Close()
	}
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		return b, fmt.Errorf("%s was not written: %w", path, err)
	}
	return seen.backup, cli.SyncFolder(filepath.Dir(path))
}

func ignoreClosed(err error) error {
	if errors.Is(err, os.ErrClosed) {
		return nil
	}
	return err
}

func newSnapshotInspect(t *cli.Tool) *cobra.Command {
	var secretFile string
	c := &cobra.Command{
		Use:   "inspect FILE",
		Short: "Verify a snapshot and show its content, without a server",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if err := t.CheckOutput(); err != nil {
				return err
			}
			secrets, err := secretOfBackup(c, secretFile)
			if err != nil {
				return err
			}
			_, b, err := readSnapshot(c, args[0], secrets)
			if err != nil {
				return err
			}
			return t.Print(c.OutOrStdout(), backupOf(args[0], b), func(w io.Writer) {
				backupTable(w, args[0], b)
				if secrets != nil {
					cli.Printf(w, "verified\t%s opens the whole snapshot\n", secretFile)
				}
			})
		},
	}
	c.Flags().StringVar(&secretFile, "secret-file", "", "fail unless the secrets in this file open the whole snapshot")
	return c
}

// secretOfBackup returns the content of the file of --secret-file; nil without the flag.
func secretOfBackup(c *cobra.Command, path string) ([]byte, error) {
	if !c.Flags().Changed("secret-file") {
		return nil, nil
	}
	content, _, err := readSecretFile(path)
	return content, err
}

// readSnapshot reads and describes a backup, and tries the content of a secret file unless that is
// nil. It reads the file once, so that may be a pipe; - is standard input.
func readSnapshot(c *cobra.Command, path string, secrets []byte) (content []byte, b api.Backup, err error) {
	if path == "-" {
		content, err = io.ReadAll(c.InOrStdin())
	} else {
		content, err = os.ReadFile(path)
	}
	if err != nil {
		return nil, b, err
	}
	if secrets == nil {
		b, err = server.InspectBackup(bytes.NewReader(content))
	} else {
		b, err = server.VerifyBackup(bytes.NewReader(content), secrets)
	}
	if err != nil {
		return nil, b, fmt.Errorf("%s: %w", path, err)
	}
	return content, b, nil
}

func newSnapshotRestore(t *cli.Tool) *cobra.Command {
	var options api.RestoreOptions
	var wait *time.Duration
	var secretFile string
	c := &cobra.Command{
		Use:   "restore FILE",
		Short: "Replace all persistent data by a snapshot",
		Long: `Replace all persistent data of a running cluster by a snapshot. The server can be any node,
and the snapshot may come from another cluster. Data that is not in the snapshot is
deleted; --dry-run shows the changes first. Subscribers are notified of all changes.
The name - is standard input. --wait returns when every live node has the data.

A snapshot that is sealed with another secret than that of the cluster is refused before any
change. --secret-file opens it, and the cluster seals the data with its own secret.`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			if options.SecretFile, err = secretOfBackup(c, secretFile); err != nil {
				return err
			}
			content, _, err := readSnapshot(c, args[0], nil)
			if err != nil {
				return err
			}
			if !options.DryRun && args[0] != "-" { // standard input is taken
				if err := t.ConfirmOnTerminal(c, "This replaces all persistent data of the cluster of "+t.Server+" by "+args[0]); err != nil {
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
			}
			out := restored{backupOf(args[0], done.Snapshot), done.DryRun, done.Change, done.Secret, done.LeftOut}
			if err := t.Print(c.OutOrStdout(), out, func(w io.Writer) { restoredTable(w, args[0], done) }); err != nil || done.DryRun || *wait == 0 {
				return err
			}
			return t.Await(c, *wait, pendingRestore(cl))
		},
	}
	wait = cli.TerminalWaitFlag(c, time.Minute)
	t.YesFlag(c)
	c.Flags().BoolVar(&options.DryRun, "dry-run", false, "verify the snapshot, try the secrets, and show the changes without making them")
	c.Flags().StringVar(&secretFile, "secret-file", "", "file with the secret that the cluster had when the snapshot was saved")
	c.Flags().BoolVar(&options.WithoutSealed, "without-sealed", false, "if the secret is lost: restore what is readable, and name the rest")
	return c
}

func restoredTable(w io.Writer, path string, done api.Restored) {
	line := func(name, format string, args ...any) {
		cli.Printf(w, name+"\t"+format+"\n", args...)
	}
	backupTable(w, path, done.Snapshot)
	changed, left, sealed := "changed", "left out", "now sealed with"
	if done.DryRun {
		changed, left, sealed = "would change", "would leave out", "would seal with"
	}
	for _, name := range done.LeftOut.Configurations {
		line(left, "configuration %s", name)
	}
	if done.LeftOut.Authority {
		line(left, "the certificate authority: clients with TLS need the new one from `rollcall ca`")
	}
	if done.LeftOut.TokenKeys > 0 {
		line(left, "the keys of logins: users log in again with their passwords")
	}
	if done.Secret != "" && !slices.Equal(done.Snapshot.Secrets, []string{done.Secret}) {
		line(sealed, "%s, the secret of this cluster", done.Secret)
	}
	c := done.Change
	line(changed, "%d added, %d removed, %d altered, %d unchanged", c.Added, c.Removed, c.Altered, c.Unchanged)
}

// fileBackup is a backup with its file name.
type fileBackup struct {
	File string `json:"file"`
	api.Backup
}

func backupOf(path string, b api.Backup) fileBackup { return fileBackup{path, b} }

func backupTable(w io.Writer, path string, b api.Backup) {
	line := func(name, format string, args ...any) {
		cli.Printf(w, name+"\t"+format+"\n", args...)
	}
	line("file", "%s, %d bytes, format %d, checksum verified", path, b.Bytes, b.Format)
	written := "unknown"
	if !b.Time.IsZero() {
		written = b.Time.Local().Format(time.RFC3339)
	}
	line("last write", "%s, log index %d", written, b.Index)
	line("cluster", "%s", b.Cluster)
	line("content", "%d services, %d instances, %d settings, %d settings of clusters, %d overrides, %d switches, %d recorded namespaces",
		b.Services, b.Instances, b.Settings, b.Clusters, b.Overrides, b.Switches, b.Recorded)
	line("", "%d configurations, %d users, %d applications, %d tokens, %d roles, %d keys, %d health verdicts, %d other records",
		b.Configurations, b.Users, b.Applications, b.Tokens, b.Roles, b.Keys, b.Verdicts, b.Other)
	if b.ConfigVersions > 0 {
		line("", "%d versions of configurations", b.ConfigVersions)
	}
	var namespaces []string
	for _, name := range slices.Sorted(maps.Keys(b.Namespaces)) {
		namespaces = append(namespaces, fmt.Sprintf("%s (%d)", name, b.Namespaces[name]))
	}
	line("namespaces", "%s", strings.Join(namespaces, ", "))
	if len(b.Secrets) == 0 {
		line("needs secret", "none")
	}
	for _, fingerprint := range b.Secrets {
		if fingerprint == api.UnknownSecret {
			line("needs secret", "yes, but an earlier version recorded no fingerprint: try a file with `rollcall snapshot inspect --secret-file`")
		} else {
			line("needs secret", "%s: keep the secret file with this fingerprint, see `rollcall secret fingerprint`", fingerprint)
		}
	}
}

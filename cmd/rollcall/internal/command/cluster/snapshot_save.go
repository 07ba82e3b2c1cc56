package cluster

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/system/durable"
	"rollcall/server"
)

func newSnapshotSave(t *cli.Tool) *cobra.Command {
	var force, stale bool
	c := t.Command(cli.Spec{
		Name:     "save",
		Args:     []cli.Arg{cli.PathArg("FILE")},
		Short:    "Save all persistent data to a file",
		Keywords: []string{"backup"},
		Long: `Save all persistent data to a file. The server can be any node: the file contains every
write that was acknowledged before. The file is created only after it is complete,
verified and synced to disk. The name - is standard output.`,
		Example: `  rollcall snapshot save monday.snap
  rollcall snapshot save - | gzip > monday.snap.gz`,
		Check: func(*cobra.Command, []string) error {
			if stale { // another node has other data
				t.Servers = []string{t.Server}
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			fetch := func(w io.Writer) error { return cl.SaveSnapshot(c.Context(), w, stale) }
			nodes, _ := cl.Nodes(c.Context()) // fetch reports a node that does not answer
			if slices.ContainsFunc(nodes, func(n api.NodeState) bool { return n.Self && n.DataLost }) {
				cli.Printf(c.ErrOrStderr(), "warning: this node has lost its data, so the snapshot lacks the previous users, "+
					"configurations and persistent instances; see docs/operate/failures.md#lost-data\n")
				fetch = sparingBackup(args[0], fetch)
			}
			b, err := saveSnapshot(c, args[0], force, fetch)
			if err != nil {
				return err
			}
			table := func(w io.Writer) { backupTable(w, args[0], b, false) }
			return t.Print(c.OutOrStdout(), backupOf(args[0], b), table)
		},
	})
	c.Flags().BoolVar(&force, "force", false, "replace the file if it exists")
	c.Flags().BoolVar(&stale, "stale", false, "save the data of this node, without a leader; the newest writes may be missing")
	return c
}

// sparingBackup wraps fetch so that an empty snapshot cannot replace an existing file, which may be the last backup.
func sparingBackup(path string, fetch func(io.Writer) error) func(io.Writer) error {
	if _, err := os.Stat(path); err != nil || path == "-" {
		return fetch
	}
	return func(w io.Writer) error {
		var content bytes.Buffer
		if err := fetch(io.MultiWriter(w, &content)); err != nil {
			return err
		}
		b, err := server.InspectBackup(&content)
		if err == nil && b.Configurations+b.Instances == 0 {
			return errors.New("the existing file may be a backup of the lost data: restore it, or choose another name")
		}
		return err
	}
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

// saveFile calls fetch to write a file, verifies it, and renames it to path, or to the file that path links to.
// On an error that file remains unchanged.
func saveFile(path string, force bool, fetch func(io.Writer) error) (b api.Backup, err error) {
	if file, err := os.Stat(path); err == nil && !file.Mode().IsRegular() {
		return b, fmt.Errorf("%s is no regular file: name a file, or - for standard output", path)
	} else if err == nil && !force {
		return b, fmt.Errorf("%s exists: choose another name, or replace it with --force", path)
	}
	path, err = durable.FollowLink(path)
	if err != nil {
		return b, err
	}
	file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return b, cli.NotCreated(path, err)
	}
	err = durable.Replace(path, file, func() (err error) {
		b, err = fetchAndInspect(file, fetch)
		if err != nil {
			return err
		}
		return file.Sync()
	})
	if err != nil {
		return api.Backup{}, fmt.Errorf("%s was not written: %w", path, err)
	}
	return b, durable.SyncDir(filepath.Dir(path))
}

// fetchAndInspect verifies a backup while it is written to file.
func fetchAndInspect(file io.Writer, fetch func(io.Writer) error) (api.Backup, error) {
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
	err := fetch(io.MultiWriter(file, write))
	_ = write.CloseWithError(err)
	seen := <-inspectedCh
	return seen.backup, cmp.Or(err, seen.err)
}

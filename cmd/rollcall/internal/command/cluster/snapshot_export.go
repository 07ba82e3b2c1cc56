package cluster

import (
	"io"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server"
)

func newSnapshotExport(t *cli.Tool) *cobra.Command {
	var force, committedOnly bool
	c := t.Command(cli.Spec{
		Name:  "export",
		Args:  []cli.Arg{cli.PathArg("FILE")},
		Short: "Save the data directory of a stopped node to a file, without a server",
		Long: `Save the persistent data in the directory --data-dir to a file that "rollcall snapshot restore"
accepts. The node must be stopped. The directory can be of any release, and is not changed.

Use it to upgrade a cluster of release 0.1.0, or after a cluster has lost its majority.
Export each directory that you have, and restore the file with the highest term, and among
those the highest index. If you have the directories of a majority, it contains every
acknowledged write.`,
		Example: `  rollcall snapshot export rollcall.backup
  rollcall snapshot export rollcall.backup --data-dir /var/lib/rollcall`,
		Options: cli.DataDir,
		Offline: true,
		Check:   func(*cobra.Command, []string) error { return t.Check() }, // the data directory may come from a variable or a file
		Run: func(c *cobra.Command, args []string) error {
			var log server.ExportedLog
			b, err := saveSnapshot(c, args[0], force, func(w io.Writer) (err error) {
				log, err = server.ExportBackup(t.DataDir, committedOnly, w)
				return err
			})
			if err != nil {
				return err
			}
			type exported struct {
				fileBackup
				Log server.ExportedLog `json:"log"`
			}
			return t.Print(c.OutOrStdout(), exported{backupOf(args[0], b), log}, func(w io.Writer) {
				backupTable(w, args[0], b, false)
				cli.Printf(w, "log\tterm %d, index %d\n", log.Term, log.Index)
				if log.Unconfirmed == 0 {
					return
				}
				fate := "included"
				if committedOnly {
					fate = "left out"
				}
				cli.Printf(w, "unconfirmed\t%d log entries that the node did not know to be committed are %s\n", log.Unconfirmed, fate)
			})
		},
	})
	c.Flags().BoolVar(&force, "force", false, "replace the file if it exists")
	c.Flags().BoolVar(&committedOnly, "committed-only", false,
		"leave out writes that the node did not know to be committed; after a crash, acknowledged ones may be among them")
	return c
}

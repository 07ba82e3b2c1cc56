package cluster

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
)

// Snapshot returns the command snapshot.
func Snapshot(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "snapshot",
		Short: "Save, inspect and restore all persistent data",
		Long: `Save, inspect and restore all persistent data of the cluster: persistent instances,
settings of services, overrides, switches, users, roles and configurations. A snapshot is
one file with a checksum. It does not contain ephemeral instances, which their clients
register again.

Configurations and keys in a snapshot are encrypted with the secret of the cluster, which the
snapshot does not contain: keep a copy of the secret file too.`,
		Options:  cli.Output,
		Commands: []*cobra.Command{newSnapshotSave(t), newSnapshotExport(t), newSnapshotInspect(t), newSnapshotRestore(t)},
	})
}

// fileBackup is a backup with its file name.
type fileBackup struct {
	File string `json:"file"`
	api.Backup
}

func backupOf(path string, b api.Backup) fileBackup { return fileBackup{path, b} }

// backupTable describes a backup. Only one that has been decrypted tells removed configurations from live ones.
func backupTable(w io.Writer, path string, b api.Backup, decrypted bool) {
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
	line("content", "%d services, %d instances, %d settings, %d settings of clusters, %d overrides, %d switches, %d namespaces",
		b.Services, b.Instances, b.Settings, b.Clusters, b.Overrides, b.Switches, b.Recorded)
	line("", "%d configurations, %d users, %d applications, %d tokens, %d roles, %d keys, %d health check results",
		b.Configurations, b.Users, b.Applications, b.Tokens, b.Roles, b.Keys, b.Verdicts)
	if b.ConfigVersions > 0 {
		line("", "%s of configurations", cli.Counted(b.ConfigVersions, "version"))
	}
	if b.ConfigVersions > 0 && !decrypted {
		line("", "a removed configuration counts too while it has a history")
	}
	if b.Other > 0 {
		line("", "%s of rules and of work in progress, such as approvals, proposals, rollouts and logins",
			cli.Counted(b.Other, "record"))
	}
	var namespaces []string
	for _, name := range slices.Sorted(maps.Keys(b.Namespaces)) {
		namespaces = append(namespaces, fmt.Sprintf("%s (%d)", name, b.Namespaces[name]))
	}
	if len(namespaces) > 0 {
		line("namespaces", "%s", strings.Join(namespaces, ", "))
	}
	if len(b.Secrets) == 0 {
		line("needs secret", "none")
	}
	for _, fingerprint := range b.Secrets {
		if fingerprint == api.UnknownSecret {
			line("needs secret", "yes, but an older version recorded no fingerprint: "+
				"try a file with `rollcall snapshot inspect --secret-file`")
		} else {
			line("needs secret", "%s: keep the secret file with this fingerprint, see `rollcall secret fingerprint`", fingerprint)
		}
	}
}

package backup

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

// Backups lists the files of this cluster in the directory of the node.
func (b *Data) Backups() (api.BackupFiles, error) {
	d := b.directory()
	out := api.BackupFiles{Node: b.node, Directory: d.path, Items: []api.BackupFile{}}
	for _, of := range []series{daily, beforeRestore, beforeKeys} {
		files, err := d.list(time.Now(), of)
		if err != nil {
			return out, fmt.Errorf("list the backups: %w", err)
		}
		occasion := cmp.Or(strings.Trim(string(of), "-"), "daily")
		for _, file := range files {
			item := api.BackupFile{Name: file.Name(), Occasion: occasion, Time: file.ModTime().UTC(), Bytes: file.Size()}
			out.Items = append(out.Items, item)
		}
	}
	slices.SortStableFunc(out.Items, func(a, b api.BackupFile) int { return b.Time.Compare(a.Time) })
	return out, nil
}

// CopyBackup writes a file that [Data.Backups] lists. For any other name, the error is a *naming.InvalidError.
func (b *Data) CopyBackup(w io.Writer, name string) error {
	list, err := b.Backups()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(list.Items, func(file api.BackupFile) bool { return file.Name == name }) {
		text := fmt.Sprintf("name is %q: node %s has no such backup", naming.Clip(name), b.node)
		return &naming.InvalidError{Fault: naming.FaultResourceUnknown, Field: "name", Text: text}
	}
	return b.directory().read(name, func(r io.Reader) error {
		_, err := io.Copy(w, r)
		return err
	})
}

func (b *Data) directory() directory {
	cluster, _ := source{b}.IDs()
	return directory{b.dir, cluster}
}

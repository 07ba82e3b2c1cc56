package bundle

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// allNamespaces selects all of a dump.
const allNamespaces = "*"

// Narrow drops the files of a dump that are outside a namespace, which may be "*", and those outside a group that
// is not empty. It adds a warning for each, and fails if no file is left.
func (b *Bundle) Narrow(namespace, group string) error {
	switch {
	case namespace == allNamespaces && !b.Dump:
		return faultf(ErrUnreadable, "only a MySQL dump names its namespaces, and this is none. Name one namespace instead of *")
	case namespace != allNamespaces && b.Dump:
		others := make(map[string]bool)
		b.Skipped = slices.DeleteFunc(b.Skipped, func(n Name) bool { return n.Namespace != namespace })
		b.Files = slices.DeleteFunc(b.Files, func(f File) bool {
			others[f.Namespace] = true
			return f.Namespace != namespace
		})
		delete(others, namespace)
		names := printable.Text(strings.Join(slices.Sorted(maps.Keys(others)), ", "))
		if len(b.Files) == 0 {
			return faultf(ErrEmpty, "the dump has no configuration in the namespace %s, only in %s. Name one of those", namespace, names)
		}
		if len(others) > 0 {
			b.Warnings = append(b.Warnings, "the other namespaces of the dump are left out: "+names)
		}
	}
	if group == "" {
		return nil
	}
	dropped, err := b.KeepGroup(group)
	if dropped > 0 {
		b.Warnings = append(b.Warnings, fmt.Sprintf("files of other groups than %s are left out: %d", group, dropped))
	}
	return err
}

// KeepNames drops the files whose data IDs do not match a pattern, unless that is empty. It fails if no file is left.
func (b *Bundle) KeepNames(pattern string) error {
	if pattern == "" {
		return nil
	}
	filled := make(map[string]bool)
	for _, f := range b.Files {
		filled[f.Group] = true
	}
	// Prune must not take a directory for empty because its files are not selected.
	b.directories = slices.DeleteFunc(b.directories, func(group string) bool { return filled[group] })
	all := len(b.Files)
	isOther := func(f File) bool { return !naming.Matches(pattern, f.DataID) }
	b.Files = slices.DeleteFunc(b.Files, isOther)
	b.Deleted = slices.DeleteFunc(b.Deleted, isOther)
	b.Secrets = slices.DeleteFunc(b.Secrets, isOther)
	b.Skipped = slices.DeleteFunc(b.Skipped, func(n Name) bool { return !naming.Matches(pattern, n.DataID) })
	if len(b.Files)+len(b.Secrets) == 0 {
		const text = "none of its %d configurations has a data ID that matches %q. Check the pattern, which has no group"
		return faultf(ErrEmpty, text, all, pattern)
	}
	return nil
}

// ExportAround returns the export of which a directory is one group; empty if there is none. Alone, the files of a
// group do not show their namespace, their attributes or what they have seen.
func ExportAround(dir string) string {
	hasMetadata := func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, newMetadata))
		return err == nil
	}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil { // Open reports a missing one
		dir = resolved
	}
	parent := filepath.Join(dir, "..")
	if info, err := os.Stat(dir); err != nil || !info.IsDir() || hasMetadata(dir) || !hasMetadata(parent) {
		return ""
	}
	return parent
}

// CheckPrune returns an error if it is only a guess that some configurations have no file in the source.
func (b *Bundle) CheckPrune(removed []Name) error {
	if n := slices.IndexFunc(b.Unrecognized, func(u Unrecognized) bool { return !u.Missing }); n >= 0 {
		u := b.Unrecognized[n]
		return fmt.Errorf("prune could remove a configuration whose file was not recognized, such as %s: %s. Move it out of the source",
			printable.Text(u.Path), u.Reason)
	}
	if len(removed) == 0 {
		return nil
	}
	first := key{removed[0].Group, removed[0].DataID}
	if b.LoneFolder != "" {
		return fmt.Errorf("prune would remove %s on a guess: %s. Name the group of its files: --group DEFAULT_GROUP, or --group %q",
			first, b.Doubt(), b.LoneFolder)
	}
	if len(b.Guesses) > 0 {
		fix := "Apply the unpacked directory that has the groups, or a zip with .metadata.yml"
		if b.Dump {
			fix = "Apply a complete dump with one row for each configuration"
		}
		return fmt.Errorf("prune would remove %s on a guess: %s. %s", first, b.Guesses[0], fix)
	}
	ignored := make(map[key]string, len(b.Ignored))
	for _, n := range b.Ignored {
		ignored[key{n.Group, n.DataID}] = n.Path
	}
	for _, n := range removed {
		k := key{n.Group, n.DataID}
		if path, found := ignored[k]; found {
			return fmt.Errorf("prune would remove %s, whose file %s is ignored because of its name. List it in .metadata.yml, or delete it",
				k, printable.Text(path))
		}
	}
	return b.checkEmptyGroups(removed)
}

// checkEmptyGroups refuses to remove a group whose directory is there, but has no configuration.
func (b *Bundle) checkEmptyGroups(removed []Name) error {
	empty := make(map[string]bool)
	for _, group := range b.directories {
		empty[group] = true
	}
	for _, f := range b.Files {
		delete(empty, f.Group)
	}
	for _, n := range b.Skipped {
		delete(empty, n.Group)
	}
	if i := slices.IndexFunc(removed, func(n Name) bool { return empty[n.Group] }); i >= 0 {
		return fmt.Errorf("prune would remove the whole group %s, whose directory is empty, like a Git submodule "+
			"that is not checked out. Add its files, or delete the directory to remove the group", removed[i].Group)
	}
	return nil
}

package bundle

import (
	"archive/zip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"rollcall/internal/printable"
)

// Open reads a folder, or a file as a zip. The caller closes the bundle.
func Open(name string, o Options) (*Bundle, error) {
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return nil, faultf(ErrUnreadable, "it cannot be read: %v", cause(err))
	case info.IsDir():
		return ReadFolder(os.DirFS(name), o)
	case !info.Mode().IsRegular():
		return nil, faultf(ErrUnreadable, "it is neither a folder nor a regular file. Save the zip in a file first")
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, faultf(ErrUnreadable, "it cannot be read: %v", cause(err))
	}
	b, err := ReadZip(file, info.Size(), o)
	if err != nil {
		_ = file.Close() // it was only read
		return nil, err
	}
	b.closer = file
	return b, nil
}

// cause returns an error without the path that the system repeats in it.
func cause(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	return err
}

// ReadZip reads a zip of either format, also one with parent folders around the groups. The contents are
// read from r on demand. The list of entries takes memory in proportion to size, which the caller limits.
func ReadZip(r io.ReaderAt, size int64, o Options) (*Bundle, error) {
	if size == 0 {
		return nil, faultf(ErrEmpty, "the zip has no bytes. Export it again")
	}
	archive, err := zip.NewReader(r, size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // nothing is unpacked to disk
		return nil, faultf(ErrUnreadable, "it is not a zip file, or only a part of one (%v). Export or pack it again", err)
	}
	var entries []entry
	for _, f := range archive.File {
		name := strings.ReplaceAll(f.Name, `\`, "/")
		parts := slices.DeleteFunc(strings.Split(name, "/"), func(p string) bool { return p == "" || p == "." })
		if len(parts) == 0 || strings.HasSuffix(name, "/") || f.Mode().IsDir() || slices.ContainsFunc(parts, clutter) {
			continue
		}
		e := entry{path: strings.Join(parts, "/"), open: f.Open, size: int(min(f.UncompressedSize64, MaxSize))}
		switch {
		case f.Flags&1 != 0:
			return nil, faultf(ErrUnreadable, "%s is protected by a password. Pack it without one", e)
		case slices.Contains(parts, ".."):
			e.unfit = "its path leaves the zip"
		case !f.Mode().IsRegular():
			e.unfit = "it is a link or a device"
		}
		entries = append(entries, e)
	}
	root, err := zipRoot(entries)
	if err != nil {
		return nil, err
	}
	plain := root == "" && !slices.ContainsFunc(entries, func(e entry) bool { return isMetadata(e.base()) })
	b, err := read(entries, root, o)
	if err == nil && plain {
		b.LoneFolder = loneFolder(b.Files)
	}
	return b, err
}

// loneFolder returns the group of files that are all in one folder other than DEFAULT_GROUP, or "".
func loneFolder(files []File) string {
	group := files[0].Group
	if group == "DEFAULT_GROUP" || slices.ContainsFunc(files, func(f File) bool { return f.Group != group || path.Dir(f.Path) == "." }) {
		return ""
	}
	return group
}

// zipRoot returns the folder that has the groups, with a slash at its end, or "" for the top of the zip.
func zipRoot(entries []entry) (string, error) {
	entries = slices.DeleteFunc(slices.Clone(entries), func(e entry) bool { return e.unfit != "" })
	var roots []string
	for _, e := range entries {
		if folder, name := path.Split(e.path); isMetadata(name) {
			roots = append(roots, folder)
		}
	}
	if len(roots) > 0 {
		root := slices.MinFunc(roots, func(a, b string) int { return len(a) - len(b) })
		if i := slices.IndexFunc(roots, func(r string) bool { return !strings.HasPrefix(r, root) }); i >= 0 {
			return "", faultf(ErrMetadata, "the zip has several exports, in %s and %s. Pack each one by itself", printable.Text(root), printable.Text(roots[i]))
		}
		return root, nil
	}
	if len(entries) == 0 {
		return "", nil
	}
	// Without metadata, a folder is a parent if it has all files, and some of them in further folders.
	common, deepest := entries[0].path, 0
	for _, e := range entries {
		n := 0
		for n < len(common) && n < len(e.path) && common[n] == e.path[n] {
			n++
		}
		common, deepest = common[:n], max(deepest, strings.Count(e.path, "/"))
	}
	end := 0
	for ; deepest > 1; deepest-- {
		folder, _, ok := strings.Cut(common[end:], "/")
		if !ok || folder == "DEFAULT_GROUP" {
			break
		}
		end += len(folder) + 1
	}
	return common[:end], nil
}

// ReadFolder reads the folder that has the groups. It follows links.
func ReadFolder(folder fs.FS, o Options) (*Bundle, error) {
	entries, err := list(nil, folder, ".")
	if err != nil {
		return nil, err
	}
	return read(entries, "", o)
}

// list appends the entries of the top folder or of a group.
func list(entries []entry, folder fs.FS, dir string) ([]entry, error) {
	found, err := fs.ReadDir(folder, dir)
	if err != nil {
		return nil, faultf(ErrUnreadable, "the folder %s cannot be read: %v", printable.Text(dir), cause(err))
	}
	for _, f := range found {
		if clutter(f.Name()) {
			continue
		}
		name := path.Join(dir, f.Name())
		e := entry{path: name, open: func() (io.ReadCloser, error) { return folder.Open(name) }}
		info, err := fs.Stat(folder, name)
		switch {
		case err != nil:
			return nil, e.unreadable(err)
		case info.IsDir() && dir == ".":
			if entries, err = list(entries, folder, name); err != nil {
				return nil, err
			}
			continue
		case info.IsDir():
			e.unfit = "it is a folder within a group"
		case !info.Mode().IsRegular():
			e.unfit = "it is no regular file"
		default:
			e.size = int(min(info.Size(), MaxSize))
		}
		entries = append(entries, e)
	}
	return entries, nil
}

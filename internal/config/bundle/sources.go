package bundle

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"rollcall/internal/text/printable"
)

// Open reads a folder, or a file as [Read] does. The caller closes the bundle.
func Open(name string, o Options) (*Bundle, error) {
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return nil, faultf(ErrUnreadable, "it cannot be read: %v", cause(err))
	case info.IsDir():
		return ReadFolder(os.DirFS(name), o)
	case !info.Mode().IsRegular():
		return nil, faultf(ErrUnreadable, "it is neither a directory nor a regular file. Save it in a file first")
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, faultf(ErrUnreadable, "it cannot be read: %v", cause(err))
	}
	b, err := Read(file, info.Size(), o)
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

// Read reads a zip or a MySQL dump, whichever the content is.
func Read(r io.ReaderAt, size int64, o Options) (*Bundle, error) {
	if _, err := zip.NewReader(r, size); size == 0 || !errors.Is(err, zip.ErrFormat) {
		return ReadZip(r, size, o)
	}
	if size > maxDumpSize {
		const advice = "Pack it again, or dump only the table config_info"
		return nil, faultf(ErrLimit, "it is not a zip file, and a MySQL dump may have at most %d bytes. %s", maxDumpSize, advice)
	}
	raw := make([]byte, size)
	if _, err := io.ReadFull(io.NewSectionReader(r, 0, size), raw); err != nil {
		return nil, faultf(ErrUnreadable, "it cannot be read: %v", cause(err))
	}
	switch {
	case bytes.HasPrefix(raw, []byte("PK")):
		return ReadZip(r, size, o)
	case bytes.HasPrefix(raw, []byte("\x1f\x8b")):
		return nil, faultf(ErrUnreadable, "it is not a zip file, but a gzip file. Unpack it first")
	}
	return readDump(raw, o)
}

// ReadZip reads a zip of either format, also one with parent directories around the groups. Large contents are
// read from r on demand. The list of entries takes memory in proportion to size, which the caller limits.
func ReadZip(r io.ReaderAt, size int64, o Options) (*Bundle, error) {
	if size == 0 {
		return nil, faultf(ErrEmpty, "it has no bytes. Export it again")
	}
	archive, err := zip.NewReader(r, size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // nothing is unpacked to disk
		return nil, faultf(ErrUnreadable, "it is not a zip file, or only a part of one (%v). Export or pack it again", err)
	}
	var entries []entry
	var paths []string // also of directories
	unclaimed := uint64(size)
	for _, f := range archive.File {
		if f.CompressedSize64 > unclaimed { // files that share their bytes unpack to any multiple of the zip
			return nil, faultf(ErrUnreadable, "its files overlap, or it is only a part of a zip. Pack it again")
		}
		unclaimed -= f.CompressedSize64
		name := strings.ReplaceAll(f.Name, `\`, "/")
		parts := slices.DeleteFunc(strings.Split(name, "/"), func(p string) bool { return p == "" || p == "." })
		if len(parts) == 0 || strings.HasSuffix(name, "/") || f.Mode().IsDir() {
			paths = append(paths, strings.Join(parts, "/")+"/")
			continue
		}
		e := entry{path: strings.Join(parts, "/"), open: f.Open, size: int(min(f.UncompressedSize64, MaxSize))}
		switch {
		case f.Flags&1 != 0:
			e.err = faultf(ErrUnreadable, "%s is protected by a password. Pack it without one", e)
		case slices.Contains(parts, ".."):
			e.unfit = "its path leaves the zip"
		case !f.Mode().IsRegular():
			e.unfit = "it is a link or a device"
		}
		entries, paths = append(entries, e), append(paths, e.path)
	}
	root, err := zipRoot(entries, o)
	if err != nil {
		return nil, err
	}
	plain := !slices.ContainsFunc(entries, func(e entry) bool { return isMetadata(e.base()) && !hasClutter(e.path) })
	b, err := read(entries, root, len(entries), int(min(keptPerZipByte*size, maxKept)), o)
	if err != nil {
		return nil, err
	}
	for _, p := range paths {
		if group, _, ok := strings.Cut(strings.TrimPrefix(p, root), "/"); ok {
			b.directories = append(b.directories, plainName(group))
		}
	}
	if plain {
		b.noteLayout(root, o)
	}
	return b, nil
}

// noteLayout records how the folders of a zip without metadata were read.
func (b *Bundle) noteLayout(root string, o Options) {
	folders := map[string]bool{} // "" for files in no group
	for _, f := range b.Files {
		folders[path.Dir("/" + strings.TrimPrefix(f.Path, root))[1:]] = true
	}
	for _, f := range b.Skipped {
		folders[path.Dir("/" + strings.TrimPrefix(f.Path, root))[1:]] = true
	}
	known := false
	for folder := range folders {
		known = known || folder != "" && o.knownGroup(folder)
	}
	parent := fmt.Sprintf("the directory %q of the zip is read as the parent of the groups, not as a group", strings.TrimSuffix(root, "/"))
	switch {
	case root == "" && len(folders) == 1 && !folders[""] && !known:
		b.LoneFolder = b.Files[0].Group
	case root == "":
	case known && !folders[""]:
		b.Warnings = append(b.Warnings, parent)
	default:
		b.Guesses = append(b.Guesses, parent)
	}
}

// zipRoot returns the folder that has the groups, with a slash at its end, or "" for the top of the zip.
func zipRoot(entries []entry, o Options) (string, error) {
	entries = slices.DeleteFunc(slices.Clone(entries), func(e entry) bool { return e.unfit != "" || hasClutter(e.path) })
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
	if slices.ContainsFunc(entries, func(e entry) bool { return !o.ignores(e.path) }) { // else the parent itself is hidden
		entries = slices.DeleteFunc(entries, func(e entry) bool { return o.ignores(e.path) })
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
		if !ok || o.knownGroup(folder) {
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
	b, err := read(entries, "", MaxFiles, maxKept, o)
	if err != nil {
		return nil, err
	}
	top, _ := fs.ReadDir(folder, ".") // list has read it
	for _, f := range top {
		if info, err := fs.Stat(folder, f.Name()); err == nil && info.IsDir() {
			b.directories = append(b.directories, plainName(f.Name()))
		}
	}
	return b, nil
}

// list appends the entries of the top folder or of a group.
func list(entries []entry, folder fs.FS, dir string) ([]entry, error) {
	found, err := fs.ReadDir(folder, dir)
	if err != nil {
		return entries, faultf(ErrUnreadable, "the directory %s cannot be read: %v", printable.Text(dir), cause(err))
	}
	for _, f := range found {
		name := path.Join(dir, f.Name())
		e := entry{path: name, open: func() (io.ReadCloser, error) { return folder.Open(name) }}
		info, err := fs.Stat(folder, name)
		switch {
		case err != nil:
			e.err = e.unreadable(err)
		case info.IsDir() && dir == ".":
			entries, e.err = list(entries, folder, name)
			if e.err == nil {
				continue
			}
			e.path, e.unfit = name+"/", "it cannot be listed"
		case info.IsDir() && toolFolder(f.Name()):
			continue
		case info.IsDir():
			e.unfit = "it is a directory within a group"
		case !info.Mode().IsRegular():
			e.unfit = "it is no regular file"
		default:
			e.size = int(min(info.Size(), MaxSize))
		}
		entries = append(entries, e)
	}
	return entries, nil
}

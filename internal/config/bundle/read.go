package bundle

import (
	"bytes"
	"crypto/md5" //nolint:gosec // the protocol's checksum
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"rollcall/internal/config/attribute"
	"rollcall/internal/text/printable"
	"rollcall/internal/text/textfile"
)

// entry is a file of a zip or folder.
type entry struct {
	path  string
	open  func() (io.ReadCloser, error)
	size  int    // as declared; another real size is an error
	unfit string // the reason why it cannot be a configuration
	err   error  // of listing it, which matters only if it is not ignored
}

func (e entry) String() string { return printable.Text(e.path) }

func (e entry) base() string { return path.Base(e.path) }

func (e entry) unreadable(err error) error {
	return faultf(ErrUnreadable, "%s cannot be read: %v", e, cause(err))
}

func (e entry) changed() error {
	return faultf(ErrUnreadable, "%s has changed while it was read. Try again", e)
}

func (e entry) read(limit int) ([]byte, error) {
	if e.size > limit {
		return nil, tooLarge(e.String(), limit)
	}
	return e.head(limit, new(bytes.Buffer))
}

func tooLarge(name string, limit int) error {
	return faultf(ErrLimit, "%s has more than %d bytes, which is the limit. Divide it", name, limit)
}

// head returns the file, or its first limit+1 bytes, in the memory of raw.
func (e entry) head(limit int, raw *bytes.Buffer) ([]byte, error) {
	if e.err != nil {
		return nil, e.err
	}
	r, err := e.open()
	if err != nil {
		return nil, e.unreadable(err)
	}
	defer r.Close()
	size := min(e.size, limit)
	raw.Reset()
	raw.Grow(size + 1 + bytes.MinRead)
	if _, err := raw.ReadFrom(io.LimitReader(r, int64(size)+1)); err != nil {
		return nil, e.unreadable(err)
	}
	if raw.Len() != min(e.size, limit+1) {
		return nil, e.changed()
	}
	return raw.Bytes(), nil
}

// key returns the configuration that an entry holds, or the reason why it holds none.
func (e entry) key(root, looseGroup string, m *metadata) (k key, reason string) {
	name, inside := strings.CutPrefix(e.path, root)
	group, dataID, grouped := strings.Cut(name, "/")
	switch {
	case e.unfit != "":
		return key{}, e.unfit
	case !inside:
		return key{}, "it is outside the directory that has the metadata"
	case isMetadata(e.base()):
		return key{}, "it is metadata, but not that of this set"
	case strings.Contains(dataID, "/"):
		return key{}, "it is in a directory within a group"
	case grouped:
		return key{m.nameOf(group), m.nameOf(dataID)}, ""
	case looseGroup == "":
		return key{}, "it is not in the directory of a group"
	}
	return key{looseGroup, m.nameOf(name)}, ""
}

// Small contents stay in memory after the check of a source, because opening a file takes longer than using it. The
// others are read again. Sizes are in bytes.
const (
	largestKept    = 64 << 10
	maxKept        = 32 << 20 // of all contents
	keptPerZipByte = 4        // so that a small upload cannot take much memory
)

// read checks the entries of a source whose groups are in the directory root. The metadata may describe a number of files,
// and contents of up to keep bytes stay in memory.
func read(entries []entry, root string, files, keep int, o Options) (*Bundle, error) {
	m, entries, err := takeMetadata(entries, root, files)
	if err != nil {
		return nil, err
	}
	b := &Bundle{Format: FormatOld, Warnings: m.warnings}
	if m.items != nil {
		b.Format = FormatNew
	}
	entries = b.dropIgnored(entries, root, m, o)
	if n := max(len(entries), len(m.order)); n > MaxFiles {
		return nil, faultf(ErrLimit, "it has %d entries: the limit is %d. Divide it into several sets", n, MaxFiles)
	}
	order, found, err := b.match(entries, root, m, o)
	if err != nil {
		return nil, err
	}
	if err := b.check(order, found, m, keep, o); err != nil {
		return nil, err
	}
	b.setOrigin(m.origin())
	return b, nil
}

// dropIgnored returns the entries without those of other tools, which it notes. It keeps one that is the only
// file for an item of the metadata.
func (b *Bundle) dropIgnored(entries []entry, root string, m *metadata, o Options) (kept []entry) {
	ignored := func(e entry) bool { return o.ignores(strings.TrimPrefix(e.path, root)) }
	taken := make(map[key]bool, len(entries))
	for _, e := range entries {
		if k, reason := e.key(root, o.DefaultGroup, m); reason == "" && !ignored(e) {
			taken[k] = true
		}
	}
	for _, e := range entries {
		switch k, reason := e.key(root, o.DefaultGroup, m); {
		case !ignored(e), reason == "" && !taken[k] && m.lists(k):
			kept = append(kept, e)
		case reason == "" && !taken[k]:
			b.Ignored = append(b.Ignored, Name{Group: k.group, DataID: k.dataID, Path: e.path})
			if o.OnlyListed {
				b.Unrecognized = append(b.Unrecognized, Unrecognized{Path: e.path, Reason: "its name is ignored", Unlisted: true})
			}
		}
	}
	return kept
}

// match returns the configurations in their order and their entries, and notes what is unrecognized.
func (b *Bundle) match(entries []entry, root string, m *metadata, o Options) ([]key, map[key]entry, error) {
	found := make(map[key]entry, len(entries))
	var order, rest []key
	for _, e := range entries {
		if e.err != nil {
			return nil, nil, e.err
		}
		k, reason := e.key(root, o.DefaultGroup, m)
		if reason != "" {
			b.Unrecognized = append(b.Unrecognized, Unrecognized{Path: e.path, Reason: reason})
			continue
		}
		if first, twice := found[k]; twice {
			return nil, nil, faultf(ErrDuplicate, "%s and %s are the same configuration. Remove one", first, e)
		}
		found[k] = e
		switch _, listed := m.items[k]; {
		case listed:
		case o.OnlyListed && b.Format == FormatNew:
			b.Unrecognized = append(b.Unrecognized, Unrecognized{Path: e.path, Reason: m.name + " has no item for it", Unlisted: true})
		default:
			rest = append(rest, k)
		}
	}
	for _, k := range m.order {
		if _, ok := found[k]; ok {
			order = append(order, k)
		} else if a := m.items[k]; a.Tags != nil && attribute.MarksSecret(*a.Tags) && !o.OnlyListed {
			b.Secrets = append(b.Secrets, File{Group: k.group, DataID: k.dataID, Attributes: a})
		} else {
			b.Unrecognized = append(b.Unrecognized, Unrecognized{Path: k.String(), Reason: m.name + " has an item for it, but there is no such file", Missing: true})
			if exported := m.exported[k]; exported != nil {
				b.Deleted = append(b.Deleted, File{Group: k.group, DataID: k.dataID, Exported: exported})
			}
		}
	}
	return append(order, rest...), found, nil
}

// EmptyError is the form of [ErrEmpty] for a source that could be read.
type EmptyError struct{ Unrecognized []Unrecognized }

func (e *EmptyError) Unwrap() error { return ErrEmpty }

func (e *EmptyError) Error() string {
	text := "it has no configuration. Each one is a file GROUP/DATAID"
	if len(e.Unrecognized) > 0 {
		first := e.Unrecognized[0]
		text += fmt.Sprintf("; %d not recognized, such as %s: %s", len(e.Unrecognized), printable.Text(first.Path), first.Reason)
	}
	return text
}

// EncodingError is the form of [ErrEncoding] for the content of one file.
type EncodingError struct {
	Path string
	text string
}

func (e *EncodingError) Unwrap() error { return ErrEncoding }
func (e *EncodingError) Error() string { return e.text }

// check reads each file once.
func (b *Bundle) check(order []key, found map[key]entry, m *metadata, keep int, o Options) error {
	total := 0
	for _, k := range order {
		if total += min(found[k].size, MaxFileSize); total > MaxSize {
			return faultf(ErrLimit, "it has more than %d bytes unpacked, which is the limit. Divide it into several sets", MaxSize)
		}
	}
	c := collector{Bundle: b, skip: o.SkipInvalid}
	var buffer bytes.Buffer
	for _, k := range order {
		e := found[k]
		raw, err := e.head(MaxFileSize, &buffer)
		if err != nil {
			return err
		}
		if !m.lists(k) && TypeOf(k.dataID) == "text" && isDump(raw) {
			const reason = "it is a MySQL dump. To publish the configurations in it, name that file itself, unpacked"
			b.Unrecognized = append(b.Unrecognized, Unrecognized{Path: e.path, Reason: reason})
			continue
		}
		sum := Checksum(raw)
		a, _ := m.attributes(k)
		f := File{Group: k.group, DataID: k.dataID, Attributes: a, Exported: m.exported[k], Path: e.path, Size: len(raw), MD5: sum}
		if len(raw) <= min(keep, largestKept) {
			content := string(raw)
			f.Content, keep = func() (string, error) { return content, nil }, keep-len(raw)
		} else {
			f.Content = func() (string, error) { return e.reread(sum) }
		}
		c.add(raw, f)
	}
	return c.end()
}

// collector adds files to a bundle. It names several files with a wrong encoding or size, because they come in numbers.
type collector struct {
	*Bundle
	skip   bool
	faults []error
}

func (c *collector) add(content []byte, f File) {
	const mostNamed = 20
	var fault error
	if name := printable.Text(f.Path); len(content) > MaxFileSize {
		fault = tooLarge(name, MaxFileSize)
	} else if err := textfile.Check(name, content); err != nil {
		fault = &EncodingError{Path: name, text: err.Error()}
	}
	if fault == nil {
		c.Files = append(c.Files, f)
		return
	}
	c.Skipped = append(c.Skipped, Name{Namespace: f.Namespace, Group: f.Group, DataID: f.DataID, Path: f.Path, Reason: fault.Error()})
	if len(c.faults) < mostNamed {
		c.faults = append(c.faults, fault)
	}
}

// end returns the faults, unless they are skipped and a file is left.
func (c *collector) end() error {
	switch {
	case len(c.faults) > 0 && (!c.skip || len(c.Files) == 0):
		const more = "more faults may follow: names, blank files and syntax are checked once all files can be read"
		return fmt.Errorf("%w\n%s", errors.Join(c.faults...), more)
	case len(c.Files)+len(c.Secrets) == 0:
		return &EmptyError{c.Unrecognized}
	}
	return nil
}

func (e entry) reread(sum string) (string, error) {
	raw, err := e.read(MaxFileSize)
	if err != nil {
		return "", err
	}
	if Checksum(raw) != sum {
		return "", e.changed()
	}
	return string(raw), nil
}

// Checksum returns the [File.MD5] of a content.
func Checksum(raw []byte) string {
	sum := md5.Sum(raw) //nolint:gosec // the protocol's checksum
	return hex.EncodeToString(sum[:])
}

package bundle

import (
	"bytes"
	"crypto/md5" //nolint:gosec // the protocol's checksum
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"rollcall/internal/printable"
	"rollcall/internal/textfile"
)

// entry is a file of a zip or folder.
type entry struct {
	path  string
	open  func() (io.ReadCloser, error)
	size  int    // as declared; another real size is an error
	unfit string // the reason why it cannot be a configuration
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
		return nil, faultf(ErrLimit, "%s has more than %d bytes, which is the limit. Divide it", e, limit)
	}
	r, err := e.open()
	if err != nil {
		return nil, e.unreadable(err)
	}
	defer r.Close()
	raw, err := io.ReadAll(io.LimitReader(r, int64(e.size)+1))
	if err != nil {
		return nil, e.unreadable(err)
	}
	if len(raw) != e.size {
		return nil, e.changed()
	}
	return raw, nil
}

// key returns the configuration that an entry holds, or the reason why it holds none.
func (e entry) key(root, defaultGroup string) (k key, reason string) {
	name, inside := strings.CutPrefix(e.path, root)
	group, dataID, grouped := strings.Cut(name, "/")
	switch {
	case e.unfit != "":
		return key{}, e.unfit
	case !inside:
		return key{}, "it is outside the folder that has the metadata"
	case isMetadata(e.base()):
		return key{}, "it is metadata, but not that of this set"
	case strings.Contains(dataID, "/"):
		return key{}, "it is in a folder within a group"
	case grouped:
		return key{plainName(group), plainName(dataID)}, ""
	case defaultGroup == "":
		return key{}, "it is not in the folder of a group"
	}
	return key{defaultGroup, plainName(name)}, ""
}

// read checks the entries of a source whose groups are in the folder root.
func read(entries []entry, root string, o Options) (*Bundle, error) {
	b, m := &Bundle{Format: FormatOld}, &metadata{}
	for _, name := range []string{newMetadata, longMetadata, oldMetadata} {
		i := slices.IndexFunc(entries, func(e entry) bool { return e.path == root+name && e.unfit == "" })
		if i < 0 {
			continue
		}
		var err error
		if m, err = readMetadata(entries[i]); err != nil {
			return nil, err
		}
		if name != oldMetadata {
			b.Format = FormatNew
		}
		b.Warnings, entries = m.warnings, slices.Delete(entries, i, i+1)
		break
	}
	if n := max(len(entries), len(m.order)); n > MaxFiles {
		return nil, faultf(ErrLimit, "it has %d entries: the limit is %d. Divide it into several sets", n, MaxFiles)
	}
	order, found, err := b.match(entries, root, m, o)
	if err != nil {
		return nil, err
	}
	if len(order) == 0 {
		return nil, &EmptyError{b.Unrecognized}
	}
	if err := b.check(order, found, m); err != nil {
		return nil, err
	}
	return b, nil
}

// match returns the configurations in their order and their entries, and notes what is unrecognized.
func (b *Bundle) match(entries []entry, root string, m *metadata, o Options) ([]key, map[key]entry, error) {
	found := make(map[key]entry, len(entries))
	var order, rest []key
	for _, e := range entries {
		k, reason := e.key(root, o.DefaultGroup)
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
		} else {
			b.Unrecognized = append(b.Unrecognized, Unrecognized{Path: k.String(), Reason: m.name + " has an item for it, but there is no such file", Missing: true})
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

// check reads each file once. It names several files with a wrong encoding or size, because they come in numbers.
func (b *Bundle) check(order []key, found map[key]entry, m *metadata) error {
	const mostNamed = 20
	var faults []error
	total := 0
	for _, k := range order {
		if total += min(found[k].size, MaxFileSize); total > MaxSize {
			return faultf(ErrLimit, "it has more than %d bytes unpacked, which is the limit. Divide it into several sets", MaxSize)
		}
	}
	for _, k := range order {
		e := found[k]
		raw, err := e.read(MaxFileSize)
		if err != nil && !errors.Is(err, ErrLimit) {
			return err
		}
		if _, notText := textfile.VerbatimFrom(e.String(), bytes.NewReader(raw)); notText != nil {
			err = faultf(ErrEncoding, "%v", notText)
		}
		if err != nil {
			if faults = append(faults, err); len(faults) == mostNamed {
				break
			}
		}
		sum := Checksum(raw)
		a, _ := m.attributes(k)
		b.Files = append(b.Files, File{
			Group: k.group, DataID: k.dataID, Attributes: a, Path: e.path, Size: len(raw), MD5: sum,
			Content: func() (string, error) { return e.reread(sum) },
		})
	}
	if len(faults) == 0 {
		return nil
	}
	return fmt.Errorf("%w\nmore faults may follow: names, blank files and syntax are checked once all files can be read", errors.Join(faults...))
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
func Checksum(raw []byte) string { return fmt.Sprintf("%x", md5.Sum(raw)) } //nolint:gosec // the protocol's checksum

package bundle

import (
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"rollcall/internal/config/attribute"
)

// Limits of a source. Sizes are in bytes, unpacked.
const (
	MaxFiles    = 100_000
	MaxFileSize = 2 << 20
	MaxSize     = 1 << 30
)

// MaxUpload is the size in bytes of the largest zip or dump that a node accepts.
const MaxUpload = 64 << 20

const defaultGroup = "DEFAULT_GROUP"

// Every error of a reader is one of these for [errors.Is]. Its text names the file and the next step.
var (
	ErrUnreadable = errors.New("the source cannot be read")
	ErrMetadata   = errors.New("the metadata is not valid")
	ErrEmpty      = errors.New("there is no configuration")
	ErrLimit      = errors.New("a limit is exceeded")
	ErrDuplicate  = errors.New("a configuration is there twice")
	ErrEncoding   = errors.New("a file is not UTF-8 text")
)

// fault is an error of one of the kinds above with a text of its own.
type fault struct {
	kind error
	text string
}

func (f *fault) Error() string { return f.text }
func (f *fault) Unwrap() error { return f.kind }

func faultf(kind error, format string, args ...any) error {
	return &fault{kind, fmt.Sprintf(format, args...)}
}

// Attributes describe a configuration. Nil means that the source does not name the attribute; for the type, see [TypeOf].
type Attributes = attribute.Values

// Named returns the attribute for a value, and nil for an empty one.
func Named(value string) *string {
	if value == "" {
		return nil
	}
	return &value
}

// File is one configuration of a source.
type File struct {
	Namespace     string // empty unless the source is a dump
	Group, DataID string
	Attributes
	Exported Exports
	Path     string // in the source, with slashes; for a dump, the name and the line of the row
	Size     int    // in bytes
	MD5      string // of the content, in hexadecimal
	// IfAbsent marks a row of INSERT IGNORE, which must not replace a stored content.
	IfAbsent bool
	// Content returns the content that was checked, byte for byte. It may read the file again, and fails if that has changed.
	Content func() (string, error)
}

// Unrecognized is an entry that is no configuration, or an item of the metadata that has no file.
type Unrecognized struct {
	Path   string
	Reason string // a sentence about the path, such as "it is a link"
	// Unlisted marks a file without an item (see [Options]), Missing an item without a file.
	Unlisted, Missing bool
}

// Name is a file that was left out, with the configuration that it would be.
type Name struct {
	Namespace     string // as in [File]
	Group, DataID string
	Path          string
	Reason        string // a sentence that includes the path; only in [Bundle.Skipped]
}

// Format is the kind of metadata.
type Format int

const (
	// FormatNew has .metadata.yml, which can name all attributes.
	FormatNew Format = iota
	// FormatOld has .meta.yml with applications and data keys, or no metadata.
	FormatOld
)

// Bundle is a source that has been checked.
type Bundle struct {
	Format       Format
	Dump         bool   // the source is a MySQL dump, so each file has a namespace
	Source       string // the [Export.Source] of all files
	Files        []File // at least one, unless there are Secrets; in the order of the metadata, then in that of the source
	Deleted      []File // exported files of which only the item is left; they have no Content
	Secrets      []File // items of secret configurations, which have no Content either
	Unrecognized []Unrecognized
	Warnings     []string
	Guesses      []string // a sentence for each place where the source has a second meaning
	Ignored      []Name   // files of operating systems, editors and other tools
	Skipped      []Name   // see [Options.SkipInvalid]
	// LoneFolder names the top folder of a zip without metadata, if all files are directly in it. It was read
	// as their group, but may be only the folder that was packed. It is empty if the folder is a known group.
	LoneFolder string

	directories []string // the groups that have a directory, with or without files
	script      []string // the parts of [Bundle.Script]
	closer      io.Closer
}

// Close releases the file that [Open] has opened. Contents cannot be read afterwards.
func (b *Bundle) Close() error {
	if b.closer == nil {
		return nil
	}
	return b.closer.Close()
}

// KeepGroup drops the files of other groups, and returns their number. It fails if no file is left.
// The files of a [Bundle.LoneFolder] move into the group instead, which is a guess.
func (b *Bundle) KeepGroup(group string) (dropped int, err error) {
	if b.LoneFolder != "" && b.LoneFolder != group {
		b.Guesses = append(b.Guesses, fmt.Sprintf("the files of the directory %q are read as the group %q", b.LoneFolder, group))
		for n := range b.Files {
			b.Files[n].Group = group
		}
	}
	for _, names := range []*[]Name{&b.Ignored, &b.Skipped} {
		for n, name := range *names {
			if name.Group == b.LoneFolder {
				(*names)[n].Group = group
			}
		}
		*names = slices.DeleteFunc(*names, func(n Name) bool { return n.Group != group })
	}
	b.LoneFolder = ""
	all := len(b.Files)
	isOther := func(f File) bool { return f.Group != group }
	b.Files = slices.DeleteFunc(b.Files, isOther)
	b.Secrets = slices.DeleteFunc(b.Secrets, isOther)
	if len(b.Files)+len(b.Secrets) == 0 {
		return all, faultf(ErrEmpty, "it has no configuration in the group %q, but %d in other groups. Check the group", group, all)
	}
	return all - len(b.Files), nil
}

// Doubt describes the two meanings of a [Bundle.LoneFolder] whose group does not exist yet.
func (b *Bundle) Doubt() string {
	return fmt.Sprintf("the zip has no metadata and only the directory %q, which would become a new group but may be just the directory that was packed", b.LoneFolder)
}

// Options say how to read a source.
type Options struct {
	// DefaultGroup is the group of files that are in no folder. If it is empty, they are unrecognized.
	DefaultGroup string
	// OnlyListed makes a file unrecognized if there is a .metadata.yml without an item for it, as in Nacos.
	// Ignored files within a group are unrecognized too.
	OnlyListed bool
	// IsGroup reports whether a group exists. The folder of such a group is never a parent. It may be nil.
	IsGroup func(name string) bool
	// SkipInvalid puts a file that is too large or not UTF-8 into [Bundle.Skipped], instead of failing.
	SkipInvalid bool
}

// knownGroup reports whether the name of a folder is that of a group.
func (o Options) knownGroup(folder string) bool {
	return folder == defaultGroup || o.IsGroup != nil && o.IsGroup(plainName(folder))
}

// TypeOf returns the type that the end of a data id stands for, or "text".
func TypeOf(dataID string) string {
	switch word := typeName(strings.TrimPrefix(path.Ext(dataID), ".")); word {
	case "json", "xml", "yaml", "html", "properties", "toml":
		return word
	}
	return "text"
}

// typeName returns the protocol's spelling of a type.
func typeName(word string) string {
	switch word = strings.ToLower(word); word {
	case "yml":
		return "yaml"
	case "txt":
		return "text"
	}
	return word
}

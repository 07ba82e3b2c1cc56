package bundle

import (
	"archive/zip"
	"bytes"
	"cmp"
	"compress/flate"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"
)

// Writer writes configurations one by one, and keeps only their names and metadata. After an error the
// output is incomplete; a zip that was not closed cannot be read.
type Writer struct {
	format   Format
	onDisk   bool
	put      func(name, content string) error
	finish   func() error
	order    []key // of the metadata
	added    map[key]Attributes
	exported map[key]Exports    // of added and kept items
	kept     map[key]Attributes // items of the folder that the output is merged into
	paths    map[key]string     // files of that folder
	source   *string            // of that folder; nil: it has no configuration yet
	owners   map[string]string  // on disk: the group or data id that has a path, by the path in lower case
}

// smallFile is the size in bytes below which an export does not compress a file: the code tables of DEFLATE take
// longer than all other work on it, and save about as much as its headers take.
const smallFile = 1 << 10

// NewZipWriter returns a writer of a zip that Nacos can import. [Writer.Close] does not close w.
func NewZipWriter(w io.Writer, format Format) *Writer { return newZipWriter(w, format, smallFile) }

// Pack returns a zip of some files for an upload; see [Writer.Copy].
//
// Compressing and unpacking thousands of files takes longer than sending them. So a large number of them stays
// uncompressed, if it then still fits well into [MaxUpload].
func Pack(files []File) ([]byte, error) {
	const manyFiles, headerBytes = 1000, 160
	size, compressFrom := 0, 0
	for _, f := range files {
		size += f.Size + headerBytes + 3*(len(f.Group)+len(f.DataID)) // in two headers and the metadata
		for _, value := range f.All() {
			size += len(value)
		}
	}
	var out bytes.Buffer
	if len(files) >= manyFiles && size <= MaxUpload-MaxUpload/8 {
		compressFrom = 64 * smallFile
		out.Grow(size)
	}
	err := newZipWriter(&out, FormatNew, compressFrom).Copy(files)
	return out.Bytes(), err
}

// newZipWriter compresses the files that have at least a number of bytes. The others get uncompressed DEFLATE blocks,
// because Java cannot read the method Store from a stream.
func newZipWriter(w io.Writer, format Format, compressFrom int) *Writer {
	const level = 5 // that of archive/zip
	archive, now := zip.NewWriter(w), time.Now()
	packing, _ := flate.NewWriter(nil, level) // the levels are valid
	copying, _ := flate.NewWriter(nil, flate.NoCompression)
	var compressor *flate.Writer
	archive.RegisterCompressor(zip.Deflate, func(out io.Writer) (io.WriteCloser, error) {
		compressor.Reset(out)
		return compressor, nil
	})
	put := func(name, content string) error {
		compressor = packing
		if len(content) < compressFrom {
			compressor = copying
		}
		header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: now}
		header.SetMode(0o600)
		file, err := archive.CreateHeader(header)
		if err == nil {
			_, err = io.WriteString(file, content)
		}
		return err
	}
	return &Writer{format: format, put: put, finish: archive.Close, added: map[key]Attributes{}, exported: map[key]Exports{}}
}

// NewFolderWriter returns a writer of the new format into a folder. It replaces no file, and only the owner
// can read what it creates. Names that differ only in case get different files on every file system.
func NewFolderWriter(folder *os.Root) *Writer {
	made := "."
	put := func(name, content string) error {
		if dir := path.Dir(name); dir != made {
			if err := folder.MkdirAll(dir, 0o700); err != nil {
				return err
			}
			made = dir
		}
		file, err := folder.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = file.WriteString(content)
		return errors.Join(err, file.Close())
	}
	return &Writer{
		onDisk: true, put: put, finish: func() error { return nil },
		added: map[key]Attributes{}, exported: map[key]Exports{}, owners: map[string]string{},
	}
}

// MergeInto prepares a writer from [NewFolderWriter] for output that is moved into an existing folder. A
// configuration gets the path that it has there, and the metadata keeps its source and the items that are not
// replaced. It returns the name of the folder's metadata if the new file does not replace it: remove that one
// afterwards.
func (w *Writer) MergeInto(folder fs.FS) (obsolete string, err error) {
	entries, err := list(nil, folder, ".")
	if err != nil {
		return "", err
	}
	m, entries, err := takeMetadata(entries, "", MaxFiles)
	if err != nil {
		return "", err
	}
	w.kept, w.paths = map[key]Attributes{}, map[key]string{}
	maps.Copy(w.kept, m.items)
	maps.Copy(w.exported, m.exported)
	for _, e := range new(Bundle).dropIgnored(entries, "", m, Options{DefaultGroup: defaultGroup}) {
		k, reason := e.key("", defaultGroup, m)
		w.owners[strings.ToLower(e.path)] = "" // it is taken, whatever it is
		if reason != "" {
			continue
		}
		w.paths[k] = e.path
		if group, _, grouped := strings.Cut(e.path, "/"); grouped {
			w.owners[strings.ToLower(group)] = k.group
		}
		if m.lists(k) {
			w.kept[k], _ = m.attributes(k)
		}
	}
	inUse := slices.ContainsFunc(slices.Collect(maps.Values(w.paths)), func(p string) bool {
		return strings.Contains(p, "/") || TypeOf(p) != "text" // a new repository has only files such as README.md
	})
	if inUse || len(m.order) > 0 {
		w.source = new(m.origin().Source)
	}
	if m.name == newMetadata {
		return "", nil
	}
	return m.name, nil
}

// Add writes a configuration. [FormatOld] keeps only App and DataKey of the attributes.
func (w *Writer) Add(group, dataID, content string, a Attributes) error {
	if a.Type == nil || *a.Type == "" { // Nacos refuses an item without one
		a.Type = new(TypeOf(dataID))
	}
	return w.add(key{group, dataID}, content, a)
}

// List writes the item of a configuration without its content.
func (w *Writer) List(group, dataID string, a Attributes) {
	k := key{group, dataID}
	w.added[k] = a
	w.order = append(w.order, k)
}

// SetExported adds to the [File.Exported] of a configuration.
func (w *Writer) SetExported(group, dataID string, exports ...Export) {
	k := key{group, dataID}
	w.exported[k] = w.exported[k].with(exports)
}

// Copy writes the files of a source with just the attributes that it names, and closes the writer. Of a file without
// Content it writes only the item.
func (w *Writer) Copy(files []File) error {
	for _, f := range files {
		k := key{f.Group, f.DataID}
		w.SetExported(f.Group, f.DataID, f.Exported...)
		if f.Content == nil {
			w.List(f.Group, f.DataID, f.Attributes)
			continue
		}
		content, err := f.Content()
		if err == nil {
			err = w.add(k, content, f.Attributes)
		}
		if err != nil {
			return err
		}
	}
	return w.Close()
}

func (w *Writer) add(k key, content string, a Attributes) error {
	switch _, twice := w.added[k]; {
	case k.group == "" || k.dataID == "":
		return fmt.Errorf("write %q: group and data id must not be empty", k)
	case twice:
		return fmt.Errorf("write %q: %w", k, ErrDuplicate)
	}
	w.added[k], w.order = a, append(w.order, k)
	name, exists := w.paths[k]
	if !exists {
		name = w.place(w.place("", k.group)+"/", k.dataID)
	}
	if err := w.put(name, content); err != nil {
		return fmt.Errorf("write %q: %w", k, err)
	}
	return nil
}

// place returns the path of a name in a folder. Escapes of different names differ in more than case, so
// the search ends when all bytes are escaped.
func (w *Writer) place(folder, name string) string {
	n := 0
	if folder == "" && w.format == FormatOld && toolFolder(name) { // it has no item that marks it as a group
		n = 1
	}
	for ; ; n++ {
		place := folder + fileName(name, n, w.onDisk)
		if !w.onDisk {
			return place
		}
		if owner, taken := w.owners[strings.ToLower(place)]; !taken || owner == name || n >= len(name) {
			w.owners[strings.ToLower(place)] = name
			return place
		}
	}
}

// Close writes the metadata and completes the output.
func (w *Writer) Close() (err error) {
	if len(w.kept) > 0 {
		maps.Copy(w.kept, w.added)
		w.added = w.kept
		w.order = slices.SortedFunc(maps.Keys(w.added), func(a, b key) int {
			return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.dataID, b.dataID))
		})
	}
	var metadata []byte
	for _, k := range w.order {
		if w.format == FormatOld {
			metadata = append(metadata, oldLines(k, w.added[k])...)
			continue
		}
		if w.source != nil {
			w.exported[k] = w.exported[k].as(*w.source)
		}
		metadata, err = appendItem(metadata, k, w.added[k], w.exported[k])
		if err != nil {
			return fmt.Errorf("write the metadata of %q: %w", k, err)
		}
	}
	switch {
	case w.format == FormatNew && len(metadata) == 0:
		err = w.put(newMetadata, "metadata: []\n")
	case w.format == FormatNew:
		err = w.put(newMetadata, "metadata:\n"+string(metadata))
	case len(metadata) > 0:
		err = w.put(oldMetadata, string(metadata))
	}
	if err != nil {
		return fmt.Errorf("write the metadata: %w", err)
	}
	return w.finish()
}

package bundle

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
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
	metadata []byte
	added    map[key]bool
	owners   map[string]string // on disk: the group or data id that has a path, by the path in lower case
}

// NewZipWriter returns a writer of a zip that Nacos can import. [Writer.Close] does not close w.
func NewZipWriter(w io.Writer, format Format) *Writer {
	archive, now := zip.NewWriter(w), time.Now()
	put := func(name, content string) error {
		header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: now}
		header.SetMode(0o600)
		file, err := archive.CreateHeader(header)
		if err == nil {
			_, err = io.WriteString(file, content)
		}
		return err
	}
	return &Writer{format: format, put: put, finish: archive.Close, added: map[key]bool{}}
}

// NewFolderWriter returns a writer of the new format into a folder. It replaces no file, and only the owner
// can read what it creates. Names that differ only in case get different files on every file system.
func NewFolderWriter(folder *os.Root) *Writer {
	put := func(name, content string) error {
		if err := folder.MkdirAll(path.Dir(name), 0o700); err != nil {
			return err
		}
		file, err := folder.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = file.WriteString(content)
		return errors.Join(err, file.Close())
	}
	return &Writer{onDisk: true, put: put, finish: func() error { return nil }, added: map[key]bool{}, owners: map[string]string{}}
}

// Add writes a configuration. [FormatOld] keeps only App and DataKey of the attributes.
func (w *Writer) Add(group, dataID, content string, a Attributes) error {
	if a.Type == nil || *a.Type == "" { // Nacos refuses an item without one
		a.Type = new(TypeOf(dataID))
	}
	return w.add(key{group, dataID}, content, a)
}

// Copy writes the files of a source with just the attributes that it names, and closes the writer.
func (w *Writer) Copy(files []File) error {
	for _, f := range files {
		content, err := f.Content()
		if err == nil {
			err = w.add(key{f.Group, f.DataID}, content, f.Attributes)
		}
		if err != nil {
			return err
		}
	}
	return w.Close()
}

func (w *Writer) add(k key, content string, a Attributes) error {
	switch {
	case k.group == "" || k.dataID == "":
		return fmt.Errorf("write %q: group and data id must not be empty", k)
	case w.added[k]:
		return fmt.Errorf("write %q: %w", k, ErrDuplicate)
	}
	w.added[k] = true
	if err := w.put(w.place(w.place("", k.group)+"/", k.dataID), content); err != nil {
		return fmt.Errorf("write %q: %w", k, err)
	}
	if w.format == FormatOld {
		w.metadata = append(w.metadata, oldLines(k, a)...)
		return nil
	}
	item, err := newItem(k, a)
	if err != nil {
		return fmt.Errorf("write the metadata of %q: %w", k, err)
	}
	w.metadata = append(w.metadata, item...)
	return nil
}

// place returns the path of a name in a folder. Escapes of different names differ in more than case, so
// the search ends.
func (w *Writer) place(folder, name string) string {
	for n := 0; ; n++ {
		place := folder + fileName(name, n, w.onDisk)
		if !w.onDisk {
			return place
		}
		if owner, taken := w.owners[strings.ToLower(place)]; !taken || owner == name {
			w.owners[strings.ToLower(place)] = name
			return place
		}
	}
}

// Close writes the metadata and completes the output.
func (w *Writer) Close() error {
	var err error
	switch {
	case w.format == FormatNew && len(w.metadata) == 0:
		err = w.put(newMetadata, "metadata: []\n")
	case w.format == FormatNew:
		err = w.put(newMetadata, "metadata:\n"+string(w.metadata))
	case len(w.metadata) > 0:
		err = w.put(oldMetadata, string(w.metadata))
	}
	if err != nil {
		return fmt.Errorf("write the metadata: %w", err)
	}
	return w.finish()
}

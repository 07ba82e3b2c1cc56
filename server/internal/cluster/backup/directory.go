package backup

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/internal/system/durable"
)

const suffix = ".snapshot"

// series is a part of the names of files. Each series keeps its own newest files.
type series string

const (
	daily         series = ""
	beforeRestore series = "-before-restore-"
	beforeKeys    series = "-before-keys-"
)

// directory has the backups of one cluster, and perhaps other files.
type directory struct{ path, cluster string }

func (d directory) prefix() string { return "rollcall-" + d.cluster + "-" }

// name returns the name of a file for the day of a time. Only the series daily has no log index in its names.
func (d directory) name(t time.Time, of series, index uint64) string {
	name := d.prefix() + t.UTC().Format(time.DateOnly)
	if of != daily {
		name += string(of) + strconv.FormatUint(index, 10)
	}
	return name + suffix
}

// entry is a backup in a directory.
type entry struct {
	fs.FileInfo
	day   time.Time
	index uint64
}

// list returns the files of a series up to the day of a time, the newest first.
func (d directory) list(now time.Time, of series) (files []entry, _ error) {
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		date, number := strings.TrimSuffix(strings.TrimPrefix(e.Name(), d.prefix()), suffix), "0"
		if of != daily {
			date, number, _ = strings.Cut(date, string(of))
		}
		day, errDay := time.Parse(time.DateOnly, date)
		index, errIndex := strconv.ParseUint(number, 10, 64)
		ours := errDay == nil && errIndex == nil && e.Name() == d.name(day, of, index) && e.Type().IsRegular()
		if !ours || day.After(now) {
			continue
		}
		if file, err := e.Info(); err == nil { // or another node has just removed it
			files = append(files, entry{file, day, index})
		}
	}
	slices.SortFunc(files, func(a, b entry) int { return cmp.Or(b.day.Compare(a.day), cmp.Compare(b.index, a.index)) })
	return files, nil
}

// prune keeps the newest files of each series, and none of a day whose daily file is no longer kept.
func (d directory) prune(now time.Time) error {
	var oldest time.Time
	for _, of := range []series{daily, beforeRestore, beforeKeys} {
		files, err := d.list(now, of)
		if err != nil {
			return err
		}
		if of == daily && len(files) >= kept {
			oldest = files[kept-1].day
		}
		for n, file := range files {
			if n < kept && !file.day.Before(oldest) {
				continue
			}
			if err := d.remove(file.Name()); err != nil {
				return err
			}
		}
	}
	return nil
}

// keep gives a second name to a file that is about to be replaced, unless another node has already done so.
func (d directory) keep(name, as string) error {
	from, to := filepath.Join(d.path, name), filepath.Join(d.path, as)
	if err := os.Link(from, to); err == nil || errors.Is(err, fs.ErrExist) {
		return nil
	}
	return os.Rename(from, to) // not every file system has hard links
}

// read passes the content of a file to a function.
func (d directory) read(name string, use func(io.Reader) error) error {
	file, err := os.Open(filepath.Join(d.path, name))
	if err != nil {
		return err
	}
	return errors.Join(use(file), file.Close())
}

// write creates or replaces a file, unless save or verify fails. Each writer has one temporary file, so crashes
// cannot fill the directory with them.
func (d directory) write(name, writer string, save func(io.Writer) error, verify func(io.Reader) error) error {
	temporary := "." + d.prefix() + writer + ".tmp"
	if err := d.remove(temporary); err != nil {
		return err
	}
	file, err := os.OpenFile(filepath.Join(d.path, temporary), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	err = durable.Replace(filepath.Join(d.path, name), file, func() error {
		if err := save(file); err != nil {
			return err
		}
		if err := file.Sync(); err != nil {
			return err
		}
		return d.read(temporary, verify)
	})
	if err != nil {
		return err
	}
	return durable.SyncDir(d.path)
}

// remove succeeds if the file does not exist.
func (d directory) remove(name string) error {
	if err := os.Remove(filepath.Join(d.path, name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

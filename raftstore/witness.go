package raftstore

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"
)

// commitFile is in Dir. Its first line has the index of the last applied command, its second the
// server id; each ends with its CRC-32.
const commitFile = "commit"

// checkpoint is the content of the commit file. A zero field is unknown.
type checkpoint struct {
	index  uint64 // committed, and on this node's disk
	server raft.ServerID
}

// witness keeps the commit file up to date. It never syncs: after a power failure the file has an
// older index, or none, so it never claims more than the log has.
type witness struct{ file *os.File }

// readWitness returns what the commit file says. A missing file or a damaged line says nothing.
func readWitness(dir string) (checkpoint, error) {
	content, err := os.ReadFile(filepath.Join(dir, commitFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return checkpoint{}, err
	}
	first, second, _ := strings.Cut(string(content), "\n")
	index, _ := strconv.ParseUint(checkedText(first+"\n"), 10, 64)
	return checkpoint{index, raft.ServerID(checkedText(second))}, nil
}

// openWitness writes a checkpoint. It overwrites the file in place, which works on a full disk.
func openWitness(dir string, t checkpoint) (*witness, error) {
	file, err := os.OpenFile(filepath.Join(dir, commitFile), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	content := indexLine(t.index) + checkedLine(string(t.server))
	if _, err = file.WriteString(content); err == nil {
		err = file.Truncate(int64(len(content)))
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &witness{file}, nil
}

// record stores the index of an applied command. A nil witness does nothing.
func (w *witness) record(index uint64) {
	if w != nil {
		_, _ = w.file.WriteAt([]byte(indexLine(index)), 0) // an older index is still true
	}
}

func (w *witness) close() error {
	if w == nil {
		return nil
	}
	return w.file.Close()
}

// indexLine returns a line of the same length for every index.
func indexLine(index uint64) string { return checkedLine(fmt.Sprintf("%020d", index)) }

func checkedLine(text string) string {
	return fmt.Sprintf("%s %08x\n", text, crc32.ChecksumIEEE([]byte(text)))
}

// checkedText returns the text of a checkedLine, or nothing if the line is damaged.
func checkedText(line string) string {
	if text, _, _ := strings.Cut(line, " "); checkedLine(text) == line {
		return text
	}
	return ""
}

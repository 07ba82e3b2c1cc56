package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
)

// errDamaged is in every error about a log that is missing, cut or altered.
var errDamaged = errors.New("is damaged")

// damaged returns the error about the log of a folder, with the next steps for the operator.
func damaged(dir string, cause error) error {
	fallback := ""
	if path, index := readableSnapshot(dir); path != "" {
		fallback = fmt.Sprintf(" (%s in the moved directory is one, of the changes up to %d)", path, index)
	}
	return fmt.Errorf("%s %w: %w. Move the directory %s away, keep the files beside it, and start the node: if other nodes have the data, they send it; "+
		"otherwise restore a backup with `rollcall snapshot restore`%s", filepath.Join(dir, logFile), errDamaged, cause, dir, fallback)
}

// readableSnapshot returns the newest snapshot of a folder that is whole: its path in the folder,
// or nothing, and its index.
func readableSnapshot(dir string) (path string, index uint64) {
	list, _ := listSnapshots(dir) // then there is none to name
	for _, snapshot := range list {
		path := filepath.Join(snapshotFolder, snapshot.name, snapshotFile)
		file, err := os.Open(filepath.Join(dir, path))
		if err != nil {
			continue
		}
		_, err = readSnapshot(file)
		if errors.Join(err, file.Close()) == nil {
			return path, snapshot.index
		}
	}
	return "", 0
}

// entrySum returns the checksum that an entry has on disk as its Extensions.
func entrySum(entry *raft.Log) []byte {
	head := binary.LittleEndian.AppendUint64(make([]byte, 0, 17), entry.Index)
	head = append(binary.LittleEndian.AppendUint64(head, entry.Term), byte(entry.Type))
	return binary.LittleEndian.AppendUint32(nil, crc32.Update(checksum(head), crc32.MakeTable(crc32.Castagnoli), entry.Data))
}

// checkEntry returns an error if an entry from the disk is not the one that was stored at an index.
// Entries of release 7ef36c7 have no checksum, except that in a command, so their form is checked.
func checkEntry(index uint64, entry *raft.Log) error {
	emptyType := entry.Type == raft.LogNoop || entry.Type == raft.LogBarrier
	switch {
	case entry.Index != index:
		return fmt.Errorf("it calls itself entry %d", entry.Index)
	case len(entry.Extensions) > 0:
		if !bytes.Equal(entry.Extensions, entrySum(entry)) {
			return errors.New("its checksum does not match")
		}
		return nil
	case entry.Type == raft.LogCommand:
		_, err := commandBody(entry.Data)
		return err
	case entry.Type == raft.LogConfiguration:
		return checkConfiguration(entry.Data)
	case !emptyType || len(entry.Data) > 0:
		return fmt.Errorf("it has the type %d and %d bytes", entry.Type, len(entry.Data))
	}
	return nil
}

// checkConfiguration returns an error unless the content of an entry is a configuration of
// [configured] servers with a voter. It panics if the library cannot decode it.
func checkConfiguration(content []byte) error {
	voter := false
	for _, server := range raft.DecodeConfiguration(content).Servers {
		if server.ID == "" || !strings.HasPrefix(string(server.Address), string(server.ID)+"/") {
			return fmt.Errorf("its server %q has the address %q", server.ID, server.Address)
		}
		voter = voter || server.Suffrage == raft.Voter
	}
	if !voter {
		return errors.New("it names no voter")
	}
	return nil
}

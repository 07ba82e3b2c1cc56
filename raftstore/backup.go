package raftstore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// Backup describes the content of a backup file.
type Backup struct {
	Bytes     int64
	Format    int
	Index     uint64    // log index of the last write in it
	Time      time.Time // of that write, by the leader's clock; zero: unknown
	Cluster   string    // id of the cluster that the data comes from; empty: it had none yet
	Services  int       // with instances or records
	Instances int       // published ones; an address with two publishers counts twice
	// Records is the number of records in each collection.
	Records map[string]int
	// Namespaces is the number of services in each namespace.
	Namespaces map[string]int
}

// BackupChange counts the records that a restore adds, removes, alters and keeps.
type BackupChange struct{ Added, Removed, Altered, Unchanged int }

// Save writes the applied state of this node as a snapshot, in the format of doc.go. It
// blocks while w accepts the data. To include every acknowledged write, call WaitConsistent
// first.
func (s *Store) Save(w io.Writer) (Backup, error) {
	content, err := s.newestState()
	if err != nil {
		return Backup{}, fmt.Errorf("save a snapshot: %w", err)
	}
	defer func() { _ = content.Close() }()
	out := &notingWriter{out: w}
	b, err := inspect(io.TeeReader(content, out))
	if err = cmp.Or(out.err, err); err != nil { // to inspect, a failed write looks like a truncated file
		return Backup{}, fmt.Errorf("save a snapshot: %w", err)
	}
	return b, nil
}

// notingWriter keeps the error of a writer.
type notingWriter struct {
	out io.Writer
	err error
}

func (w *notingWriter) Write(p []byte) (int, error) {
	n, err := w.out.Write(p)
	w.err = cmp.Or(w.err, err)
	return n, err
}

// newestState takes a snapshot, which also allows Raft to shorten the log, and opens it. If
// that fails it reads the table: nothing has changed since the last snapshot, Raft's
// configuration is changing, the disk is full, or the node has had no leader since its start,
// and Raft does not count the entries that were applied before it started.
func (s *Store) newestState() (io.ReadCloser, error) {
	s.mu.Lock()
	node := s.raft
	s.mu.Unlock()
	if node == nil || s.closed() {
		return nil, consistency.ErrClosed
	}
	if usable := s.logs.checkFile() == nil && s.logs.writeError() == nil; !usable { // Raft may be waiting for the disk
		return s.readTable(), nil
	}
	future := node.Snapshot()
	if future.Error() == nil {
		if _, content, err := future.Open(); err == nil {
			return content, nil
		}
	}
	return s.readTable(), nil
}

// readTable returns the current state in the format of a snapshot. The reader must be closed.
func (s *Store) readTable() io.ReadCloser {
	i := s.fsm.image()
	read, write := io.Pipe()
	go func() { write.CloseWithError(i.write(write)) }() // ends when all is read, or with Close
	return read
}

// inspect reads and verifies a whole backup and describes its content. The error is a
// *naming.InvalidError if this program cannot use the file.
func inspect(r io.Reader) (Backup, error) {
	i, size, err := readBackup(r)
	if err != nil {
		return Backup{}, err
	}
	return i.describe(size), nil
}

func readBackup(r io.Reader) (*image, int64, error) {
	counted := &countingReader{in: r}
	i, err := readSnapshot(counted)
	switch {
	case err == nil:
		return i, counted.bytes, nil
	case errors.Is(err, errNoSnapshot):
		err = fmt.Errorf("%w: if the file is compressed or encrypted, unpack it first", err)
	case !errors.Is(err, errNewer):
		err = fmt.Errorf("the backup is damaged: %w", err)
	}
	return nil, 0, &naming.InvalidError{Fault: naming.FaultValue, Field: "snapshot", Text: err.Error()}
}

type countingReader struct {
	in    io.Reader
	bytes int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	c.bytes += int64(n)
	return n, err
}

func (i *image) describe(size int64) Backup {
	b := Backup{
		Bytes: size, Format: int(max(i.format, i.legacyFormat)), Index: i.index, Cluster: i.cluster, Instances: len(i.datums),
		Records: make(map[string]int), Namespaces: make(map[string]int),
	}
	if i.timeMs > 0 {
		b.Time = time.UnixMilli(int64(i.timeMs))
	}
	services := make(map[naming.ServiceKey]bool)
	for _, d := range i.datums {
		services[d.Service] = true
	}
	for _, r := range i.records {
		b.Records[r.Collection]++
		services[r.Service] = true
	}
	delete(services, naming.ServiceKey{}) // of records that belong to no service
	for k := range services {
		b.Namespaces[k.Namespace]++
	}
	b.Services = len(services)
	return b
}

// DryRun verifies a backup and reports what Restore would change on this node, or why it would
// be refused.
func (s *Store) DryRun(r io.Reader) (Backup, BackupChange, error) {
	i, size, err := readBackup(r)
	if err != nil {
		return Backup{}, BackupChange{}, err
	}
	return i.describe(size), s.compare(i), s.checkRestore(i, size)
}

package raftstore

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"iter"
	"slices"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/raftstore/internal/legacy"
)

const snapshotMagic = "rollcall snapshot\n"

var errNoSnapshot = errors.New("this is no snapshot of Rollcall")

// image is the state of the FSM at one index. It shares the values with the table, which
// never modifies them.
type image struct {
	format   uint32 // the newest one that an operation in it needs; known when it was read
	index    uint64 // of the last command in it
	timeMs   uint64
	cluster  string
	requests []request // oldest first
	datums   []consistency.Datum
	records  []consistency.Record
	lines    []*AuditLine // oldest first

	legacyFormat uint32 // of the file if the first release has written it, otherwise 0
}

// legacyImage returns the image of data of the first release. It fits the first format.
func legacyImage(s *legacy.State) *image {
	i := &image{format: 1, legacyFormat: s.Format, index: s.Index, timeMs: s.TimeMs, cluster: s.Cluster}
	i.datums, i.records = s.Content()
	return i
}

// snapshot is an image that Raft writes to disk.
type snapshot struct {
	image
	written func(bytes int64) // called once all is written
}

// Persist writes the snapshot and closes the sink, or cancels it on an error.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	counted := &countingWriter{out: sink}
	if err := s.write(counted); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	s.written(counted.bytes)
	return sink.Close()
}

// Release drops the references to the data.
func (s *snapshot) Release() { s.image = image{} }

// write writes the format of doc.go. Equal states give equal bytes.
func (i *image) write(w io.Writer) error {
	slices.SortFunc(i.datums, func(a, b consistency.Datum) int { return a.Compare(b.Key) })
	slices.SortFunc(i.records, func(a, b consistency.Record) int { return a.Compare(b.RecordKey) })
	sum := sha256.New()
	out := bufio.NewWriterSize(io.MultiWriter(w, sum), 64<<10)
	if _, err := out.WriteString(snapshotMagic); err != nil {
		return err
	}
	header := &SnapshotHeader{
		Index: i.index, Records: uint64(len(i.requests) + len(i.datums) + len(i.records) + len(i.lines)), Cluster: i.cluster, TimeMs: i.timeMs,
	}
	if _, err := protodelim.MarshalTo(out, header); err != nil {
		return fmt.Errorf("write snapshot header: %w", err)
	}
	var buf []byte
	write := func(r *SnapshotRecord) (err error) {
		if buf, err = (proto.MarshalOptions{}).MarshalAppend(buf[:0], r); err != nil {
			return fmt.Errorf("encode record: %w", err)
		}
		if _, err = out.Write(binary.AppendUvarint(out.AvailableBuffer(), uint64(len(buf)))); err == nil {
			_, err = out.Write(buf)
		}
		return err
	}
	for _, r := range i.requests {
		if err := write(&SnapshotRecord{Version: r.version, TimeMs: r.timeMs, Operation: &Operation{Request: r.id[:]}}); err != nil {
			return fmt.Errorf("write snapshot: %w", err)
		}
	}
	for key, r := range i.contentAndAudit() {
		if err := write(r); err != nil {
			return fmt.Errorf("write %v to snapshot: %w", key, err)
		}
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	_, err := w.Write(sum.Sum(nil))
	return err
}

// content returns each instance and each record with its key, a [consistency.Key] or
// [consistency.RecordKey].
func (i *image) content() iter.Seq2[any, *SnapshotRecord] {
	return func(yield func(any, *SnapshotRecord) bool) {
		for _, d := range i.datums {
			op := publishOperation(consistency.Publication{
				Service: d.Service, Publisher: d.Publisher, Instances: []*naming.Registration{d.Instance},
			})
			if !yield(d.Key, &SnapshotRecord{Version: d.Version.Time, Operation: op}) {
				return
			}
		}
		for _, r := range i.records {
			op := updateOperation(consistency.Update{RecordKey: r.RecordKey, Value: r.Value})
			if !yield(r.RecordKey, &SnapshotRecord{Version: r.Version, Operation: op}) {
				return
			}
		}
	}
}

// contentAndAudit returns the content, and then the lines of the audit.
func (i *image) contentAndAudit() iter.Seq2[any, *SnapshotRecord] {
	return func(yield func(any, *SnapshotRecord) bool) {
		for key, r := range i.content() {
			if !yield(key, r) {
				return
			}
		}
		for _, line := range i.lines {
			if !yield("the audit", &SnapshotRecord{Operation: &Operation{Format: auditFormat, Change: &Operation_Line{line}}}) {
				return
			}
		}
	}
}

// readSnapshot reads and verifies a whole snapshot of any release.
func readSnapshot(r io.Reader) (*image, error) {
	in := &hashingReader{in: bufio.NewReaderSize(r, 64<<10), sum: sha256.New()}
	if legacy.IsSnapshot(in.in) {
		state, err := legacy.ReadSnapshot(in.in)
		if err != nil {
			return nil, err
		}
		return legacyImage(state), nil
	}
	magic := make([]byte, len(snapshotMagic))
	got, err := io.ReadFull(in, magic)
	if string(magic[:got]) != snapshotMagic[:got] {
		return nil, errNoSnapshot
	}
	if err != nil {
		return nil, fmt.Errorf("read snapshot: %w", unexpectedEOF(err))
	}
	var header SnapshotHeader
	messages := messageReader{in: in}
	if err := messages.next(&header); err != nil {
		return nil, fmt.Errorf("read snapshot header: %w", unexpectedEOF(err))
	}
	i := &image{format: 1, index: header.Index, timeMs: header.TimeMs, cluster: header.Cluster}
	var newer error // reported only if the checksum matches: the format may be the damage
	for n := range header.Records {
		var record SnapshotRecord
		err := messages.next(&record)
		if err == nil {
			err = i.add(&record)
		}
		if errors.Is(err, errNewer) {
			newer = err
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read record %d of %d: %w", n+1, header.Records, unexpectedEOF(err))
		}
	}
	want := in.sum.Sum(nil)
	have := make([]byte, len(want))
	if _, err := io.ReadFull(in, have); err != nil {
		return nil, fmt.Errorf("read checksum: %w", unexpectedEOF(err))
	}
	if !bytes.Equal(have, want) {
		return nil, errors.New("the SHA-256 checksum does not match")
	}
	if _, err := in.ReadByte(); !errors.Is(err, io.EOF) {
		return nil, errors.New("there are bytes behind the checksum")
	}
	return i, newer
}

// add adds the content of a record.
func (i *image) add(r *SnapshotRecord) error {
	op := r.GetOperation()
	if op.GetChange() == nil && op.GetFormat() <= newestFormat && len(op.GetRequest()) == requestBytes {
		i.requests = append(i.requests, request{id: [requestBytes]byte(op.Request), timeMs: r.GetTimeMs(), version: r.GetVersion()})
		return nil
	}
	if err := checkFormat(op); err != nil {
		return err
	}
	i.format = max(i.format, op.GetFormat())
	if line := op.GetLine(); line != nil {
		line.redact()
		i.lines = append(i.lines, line)
		return nil
	}
	switch c := decodeChange(op).(type) {
	case consistency.Publication:
		if len(i.datums) == cap(i.datums) { // append grows a large slice in small steps
			i.datums = slices.Grow(i.datums, len(i.datums))
		}
		for _, one := range c.Instances {
			i.datums = append(i.datums, consistency.Datum{
				Key:     consistency.Key{Service: c.Service, Publisher: c.Publisher, Instance: one.Key()},
				Version: consistency.Version{Time: r.GetVersion()}, Instance: one,
			})
		}
	case consistency.Update:
		i.records = append(i.records, consistency.Record{RecordKey: c.RecordKey, Version: r.GetVersion(), Value: c.Value})
	default:
		return fmt.Errorf("%w: the operation stores nothing", errMalformed)
	}
	return nil
}

type countingWriter struct {
	out   io.Writer
	bytes int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.out.Write(p)
	c.bytes += int64(n)
	return n, err
}

// hashingReader hashes all bytes that are read.
type hashingReader struct {
	in  *bufio.Reader
	sum hash.Hash
	one [1]byte
}

func (h *hashingReader) Read(p []byte) (int, error) {
	n, err := h.in.Read(p)
	h.sum.Write(p[:n])
	return n, err
}

func (h *hashingReader) ReadByte() (byte, error) {
	b, err := h.in.ReadByte()
	if err == nil {
		h.one[0] = b
		h.sum.Write(h.one[:])
	}
	return b, err
}

// unexpectedEOF makes the end of a truncated file an unexpected one.
func unexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("the file is cut short: %w", io.ErrUnexpectedEOF)
	}
	return err
}

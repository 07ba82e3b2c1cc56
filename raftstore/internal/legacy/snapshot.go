package legacy

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

const (
	magic = "rollcall snapshot\n"
	// peekBytes is more than the magic line, the largest header and a checksum.
	peekBytes = 512
	// maxMessage limits the memory that one message of a damaged snapshot can take.
	maxMessage = 64 << 20
)

// IsSnapshot reports whether a file begins like a snapshot of the first release. It consumes
// nothing.
//
// Both encodings begin the header with two numbers. In the first release a number and a text
// follow, in later ones a text and a number. Empty fields are absent.
func IsSnapshot(in *bufio.Reader) bool {
	start, _ := in.Peek(peekBytes) // a shorter file gives fewer bytes
	start, ok := bytes.CutPrefix(start, []byte(magic))
	header, size := protowire.ConsumeBytes(start)
	var h SnapshotHeader
	if !ok || size < 0 || proto.Unmarshal(header, &h) != nil {
		return false
	}
	if h.GetFormat() < 1 || h.GetFormat() > Format || len(h.ProtoReflect().GetUnknown()) > 0 {
		return false // fields of another type count as unknown
	}
	// A later header with only the two numbers has the count of its records in the second.
	return h.GetRecords() > 0 || h.GetCluster() != "" || h.GetTimeMs() > 0 || h.GetIndex() > 0 && len(start)-size == sha256.Size
}

// ReadSnapshot reads and verifies a whole file that [IsSnapshot] accepts.
func ReadSnapshot(in *bufio.Reader) (*State, error) {
	sum := sha256.New()
	hashed := io.TeeReader(in, sum)
	if _, err := io.CopyN(io.Discard, hashed, int64(len(magic))); err != nil {
		return nil, cutShort(err)
	}
	var buf bytes.Buffer
	next := func(m proto.Message) error {
		prefix, err := in.Peek(binary.MaxVarintLen64) // at least the checksum follows
		if err != nil {
			return cutShort(err)
		}
		size, n := binary.Uvarint(prefix)
		if n <= 0 || size > maxMessage {
			return errors.New("its length is invalid")
		}
		buf.Reset()
		if _, err := io.CopyN(&buf, hashed, int64(n)+int64(size)); err != nil {
			return cutShort(err)
		}
		return proto.Unmarshal(buf.Bytes()[n:], m)
	}
	var h SnapshotHeader
	if err := next(&h); err != nil {
		return nil, fmt.Errorf("read snapshot header: %w", err)
	}
	s := NewState()
	s.Format, s.Index, s.TimeMs, s.Cluster = h.GetFormat(), h.GetIndex(), h.GetTimeMs(), h.GetCluster()
	for n := range h.GetRecords() {
		var r SnapshotRecord
		err := next(&r)
		if err == nil {
			err = s.add(&r)
		}
		if err != nil {
			return nil, fmt.Errorf("read record %d of %d: %w", n+1, h.GetRecords(), err)
		}
	}
	have := make([]byte, sha256.Size)
	if _, err := io.ReadFull(in, have); err != nil {
		return nil, fmt.Errorf("read checksum: %w", cutShort(err))
	}
	if !bytes.Equal(have, sum.Sum(nil)) {
		return nil, errors.New("the SHA-256 checksum does not match")
	}
	if _, err := in.ReadByte(); !errors.Is(err, io.EOF) {
		return nil, errors.New("there are bytes behind the checksum")
	}
	return s, nil
}

// add adds the content of a record.
func (s *State) add(r *SnapshotRecord) error {
	op := new(Operation)
	switch c := r.GetContent().(type) {
	case *SnapshotRecord_Request:
		_, err := s.requests.add(c.Request.GetRequest(), c.Request.GetTimeMs())
		return err
	case *SnapshotRecord_Instance:
		op.Change = &Operation_PutInstance{c.Instance}
	case *SnapshotRecord_Settings:
		op.Change = &Operation_PutSettings{c.Settings}
	case *SnapshotRecord_Override:
		op.Change = &Operation_PutOverride{c.Override}
	case *SnapshotRecord_Switch:
		op.Change = &Operation_PutSwitch{c.Switch}
	case *SnapshotRecord_Namespace:
		op.Change = &Operation_PutNamespace{c.Namespace}
	case *SnapshotRecord_Cluster:
		op.Change = &Operation_PutCluster{c.Cluster}
	}
	return s.change(op, r.GetVersion())
}

func cutShort(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("the file is cut short: %w", io.ErrUnexpectedEOF)
	}
	return err
}

package legacy

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"google.golang.org/protobuf/proto"
)

// The rules of the first release. Other values would give another state from the same log.
const (
	positionBits    = 16             // a version is index<<16 | position in the entry
	requestMemoryMs = 10 * 60 * 1000 // by the times in the commands
	maxRequests     = 1 << 19
)

// IsCommand reports whether a log entry has the encoding of the first release and a
// matching checksum.
func IsCommand(entry []byte) bool {
	const start = 1 + crc32.Size
	return len(entry) > start && (entry[0] == 2 || entry[0] == Format) &&
		binary.LittleEndian.Uint32(entry[1:]) == crc32.Checksum(entry[start:], crc32.MakeTable(crc32.Castagnoli))
}

// Apply applies a log entry. It skips operations that repeat a request. After an error the
// state must not be used.
func (s *State) Apply(index uint64, entry []byte) error {
	switch {
	case IsCommand(entry):
		entry = entry[1+crc32.Size:]
	case len(entry) > 0 && entry[0] == 1: // has no checksum
		entry = entry[1:]
	default:
		return errors.New("the checksum does not match")
	}
	var c Command
	if err := proto.Unmarshal(entry, &c); err != nil {
		return err
	}
	if n := len(c.GetOperations()); n == 0 || n > 1<<positionBits {
		return fmt.Errorf("it has %d operations", n)
	}
	s.Index, s.TimeMs = index, max(s.TimeMs, c.GetTimeMs())
	s.requests.expire(s.TimeMs)
	for n, op := range c.GetOperations() {
		var repeated bool
		var err error
		if len(op.GetRequest()) > 0 {
			repeated, err = s.requests.add(op.GetRequest(), s.TimeMs)
		}
		if err == nil && !repeated {
			err = s.change(op, index<<positionBits|uint64(n))
		}
		if err != nil {
			return fmt.Errorf("operation %d: %w", n, err)
		}
	}
	return nil
}

type requestID [16]byte

type request struct {
	id     requestID
	timeMs uint64
}

// requests are the ids of recent writes.
type requests struct {
	order []request // oldest first
	known map[requestID]bool
}

// add remembers an id, and reports whether it was known before.
func (r *requests) add(b []byte, timeMs uint64) (known bool, err error) {
	if len(b) != len(requestID{}) {
		return false, fmt.Errorf("a request id has %d bytes", len(b))
	}
	id := requestID(b)
	if r.known[id] {
		return true, nil
	}
	if len(r.order) >= maxRequests {
		r.dropOldest()
	}
	r.order, r.known[id] = append(r.order, request{id, timeMs}), true
	return false, nil
}

func (r *requests) expire(nowMs uint64) {
	for len(r.order) > 0 && r.order[0].timeMs+requestMemoryMs <= nowMs {
		r.dropOldest()
	}
}

func (r *requests) dropOldest() {
	delete(r.known, r.order[0].id)
	r.order = r.order[1:]
}

package httpapi

import (
	"bytes"
	"net/http"
	"time"
)

// streamed is the array in an answer whose elements a [stream] adds. JSON has no such byte.
const streamed = "[\x00]"

const (
	streamBuffer  = 64 << 10    // bytes that a stream collects before it writes
	streamTimeout = time.Minute // for each write, so that a long answer need not fit into the port's timeout
)

// stream writes an answer with one array of any length, without holding all its elements.
type stream struct {
	w            http.ResponseWriter
	pending      answer // its body is the part that is not written yet
	tail         []byte
	added, begun bool
}

// stream begins an answer whose body contains streamed.
func (q *request) stream(a answer) *stream {
	head, tail, _ := bytes.Cut(a.body, []byte{0})
	a.body = bytes.Clone(head)
	return &stream{w: q.w, pending: a, tail: tail}
}

func (s *stream) add(element raw) error {
	if s.added {
		s.pending.body = append(s.pending.body, ',')
	}
	if s.pending.body, s.added = append(s.pending.body, element...), true; len(s.pending.body) < streamBuffer {
		return nil
	}
	return s.flush()
}

func (s *stream) flush() error {
	_ = http.NewResponseController(s.w).SetWriteDeadline(time.Now().Add(streamTimeout)) // otherwise the port's stays
	if !s.begun {
		s.begun = true
		s.w.Header().Set("Content-Type", s.pending.contentType)
		s.w.WriteHeader(s.pending.status)
	}
	_, err := s.w.Write(s.pending.body)
	s.pending.body = s.pending.body[:0]
	return err
}

// end returns the result of the handler. An error after the first write breaks off the connection, so that
// the client cannot take a part for the whole.
func (s *stream) end(err error) (any, error) {
	s.pending.body = append(s.pending.body, s.tail...)
	if !s.begun {
		return s.pending, err
	}
	if err != nil || s.flush() != nil {
		panic(http.ErrAbortHandler)
	}
	return written{}, nil
}

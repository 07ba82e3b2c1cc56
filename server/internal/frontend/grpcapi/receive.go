package grpcapi

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	"rollcall/internal/wire"
	"rollcall/server/internal/request/admission"
)

// maxMessage is the largest request, in bytes (grpc.md 1.4).
const maxMessage = 10 << 20

// Flow control windows for requests, in bytes. They are fixed, because the library sizes dynamic ones with a ping after
// nearly every request. That of a call bounds what arrives without a reservation; each read widens it.
const (
	connWindow = 1 << 20
	callWindow = 64 << 10
)

// patientWait is a wait for memory that no SDK takes for a timeout.
const patientWait = time.Second

// transportStream is a call below the library's RecvMsg, which buffers a whole message before it tells its size.
// The library's stream has these methods, but no public interface declares them.
type transportStream interface {
	ReadMessageHeader(header []byte) error
	Read(n int) (mem.BufferSlice, error)
	WriteStatus(st *status.Status) error
}

// receiver reads the messages of one call within the node's budget. Call release when a message has been handled.
type receiver struct {
	conn        *conn
	stream      transportStream
	header      [5]byte // whether the message is compressed, and its size
	payload     wire.Payload
	reservation *admission.Reservation
	isStream    bool // the call is the stream of the connection
}

func newReceiver(ctx context.Context, c *conn) *receiver {
	return &receiver{conn: c, stream: grpc.ServerTransportStreamFromContext(ctx).(transportStream)}
}

// only reads the one message of a unary call.
func (r *receiver) only(ctx context.Context) error {
	err := r.next(ctx)
	if errors.Is(err, io.EOF) {
		return status.Error(codes.Internal, "the call has no request")
	}
	if err != nil {
		return err
	}
	_, err = r.reservation.Receive(func() (int, error) { return 0, r.stream.ReadMessageHeader(r.header[:]) })
	switch {
	case err == nil:
		return status.Error(codes.Internal, "the call has several requests: send one in each call")
	case errors.Is(err, io.EOF):
		return nil
	default:
		return err
	}
}

// next reads a message into the payload. It returns io.EOF at the end of the call. After [admission.ErrNoMemory] the
// message has been skipped, and after [admission.ErrTooSlow] the call has ended.
func (r *receiver) next(ctx context.Context) error {
	if err := r.stream.ReadMessageHeader(r.header[:]); err != nil {
		return err
	}
	declared := binary.BigEndian.Uint32(r.header[1:])
	if declared > maxMessage {
		const text = "grpc: received message larger than max (%d vs. %d)" // as the library words it
		return status.Errorf(codes.ResourceExhausted, text, declared, maxMessage)
	}
	if r.header[0] != 0 { // no SDK compresses, and the size would say nothing about the memory
		return status.Error(codes.Internal, "compressed requests are not supported: send them without grpc-encoding")
	}
	size := int(declared)
	if size > admission.FreeBytes {
		if err := r.reserve(ctx, size); err != nil {
			r.skip(size)
			return err
		}
	}
	message := make([]byte, size)
	for rest := message; len(rest) > 0; {
		n, err := r.reservation.Receive(func() (int, error) { return r.read(rest) })
		if err != nil {
			return err
		}
		rest = rest[n:]
	}
	if err := r.payload.Unmarshal(message); err != nil {
		return status.Errorf(codes.Internal, "grpc: failed to unmarshal the received message: %v", err)
	}
	return nil
}

func (r *receiver) reserve(ctx context.Context, size int) (err error) {
	c := r.conn
	known := c.stranger.allowed.Load() || c.server.guard.ObservesClients()
	began := time.Now()
	writes := c.begunWrites.Load()
	claim := admission.Claim{Bytes: int64(size), Stranger: !known}
	r.reservation, err = c.server.cfg.Budget.Reserve(ctx, claim, r.interrupt)
	// The client may have given up meanwhile, and this request must not undo the write that it has sent next.
	if time.Since(began) > patientWait && c.begunWrites.Load() != writes {
		r.release()
		return admission.ErrNoMemory
	}
	return err
}

// interrupt ends a call whose message arrives too slowly. The connection has the client's instances, so it stays open
// unless the call is its stream.
func (r *receiver) interrupt() {
	if r.isStream {
		r.conn.evict(admission.ErrTooSlow)
		return
	}
	_ = r.stream.WriteStatus(status.New(codes.ResourceExhausted, admission.ErrTooSlow.Error())) // it may have ended
}

// read fills the beginning of p.
func (r *receiver) read(p []byte) (int, error) {
	data, err := r.stream.Read(min(len(p), admission.PaceBytes))
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return 0, status.Error(codes.Internal, "the call ends within a message")
	}
	defer data.Free()
	return data.CopyTo(p), err
}

// skip discards a message, so that its sender gets an answer and no reset of its call.
func (r *receiver) skip(size int) {
	for ; size > 0; size -= callWindow {
		data, err := r.stream.Read(min(size, callWindow))
		if err != nil {
			return
		}
		data.Free()
	}
}

// endStream tells the client why its stream is read no further.
func (r *receiver) endStream(err error) {
	switch {
	case errors.Is(err, io.EOF):
	case errors.Is(err, admission.ErrNoMemory): // a message on the stream has no answer, so the client must begin again
		r.conn.evict(err)
		_ = r.stream.WriteStatus(status.New(codes.Unavailable, err.Error()))
	default:
		_ = r.stream.WriteStatus(status.Convert(err))
	}
}

// release ends the use of a message.
func (r *receiver) release() {
	r.reservation.Release()
	r.reservation = nil
	r.payload = wire.Payload{}
}

// evict closes the connection of a client that is probably alive.
func (c *conn) evict(reason error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.evictLocked(reason.Error())
}

package grpcapi

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding/gzip"

	"rollcall/internal/wire"
	"rollcall/push"
)

// useGzip selects gzip for the answers to a call, and returns false if the client does not accept it.
func useGzip(ctx context.Context) bool { return grpc.SetSendCompressor(ctx, gzip.Name) == nil }

// gzipStream compresses the payloads with a large list. gRPC marks each message as compressed or plain.
type gzipStream struct{ grpc.ServerStream }

func (s gzipStream) SendMsg(m any) (err error) {
	if p, ok := m.(*wire.Payload); ok {
		if m, err = s.prepare(p); err != nil {
			return err
		}
	}
	return s.ServerStream.SendMsg(m)
}

// prepare encodes a payload. The result suits every gzipStream.
func (s gzipStream) prepare(p *wire.Payload) (*grpc.PreparedMsg, error) {
	if p.HasLargeList() {
		return gzipped(p)
	}
	prepared := new(grpc.PreparedMsg)
	return prepared, prepared.Encode(s.ServerStream, p) // plain, as the stream was before useGzip
}

// encodedPushes keeps the last pushes for gzip streams. The subscribers of a list get a change with the same
// sequence number, so it is encoded once for all of them.
type encodedPushes [64]atomic.Pointer[encodedPush]

type encodedPush struct {
	seq           uint64
	lastRefTimeMs int64
	message       *grpc.PreparedMsg
}

// message returns a push in the form in which a stream sends it at the lowest cost.
func (e *encodedPushes) message(ss grpc.ServerStream, serverIP string, p push.Push) (any, error) {
	stream, ok := ss.(gzipStream)
	if !ok { // a payload refers to the list, and a prepared message would keep a copy of it
		return wire.NotifySubscriber(serverIP, p.Seq, p.Info), nil
	}
	slot := &e[p.Seq%uint64(len(e))]
	if known := slot.Load(); known != nil && known.seq == p.Seq && known.lastRefTimeMs == p.Info.LastRefTimeMs {
		return known.message, nil
	}
	message, err := stream.prepare(wire.NotifySubscriber(serverIP, p.Seq, p.Info))
	if err == nil {
		slot.Store(&encodedPush{p.Seq, p.Info.LastRefTimeMs, message})
	}
	return message, err
}

// gzipped returns a message that the library sends as [wire.Gzipped], marked as compressed. The
// library's compressor would compress a list again for each subscriber.
func gzipped(p *wire.Payload) (*grpc.PreparedMsg, error) {
	prepared := new(grpc.PreparedMsg)
	return prepared, prepared.Encode(gzipTemplate(), p.Gzip())
}

// gzipTemplate returns an ended stream that lends its codec and its compressor to prepared messages.
// It comes from a server without a listener, because the library has only two places for a compressor:
// the registry of the process, and a server that then uses it for clients without gzip too.
//
//nolint:gochecknoglobals // it is immutable
var gzipTemplate = sync.OnceValue(func() (template grpc.ServerStream) {
	s := grpc.NewServer(
		grpc.ForceServerCodecV2(wire.Codec{}),
		grpc.RPCCompressor(precompressed{}), //nolint:staticcheck // its replacement applies to the whole process
		grpc.UnknownServiceHandler(func(_ any, ss grpc.ServerStream) error {
			template = ss
			return nil
		}),
	)
	defer s.Stop()
	r := httptest.NewRequestWithContext(context.Background(), http.MethodPost, "/gzip/template", nil)
	r.ProtoMajor = 2
	r.Header.Set("Content-Type", "application/grpc")
	s.ServeHTTP(httptest.NewRecorder(), r)
	return template
})

// precompressed is the compressor for messages that are gzip streams already.
type precompressed struct{}

func (precompressed) Type() string { return gzip.Name }

func (precompressed) Do(w io.Writer, p []byte) error {
	_, err := w.Write(p)
	return err
}

package grpcapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding/gzip"

	"rollcall/server/wire"
)

// useGzip selects gzip for the answers to a call, and returns false if the client does not accept it.
func useGzip(ctx context.Context) bool { return grpc.SetSendCompressor(ctx, gzip.Name) == nil }

// gzipStream compresses the payloads with a large list. gRPC marks each message as compressed or plain.
type gzipStream struct{ grpc.ServerStream }

func (s gzipStream) SendMsg(m any) (err error) {
	var prepared *grpc.PreparedMsg
	if p := m.(*wire.Payload); p.HasLargeList() {
		prepared, err = gzipped(p)
	} else {
		prepared = new(grpc.PreparedMsg)
		err = prepared.Encode(s.ServerStream, p) // plain, as the stream was before useGzip
	}
	if err != nil {
		return err
	}
	return s.ServerStream.SendMsg(prepared)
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

// plainRequests refuses compressed requests. No SDK sends them, and they would multiply the memory
// that a caller can take before its login is checked.
type plainRequests struct{}

func (plainRequests) Type() string { return gzip.Name }

func (plainRequests) Do(io.Reader) ([]byte, error) {
	return nil, errors.New("compressed requests are not supported: send them without grpc-encoding")
}

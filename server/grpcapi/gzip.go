package grpcapi

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/gzip"

	"rollcall/server/wire"
)

//nolint:gochecknoinits // the library accepts compressors only during initialization
func init() { encoding.RegisterCompressor(gzipOnce{encoding.GetCompressor(gzip.Name)}) }

// useGzip selects gzip for the answers to a call, and returns false if the client does not accept it.
func useGzip(ctx context.Context) bool { return grpc.SetSendCompressor(ctx, gzip.Name) == nil }

// gzipStream sends each payload as [wire.Gzipped].
type gzipStream struct{ grpc.ServerStream }

func (s gzipStream) SendMsg(m any) error { return s.ServerStream.SendMsg(m.(*wire.Payload).Gzip()) }

// gzipOnce is the library's gzip compressor, except that it leaves [wire.Gzipped] messages
// unchanged. The library would compress a list again for each subscriber.
type gzipOnce struct{ encoding.Compressor }

func (g gzipOnce) Compress(w io.Writer) (io.WriteCloser, error) {
	return &gzipWriter{library: g.Compressor, out: w}, nil
}

// gzipWriter writes one message. A [wire.Gzipped] message arrives in a single call of Write.
type gzipWriter struct {
	library encoding.Compressor
	out     io.Writer
	zip     io.WriteCloser // nil unless the message is plain
}

func (w *gzipWriter) Write(p []byte) (n int, err error) {
	if w.zip == nil {
		if wire.IsGzip(p) {
			return w.out.Write(p)
		}
		if w.zip, err = w.library.Compress(w.out); err != nil {
			return 0, err
		}
	}
	return w.zip.Write(p)
}

func (w *gzipWriter) Close() error {
	if w.zip == nil {
		return nil
	}
	return w.zip.Close()
}

// plainRequests refuses compressed requests. No SDK sends them, and they would multiply the memory
// that a caller can take before its login is checked.
type plainRequests struct{}

func (plainRequests) Type() string { return gzip.Name }

func (plainRequests) Do(io.Reader) ([]byte, error) {
	return nil, errors.New("compressed requests are not supported: send them without grpc-encoding")
}

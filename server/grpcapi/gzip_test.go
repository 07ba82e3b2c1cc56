package grpcapi

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"

	"rollcall/server/wire"
)

func TestGzip_CompressedRequestsAreRefused(t *testing.T) {
	err := start(t).dial(t).Invoke(t.Context(), "/Request/request", &wire.Payload{Type: wire.TypeServerCheck}, new(wire.Payload), grpc.UseCompressor("gzip"))
	require.ErrorContains(t, err, "compressed requests are not supported")
}

// Other gRPC services and clients in the process use the same compressor.
func TestGzip_OtherMessagesAreCompressedAsUsual(t *testing.T) {
	var zipped bytes.Buffer
	compressor := encoding.GetCompressor("gzip")
	w, err := compressor.Compress(&zipped)
	require.NoError(t, err)
	inner, err := wire.Codec{}.Marshal(new(wire.Payload).Gzip())
	require.NoError(t, err)
	pieces := [][]byte{[]byte("a message that contains "), inner.Materialize()}
	for _, piece := range pieces {
		_, err = w.Write(piece)
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	r, err := compressor.Decompress(&zipped)
	require.NoError(t, err)
	plain, err := io.ReadAll(r)
	require.NoError(t, err)
	require.Equal(t, bytes.Join(pieces, nil), plain)
}

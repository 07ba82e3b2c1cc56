package grpcapi

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"

	"rollcall/naming"
	"rollcall/server/wire"
)

func TestGzip_CompressedRequestsAreRefused(t *testing.T) {
	err := start(t).dial(t).Invoke(t.Context(), "/Request/request", &wire.Payload{Type: wire.TypeServerCheck}, new(wire.Payload), grpc.UseCompressor("gzip"))
	require.ErrorContains(t, err, "compressed requests are not supported")
}

// Other gRPC servers and clients in the process use the registered compressor.
func TestGzip_TheLibrarysCompressorStaysRegistered(t *testing.T) {
	compressor := reflect.Indirect(reflect.ValueOf(encoding.GetCompressor("gzip")))
	require.Equal(t, "google.golang.org/grpc/encoding/gzip", compressor.Type().PkgPath())
}

// gzipRecorder decompresses messages, and passes on their bytes as they were sent.
type gzipRecorder chan []byte

func (gzipRecorder) Type() string { return "gzip" }

func (g gzipRecorder) Do(r io.Reader) ([]byte, error) {
	var sent bytes.Buffer
	z, err := gzip.NewReader(io.TeeReader(r, &sent))
	if err != nil {
		return nil, err
	}
	defer func() { g <- sent.Bytes() }()
	return io.ReadAll(z)
}

// The library's compressor would leave no text readable: only the list is compressed, and only once.
func TestGzip_AnswersAndPushesAreSentAsWireCompressedThem(t *testing.T) {
	n, sent := start(t), make(gzipRecorder, 16)
	var hosts []*naming.Instance
	for k := range 50 {
		hosts = append(hosts, host(fmt.Sprint("10.0.0.", k+1)))
	}
	n.set(t, service("s"), hosts...)
	c := n.dial(t, grpc.WithDecompressor(sent)) //nolint:staticcheck // its replacement applies to the whole process
	c.open(t)
	c.say(t, wire.TypeConnectionSetup, "{}")
	require.Contains(t, c.call(t, wire.TypeSubscribeService, named("s")+`,"subscribe":true}`), `"ip":"10.0.0.50"`)
	n.set(t, service("s"), hosts[1:]...)
	for _, typ := range []string{"SubscribeServiceResponse", "NotifySubscriberRequest"} {
		select {
		case message := <-sent:
			require.Contains(t, string(message), typ)
			require.NotContains(t, string(message), `"ip":"10.0.0.50"`)
		case <-time.After(time.Minute):
			require.Fail(t, "no compressed "+typ)
		}
	}
	c.call(t, wire.TypeSubscribeService, named("small")+`,"subscribe":true}`)
	n.set(t, service("small"), host("10.0.1.1"))
	require.Eventually(t, func() bool {
		return slices.ContainsFunc(c.messages(), func(p *wire.Payload) bool { return bytes.Contains(p.JSON(), []byte("10.0.1.1")) })
	}, time.Minute, time.Millisecond)
	for len(sent) > 0 {
		require.NotContains(t, string(<-sent), "10.0.1.1", "a small list is plain")
	}
}

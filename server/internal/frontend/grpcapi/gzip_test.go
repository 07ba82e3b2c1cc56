package grpcapi

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"

	"rollcall/internal/wire"
	"rollcall/naming"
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

// The subscribers share encoded pushes, and more lists change at once than the server keeps.
func TestGzip_EachSubscriberGetsTheListsOfItsServices(t *testing.T) {
	n, services := start(t), 2*len(encodedPushes{})
	clients := []*client{n.dial(t), n.dial(t)}
	for _, c := range clients {
		c.open(t)
		c.say(t, wire.TypeConnectionSetup, "{}")
		for k := range services {
			c.call(t, wire.TypeSubscribeService, named(fmt.Sprint("s", k))+`,"subscribe":true}`)
		}
	}
	for round := range 2 {
		for k := range services {
			n.set(t, service(fmt.Sprint("s", k)), host(fmt.Sprintf("10.0.%d.%d", round, k)))
		}
		for _, c := range clients {
			have := make(map[string]bool)
			require.Eventually(t, func() bool {
				for _, p := range c.messages() {
					list := gjson.GetBytes(p.JSON(), "serviceInfo")
					if name := list.Get("name").Str; list.Get("hosts.0.ip").Str == fmt.Sprintf("10.0.%d.%s", round, strings.TrimPrefix(name, "s")) {
						have[name] = true
					}
				}
				return len(have) == services
			}, time.Minute, time.Millisecond)
		}
	}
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
	var hosts []*naming.Registration
	for k := range 50 {
		hosts = append(hosts, host(fmt.Sprint("10.0.0.", k+1)))
	}
	n.set(t, service("s"), hosts...)
	c := n.dial(t, grpc.WithDecompressor(sent)) //nolint:staticcheck // its replacement applies to the whole process
	c.open(t)
	c.say(t, wire.TypeConnectionSetup, namingSetup)
	require.Contains(t, c.call(t, wire.TypeSubscribeService, named("s")+`,"subscribe":true}`), `"ip":"10.0.0.50"`)
	n.set(t, service("s"), hosts[1:]...)
	// The push that follows a subscription can overtake its answer.
	for awaited := []string{"SubscribeServiceResponse", "NotifySubscriberRequest"}; len(awaited) > 0; {
		select {
		case message := <-sent:
			awaited = slices.DeleteFunc(awaited, func(typ string) bool { return bytes.Contains(message, []byte(typ)) })
			require.NotContains(t, string(message), `"ip":"10.0.0.50"`)
		case <-time.After(time.Minute):
			require.Fail(t, "no compressed message", "of %v", awaited)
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

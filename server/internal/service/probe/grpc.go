package probe

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/protobuf/proto"
)

// Initial values of an HTTP/2 connection (RFC 9113 6.5.2).
const (
	headerTableSize = 4096
	initialWindow   = 65535
	maxFrame        = 16384
)

// grpcPrefix is the size of the flag and the length before a gRPC message, in bytes.
const grpcPrefix = 5

// grpcClient is the HTTP/2 state of a connection that makes one health call at a time. The
// clients of grpc-go and net/http need goroutines and buffers for each idle connection.
type grpcClient struct {
	framer        *http2.Framer // writes to pending, reads from source
	source        struct{ io.Reader }
	decoder       *hpack.Decoder // sets status
	status        string
	data          []byte
	headers, body []byte       // of every request
	pending       bytes.Buffer // frames that go out with the next request
	stream        uint32       // of the next call
	window        int          // bytes that may be sent or received; the connection ends before it needs flow control
}

// exchangeGRPC calls grpc.health.v1.Health/Check.
func exchangeGRPC(e Endpoint, c *connection, b *buffer) (r Result, reuse bool, err error) {
	if c.grpc == nil {
		if c.grpc, err = newGRPCClient(e); err != nil {
			return Result{}, false, &badSettings{error: err}
		}
	}
	status, data, err := c.grpc.call(c, b.Reader)
	if err != nil {
		return Result{}, false, err
	}
	return grpcResult(status, data, e.Settings.Value().Service), c.grpc.window > maxFrame, nil
}

func newGRPCClient(e Endpoint) (*grpcClient, error) {
	checker, scheme := e.Settings.Value(), "http"
	if checker.TLS {
		scheme = "https"
	}
	message, err := proto.Marshal(&grpc_health_v1.HealthCheckRequest{Service: checker.Service})
	if err != nil {
		return nil, err
	}
	var headers bytes.Buffer
	encoder := hpack.NewEncoder(&headers)
	encoder.SetMaxDynamicTableSize(0) // so that the same bytes are valid for every request
	for _, h := range [...][2]string{
		{":method", "POST"},
		{":scheme", scheme},
		{":authority", e.authority()},
		{":path", grpc_health_v1.Health_Check_FullMethodName},
		{"content-type", "application/grpc"},
		{"te", "trailers"},
		{"user-agent", "rollcall"},
	} {
		_ = encoder.WriteField(hpack.HeaderField{Name: h[0], Value: h[1]}) // writing to a buffer cannot fail
	}
	g := &grpcClient{
		stream: 1, window: initialWindow, headers: headers.Bytes(),
		body: append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...),
	}
	g.decoder = hpack.NewDecoder(headerTableSize, func(h hpack.HeaderField) {
		if h.Name == "grpc-status" {
			g.status = h.Value
		}
	})
	g.framer = http2.NewFramer(&g.pending, &g.source)
	g.framer.SetMaxReadFrameSize(maxFrame)
	g.framer.SetReuseFrames()
	_, _ = g.pending.WriteString(http2.ClientPreface)
	return g, g.framer.WriteSettings(http2.Setting{ID: http2.SettingEnablePush})
}

// call makes one call, and returns the header grpc-status and the body, which is valid until the next call.
func (g *grpcClient) call(w io.Writer, r *bufio.Reader) (status string, data []byte, err error) {
	framer, id := g.framer, g.stream
	g.source.Reader, g.status, g.data = r, "", g.data[:0]
	defer func() { g.source.Reader = nil }()
	flush := func() error {
		_, err := g.pending.WriteTo(w)
		return err
	}
	g.stream, g.window = id+2, g.window-len(g.body)
	err = cmp.Or(framer.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: g.headers, EndHeaders: true}),
		framer.WriteData(id, true, g.body), flush())
	for ended := false; err == nil && (!ended || r.Buffered() > 0); {
		var frame http2.Frame
		frame, err = framer.ReadFrame()
		switch f := frame.(type) {
		case *http2.SettingsFrame:
			if !f.IsAck() {
				err = cmp.Or(framer.WriteSettingsAck(), flush())
			}
		case *http2.PingFrame:
			err = framer.WritePing(true, f.Data)
		case *http2.HeadersFrame:
			ended, err = f.StreamEnded(), g.readHeaders(f)
		case *http2.DataFrame:
			g.data, ended = append(g.data, f.Data()...), f.StreamEnded()
			g.window -= int(f.Length)
		case *http2.RSTStreamFrame:
			if f.StreamID == id && !ended {
				err = fmt.Errorf("the server reset the call: %v", f.ErrCode)
			}
		case *http2.GoAwayFrame:
			if g.window = 0; f.LastStreamID < id {
				err = errors.New("the server is closing the connection")
			}
		}
	}
	return g.status, g.data, err
}

// readHeaders decodes a header block, which may continue in further frames.
func (g *grpcClient) readHeaders(f *http2.HeadersFrame) error {
	_, err := g.decoder.Write(f.HeaderBlockFragment())
	for ended := f.HeadersEnded(); !ended && err == nil; {
		var frame http2.Frame
		frame, err = g.framer.ReadFrame() // fails for any other type
		if more, ok := frame.(*http2.ContinuationFrame); ok {
			_, err = g.decoder.Write(more.HeaderBlockFragment())
			ended = more.HeadersEnded()
		}
	}
	return cmp.Or(err, g.decoder.Close())
}

func grpcResult(status string, data []byte, service string) Result {
	code, err := strconv.ParseUint(status, 10, 32)
	if err != nil {
		return Result{Class: Degraded, Text: "the response has no gRPC status"}
	}
	switch codes.Code(code) {
	case codes.OK:
	case codes.Unimplemented, codes.NotFound:
		return Result{Class: Misconfigured, Denied: DeniedService, Text: fmt.Sprintf("gRPC status %v: the server does not report the health of %q", codes.Code(code), service)}
	default:
		return Result{Class: Degraded, Text: "gRPC status " + codes.Code(code).String()}
	}
	reply := new(grpc_health_v1.HealthCheckResponse)
	if len(data) < grpcPrefix || proto.Unmarshal(data[grpcPrefix:], reply) != nil {
		return Result{Class: Degraded, Text: "unreadable answer"}
	}
	if reply.GetStatus() != grpc_health_v1.HealthCheckResponse_SERVING {
		return Result{Class: Failed, Text: reply.GetStatus().String()}
	}
	return Result{Class: Passed}
}

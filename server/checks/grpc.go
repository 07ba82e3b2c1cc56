package checks

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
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
	decoder       *hpack.Decoder
	headers, body []byte       // of every request
	pending       bytes.Buffer // frames that go out with the next request
	stream        uint32       // of the next call
	window        int          // bytes that may be sent or received; the connection ends before it needs flow control
}

// grpc calls grpc.health.v1.Health/Check.
func (p *prober) grpc(ctx context.Context, e endpoint) Result {
	return p.roundTrip(ctx, e, func(c *connection, rw *bufio.ReadWriter) (r Result, reuse bool, err error) {
		if c.grpc == nil {
			if c.grpc, err = newGRPCClient(e); err != nil {
				return Result{}, false, &badSettings{err}
			}
		}
		status, data, err := c.grpc.call(rw)
		if err != nil {
			return Result{}, false, err
		}
		return grpcResult(status, data, e.checker.Value().Service), c.grpc.window > maxFrame, nil
	})
}

func newGRPCClient(e endpoint) (*grpcClient, error) {
	checker, scheme := e.checker.Value(), "http"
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
		{":authority", e.address()},
		{":path", grpc_health_v1.Health_Check_FullMethodName},
		{"content-type", "application/grpc"},
		{"te", "trailers"},
		{"user-agent", "rollcall"},
	} {
		_ = encoder.WriteField(hpack.HeaderField{Name: h[0], Value: h[1]}) // writing to a buffer cannot fail
	}
	g := &grpcClient{
		decoder: hpack.NewDecoder(headerTableSize, nil), stream: 1, window: initialWindow, headers: headers.Bytes(),
		body: append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...),
	}
	_, _ = g.pending.WriteString(http2.ClientPreface)
	return g, http2.NewFramer(&g.pending, nil).WriteSettings(http2.Setting{ID: http2.SettingEnablePush})
}

// call makes one call, and returns the header grpc-status and the body.
func (g *grpcClient) call(rw *bufio.ReadWriter) (status string, data []byte, err error) {
	framer, id := http2.NewFramer(&g.pending, rw), g.stream
	framer.ReadMetaHeaders, framer.MaxHeaderListSize = g.decoder, maxAnswer
	framer.SetMaxReadFrameSize(maxFrame)
	flush := func() error {
		_, err := g.pending.WriteTo(rw)
		return cmp.Or(err, rw.Flush())
	}
	g.stream, g.window = id+2, g.window-len(g.body)
	err = cmp.Or(framer.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: g.headers, EndHeaders: true}),
		framer.WriteData(id, true, g.body), flush())
	for ended := false; err == nil && (!ended || rw.Reader.Buffered() > 0); {
		var frame http2.Frame
		frame, err = framer.ReadFrame()
		switch f := frame.(type) {
		case *http2.SettingsFrame:
			if !f.IsAck() {
				err = cmp.Or(framer.WriteSettingsAck(), flush())
			}
		case *http2.PingFrame:
			err = framer.WritePing(true, f.Data)
		case *http2.MetaHeadersFrame:
			for _, h := range f.Fields {
				if h.Name == "grpc-status" {
					status = h.Value
				}
			}
			ended = f.StreamEnded()
		case *http2.DataFrame:
			data, ended = append(data, f.Data()...), f.StreamEnded()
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
	return status, data, err
}

func grpcResult(status string, data []byte, service string) Result {
	code, err := strconv.ParseUint(status, 10, 32)
	if err != nil {
		return Result{Class: Degraded, Text: "the response has no gRPC status"}
	}
	switch codes.Code(code) {
	case codes.OK:
	case codes.Unimplemented, codes.NotFound:
		return Result{Class: Misconfigured, Text: fmt.Sprintf("gRPC status %v: the server does not report the health of %q", codes.Code(code), service)}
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

package integration

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	byteorder "encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"rollcall/integration/wire"
)

// Asker makes unary calls.
type Asker interface {
	Ask(kind string, body, answer any) error
}

// Succeed makes a call. A refusal is an error.
func Succeed(c Asker, kind string, body Fields) error {
	var r struct {
		ResultCode int
		Message    string
	}
	err := c.Ask(kind, body, &r)
	if err == nil && r.ResultCode != 200 {
		err = fmt.Errorf("%s: %s", kind, r.Message)
	}
	return err
}

// The times of the Java SDK.
const (
	SDKCall   = 3 * time.Second        // timeout of a call
	SDKIdle   = 5 * time.Second        // before a health check
	SDKChecks = 3                      // that fail before it reconnects
	SDKRedo   = 3 * time.Second        // period of the task that registers again
	SDKPause  = 100 * time.Millisecond // after a failed attempt to connect, for each tour of the servers
)

// LightConn is a gRPC client for thousands of connections beside a cluster on a small machine, where
// grpc-go takes nearly as much processor time as the nodes. It makes one call at a time, ignores
// pushes, and has no flow control: it can exchange 64 KB.
type LightConn struct {
	Socket     net.Conn
	out, block bytes.Buffer // frames to send; the headers of one request
	in         *bufio.Reader
	login      map[string]string
	callTime   time.Duration
	framer     *http2.Framer
	encoder    *hpack.Encoder
	stream     uint32 // of the next request
}

// ConnectLight is [DialLight] for a test that fails without the connection.
func ConnectLight(t *testing.T, addr string) *LightConn {
	t.Helper()
	c, err := DialLight(t.Context(), new(net.Dialer), addr, "", Secs(120))
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Socket.Close() })
	require.NoError(t, Succeed(c, "HealthCheckRequest", Fields{}))
	return c
}

// DialLight connects like an SDK: server check, stream, setup. The token may be empty.
func DialLight(
	ctx context.Context, dialer *net.Dialer, addr, token string, callTime time.Duration,
) (*LightConn, error) {
	socket, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	c := &LightConn{Socket: socket, in: bufio.NewReader(socket), stream: 1, callTime: callTime}
	if token != "" {
		c.login = map[string]string{"accessToken": token}
	}
	c.framer, c.encoder = http2.NewFramer(&c.out, c.in), hpack.NewEncoder(&c.block)
	_, _ = c.out.WriteString(http2.ClientPreface)
	if err = cmp.Or(c.framer.WriteSettings(), Succeed(c, "ServerCheckRequest", Fields{})); err == nil {
		err = c.send(streamPath, "ConnectionSetupRequest", Fields{"labels": Fields{"source": "sdk", "module": "naming"}})
	}
	if err != nil {
		_ = socket.Close()
		return nil, err
	}
	return c, nil
}

// Idle discards what arrives for a time. It returns an error if the connection ends.
func (c *LightConn) Idle(d time.Duration) error {
	for until := time.Now().Add(d); ; {
		if err := c.Socket.SetDeadline(until); err != nil {
			return err
		}
		if _, err := c.in.Peek(1); errors.Is(err, os.ErrDeadlineExceeded) {
			return nil
		}
		if _, err := c.framer.ReadFrame(); err != nil {
			return err
		}
	}
}

// send begins a call.
func (c *LightConn) send(path, kind string, body any) error {
	data, err := ToJSON(body)
	if err == nil {
		data, err = wire.Codec{}.Marshal(&wire.Payload{Type: kind, Headers: c.login, Body: data})
	}
	if err != nil {
		return err
	}
	c.block.Reset()
	for _, h := range [...][2]string{
		{":method", "POST"}, {":scheme", "http"}, {":authority", "node"}, {":path", path}, {"content-type", "application/grpc"}, {"te", "trailers"},
	} {
		_ = c.encoder.WriteField(hpack.HeaderField{Name: h[0], Value: h[1]}) // writing to a buffer cannot fail
	}
	message := append(byteorder.BigEndian.AppendUint32([]byte{0}, uint32(len(data))), data...)
	err = cmp.Or(c.framer.WriteHeaders(http2.HeadersFrameParam{StreamID: c.stream, BlockFragment: c.block.Bytes(), EndHeaders: true}),
		c.framer.WriteData(c.stream, path == unaryPath, message))
	c.stream += 2
	if err = cmp.Or(err, c.Socket.SetDeadline(time.Now().Add(c.callTime))); err == nil {
		_, err = c.out.WriteTo(c.Socket)
	}
	return err
}

// Ask is like [Conn.Ask].
func (c *LightConn) Ask(kind string, body, answer any) error {
	const prefix = 5 // flag and length of a gRPC message
	stream := c.stream
	if err := c.send(unaryPath, kind, body); err != nil {
		return err
	}
	for message := []byte(nil); ; {
		frame, err := c.framer.ReadFrame()
		if err != nil {
			return err
		}
		if frame.Header().StreamID != stream {
			continue
		}
		switch f := frame.(type) {
		case *http2.DataFrame:
			message = append(message, f.Data()...)
		case *http2.RSTStreamFrame:
			return fmt.Errorf("%s: %v", kind, f.ErrCode)
		case *http2.HeadersFrame:
			if f.StreamEnded() {
				var p wire.Payload
				err := wire.Codec{}.Unmarshal(message[min(prefix, len(message)):], &p)
				return cmp.Or(err, json.Unmarshal(p.Body, answer))
			}
		}
	}
}

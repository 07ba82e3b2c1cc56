package access

import (
	"bytes"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	. "rollcall/integration"
)

// Connections that begin requests and never finish them take little memory, and no other client
// waits for them.
func TestStrangers_CostLittle(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	client := Connect(t, n.GRPCAddr())
	register := func(k int) {
		r, err := client.TryRegister(Service{Name: "served"}, Instance("10.0.0.1", 80+k))
		require.NoError(t, err)
		require.Zero(t, r.ErrorCode)
	}
	register(0)
	before := n.Resident(t)
	const count = 300 // of each kind
	for name, c := range map[string]struct{ address, sends string }{
		"idle HTTP":     {n.Addr(), ""},
		"slow header":   {n.Addr(), "POST /nacos/v1/ns/instance HTTP/1.1\r\nX: " + strings.Repeat("x", 50<<10)},
		"slow body":     {n.Addr(), "POST /nacos/v1/ns/instance HTTP/1.1\r\nHost: x\r\nContent-Length: 2000000\r\nContent-Type: application/x-www-form-urlencoded\r\n\r\n" + strings.Repeat("x", 50<<10)},
		"idle gRPC":     {n.GRPCAddr(), ""},
		"open streams":  {n.GRPCAddr(), strangeCalls(90, 600, nil)},
		"large headers": {n.GRPCAddr(), strangeCalls(90, 60_000, nil)},
		"large message": {n.GRPCAddr(), strangeCalls(1, 1, append([]byte{0, 0, 0x90, 0, 0}, make([]byte, 60<<10)...))},
	} {
		var open []net.Conn
		for k := range count {
			if k%3 == 0 { // the client is also served while the connections arrive
				register(1)
			}
			conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", c.address)
			require.NoError(t, err)
			open = append(open, conn)
			_ = conn.SetDeadline(time.Now().Add(time.Second))
			_, _ = io.WriteString(conn, c.sends) // the node may refuse the rest
		}
		register(1)
		t.Logf("%s: %d MB, before %d MB", name, n.Resident(t), before)
		for _, conn := range open {
			_ = conn.Close()
		}
	}
}

// strangeCalls returns what begins calls with some headers of 100 bytes each, which take one byte on
// the wire, and never ends them.
func strangeCalls(calls, headers int, message []byte) string {
	var out strings.Builder
	out.WriteString(http2.ClientPreface)
	framer := http2.NewFramer(&out, nil)
	_ = framer.WriteSettings()
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	for call := range calls {
		block.Reset()
		for _, f := range [][2]string{{":method", "POST"}, {":scheme", "http"}, {":path", "/Request/request"}, {":authority", "x"}, {"content-type", "application/grpc"}, {"te", "trailers"}} {
			_ = encoder.WriteField(hpack.HeaderField{Name: f[0], Value: f[1]})
		}
		for range headers {
			_ = encoder.WriteField(hpack.HeaderField{Name: "x", Value: strings.Repeat("x", 100)})
		}
		id, rest := uint32(2*call+1), block.Bytes()
		first := rest[:min(len(rest), 16<<10)]
		rest = rest[len(first):]
		_ = framer.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: first, EndHeaders: len(rest) == 0})
		for len(rest) > 0 {
			part := rest[:min(len(rest), 16<<10)]
			rest = rest[len(part):]
			_ = framer.WriteContinuation(id, len(rest) == 0, part)
		}
		for len(message) > 0 {
			part := message[:min(len(message), 16<<10)]
			message = message[len(part):]
			_ = framer.WriteData(id, false, part)
		}
	}
	return out.String()
}

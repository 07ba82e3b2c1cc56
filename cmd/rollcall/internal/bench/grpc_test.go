package bench

import (
	"context"
	"encoding/json"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"rollcall/internal/wire"
)

// unregistering starts a gRPC server that knows no connection, like a node behind a proxy of single calls.
// It returns the address of the main port, which is not open.
func unregistering(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s := grpc.NewServer(grpc.ForceServerCodecV2(wire.Codec{}), grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		if err := stream.RecvMsg(new(wire.Payload)); err != nil {
			return err
		}
		return stream.SendMsg(payload("ErrorResponse", `{"resultCode":500,"errorCode":301}`))
	}))
	go func() { _ = s.Serve(l) }()
	t.Cleanup(s.Stop)
	return "127.0.0.1:" + strconv.Itoa(l.Addr().(*net.TCPAddr).Port-portOffset)
}

func TestSplitToken_KeepsTLS(t *testing.T) {
	t.Parallel()
	for _, server := range []string{"rc_1@https://n1", "https://rc_1@n1"} {
		token, plain := splitToken(server)
		require.Equal(t, []string{"rc_1", "https://n1"}, []string{token, plain})
	}
}

func TestBench_ShowsNoCredential(t *testing.T) {
	t.Parallel()
	addr := unregistering(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, login := range []string{"rc_hidden@", "ann:hidden@", "ann:a@hidden@", "http://ann:hidden@"} {
		_, err := Run(ended, short(login+addr, "register"))
		require.ErrorContains(t, err, "connect to login@"+addr)
		require.NotContains(t, err.Error(), "hidden")

		cfg := short(addr, "fanout")
		cfg.Beside = []string{login + addr}
		r, _ := oneByOne(func(ctx context.Context, own Config) (*Result, error) {
			if own.Beside != nil {
				return new(Result), nil
			}
			return fanout(ctx, own)
		})(ended, cfg)
		require.EqualValues(t, 1, r.Beside[0].Errors)
		encoded, err := json.Marshal(r)
		require.NoError(t, err)
		require.NotContains(t, string(encoded), "hidden")
	}
}

func TestRefusal_WithoutPermission_NamesTheToken(t *testing.T) {
	require.ErrorContains(t, refusal(payload("ErrorResponse", `{"resultCode":500,"errorCode":403}`)), "TOKEN@")
	require.NotContains(t, refusal(payload("ErrorResponse", `{"resultCode":500,"errorCode":301}`)).Error(), "TOKEN@")
}

func TestConnect_SetupTimesOut_NamesTheProxy(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	_, err := connect(ctx, unregistering(t))
	require.ErrorContains(t, err, "docs/operate/proxy.md")
}

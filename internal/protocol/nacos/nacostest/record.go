package nacostest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"rollcall/internal/wire"
)

// nacosDelay is the time in which Nacos shows a write or a connection.
const nacosDelay = 1500 * time.Millisecond

// recorder forwards requests to a real server, which sees it as the application orders.
type recorder struct {
	t              *testing.T
	file           *os.File
	address, token string
	conn           *grpc.ClientConn
}

func newRecorder(t *testing.T, path, address, token string) *recorder {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o750))
	file, err := os.Create(path)
	require.NoError(t, err)
	conn, err := grpc.NewClient(grpcAddress(address), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{})))
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = conn.Close(), file.Close() })
	both := &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}
	stream, err := conn.NewStream(t.Context(), both, "/BiRequestStream/requestBiStream")
	require.NoError(t, err)
	setup := []byte(`{"clientVersion":"Recorder:v1","labels":{"source":"sdk","module":"config","AppName":"orders"}}`)
	require.NoError(t, stream.SendMsg(&wire.Payload{Type: wire.TypeConnectionSetup, Body: [][]byte{setup}}))
	go func() { // Nacos closes a connection that does not answer its probes, unless it is active
		for range time.Tick(nacosDelay) {
			check := &wire.Payload{Type: wire.TypeHealthCheck, Body: [][]byte{[]byte("{}")}}
			if conn.Invoke(t.Context(), "/Request/request", check, new(wire.Payload)) != nil {
				return
			}
		}
	}()
	<-time.After(nacosDelay)
	return &recorder{t, file, address, token, conn}
}

func (r *recorder) record(request string, write bool, forward func() (string, error)) string {
	answer, err := forward()
	answer = strings.TrimSpace(strings.ReplaceAll(answer, "\n", " "))
	if err == nil {
		_, err = fmt.Fprintf(r.file, "%s\n%s\n\n", request, answer)
	}
	if err != nil {
		r.t.Error(err)
	}
	if write {
		<-time.After(nacosDelay)
	}
	return answer
}

func (r *recorder) forwardHTTP(in *http.Request) (string, error) {
	form := strings.NewReader(in.PostForm.Encode())
	out, err := http.NewRequestWithContext(r.t.Context(), in.Method, "http://"+r.address+in.RequestURI, form)
	if err != nil {
		return "", err
	}
	out.Header = in.Header.Clone()
	if !strings.HasSuffix(in.URL.Path, "/login") {
		out.Header.Set("Authorization", "Bearer "+r.token)
	}
	answer, err := http.DefaultClient.Do(out)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	return fmt.Sprintf("%d %s", answer.StatusCode, body), err
}

func (r *recorder) forwardGRPC(ctx context.Context, p *wire.Payload) (string, error) {
	p.Headers = []wire.Header{{Name: "accessToken", Value: r.token}}
	answer := new(wire.Payload)
	err := r.conn.Invoke(ctx, "/Request/request", p, answer)
	return answer.Type + " " + string(answer.JSON()), err
}

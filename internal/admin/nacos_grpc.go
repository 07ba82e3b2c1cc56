package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"rollcall/internal/wire"
)

const (
	grpcOffset       = 1000 // from the main port to the gRPC port (grpc.md 1.3)
	codeUnregistered = 301  // the server does not know the connection (grpc.md 2.7)
)

// configRPC makes one gRPC request about a configuration, on a connection of its own.
func (c *Client) configRPC(ctx context.Context, requestType string, body map[string]any) (out NacosConfig, err error) {
	port, _ := strconv.Atoi(cmp.Or(c.base.Port(), "8848")) // New has checked it
	at := net.JoinHostPort(c.base.Hostname(), strconv.Itoa(port+grpcOffset))
	defer func() {
		if err != nil {
			err = fmt.Errorf("ask %s over gRPC: %w", at, err)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	token := c.currentToken()
	if l, ok := c.http.Transport.(*nacosLogin); ok {
		if token, err = l.token(ctx, ""); err != nil {
			return out, err
		}
	}
	secure := insecure.NewCredentials()
	if c.base.Scheme == "https" {
		secure = credentials.NewTLS(c.tls)
	}
	conn, err := grpc.NewClient("passthrough:///"+at, grpc.WithTransportCredentials(secure), grpc.WithNoProxy(),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{}), grpc.MaxCallRecvMsgSize(wire.MaxAnswer)))
	if err != nil {
		return out, err
	}
	defer func() { _ = conn.Close() }()
	payload := func(typ string, body map[string]any) *wire.Payload {
		b, _ := json.Marshal(body) // strings always encode
		// No gray release is meant for this address.
		return &wire.Payload{Type: typ, ClientIP: "0.0.0.0", Headers: []wire.Header{{Name: "accessToken", Value: token}}, Body: [][]byte{b}}
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, wire.StreamPath)
	if err != nil {
		return out, err
	}
	labels := map[string]string{"source": "sdk", "module": "config", "AppName": wire.LinkApp}
	setup := map[string]any{"clientVersion": wire.ClientVersion, "tenant": body["tenant"], "labels": labels}
	if err := stream.SendMsg(payload(wire.TypeConnectionSetup, setup)); err != nil {
		return out, err
	}
	query := payload(requestType, body)
	for retry := time.Tick(20 * time.Millisecond); ; <-retry { // until the server has processed the setup
		p := new(wire.Payload)
		if err := conn.Invoke(ctx, wire.CallPath, query, p); err != nil {
			return out, err
		}
		var answer struct {
			NacosConfig
			ErrorCode int
			Message   string
		}
		switch err := json.Unmarshal(p.JSON(), &answer); {
		case err != nil || answer.ErrorCode == 0:
			return answer.NacosConfig, err
		case answer.ErrorCode == http.StatusForbidden:
			return out, fmt.Errorf("%w: %s", ErrNotAllowed, answer.Message)
		case answer.ErrorCode != codeUnregistered:
			return out, fmt.Errorf("error %d: %s", answer.ErrorCode, answer.Message)
		}
	}
}

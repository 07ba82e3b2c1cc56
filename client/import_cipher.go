package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"rollcall/naming"
	"rollcall/server/wire"
)

// cipherText reads a configuration on a path of clients, which does not decrypt it. Before 3.x only gRPC
// is such a path.
func (r *NacosReader) cipherText(ctx context.Context, k naming.ServiceKey) (NacosConfig, error) {
	if r.v3 {
		var out struct{ Data NacosConfig }
		err := r.admin.call(ctx, http.MethodGet, "/nacos/v3/client/cs/config", r.query(k), &out)
		return out.Data, err
	}
	port, _ := strconv.Atoi(cmp.Or(r.admin.base.Port(), "8848")) // NewAdmin has checked it
	at := net.JoinHostPort(r.admin.base.Hostname(), strconv.Itoa(port+DefaultConfig().GRPCOffset))
	out, err := r.queryGRPC(ctx, at, k)
	if err != nil {
		return out, fmt.Errorf("ask %s over gRPC: %w", at, err)
	}
	return out, nil
}

// queryGRPC reads one configuration on a connection of its own.
func (r *NacosReader) queryGRPC(ctx context.Context, at string, k naming.ServiceKey) (out NacosConfig, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	token := r.admin.currentToken()
	if l, ok := r.admin.http.Transport.(*nacosLogin); ok {
		if token, err = l.token(ctx, ""); err != nil {
			return out, err
		}
	}
	secure := insecure.NewCredentials()
	if r.admin.base.Scheme == "https" {
		secure = credentials.NewTLS(&tls.Config{MinVersion: tls.VersionTLS12})
	}
	conn, err := grpc.NewClient("passthrough:///"+at, grpc.WithTransportCredentials(secure), grpc.WithNoProxy(),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{}), grpc.MaxCallRecvMsgSize(maxAnswer)))
	if err != nil {
		return out, err
	}
	defer func() { _ = conn.Close() }()
	payload := func(typ string, body request) *wire.Payload {
		b, _ := json.Marshal(body) // strings always encode
		// No gray release is meant for this address.
		return &wire.Payload{Type: typ, ClientIP: "0.0.0.0", Headers: []wire.Header{{Name: "accessToken", Value: token}}, Body: [][]byte{b}}
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, streamPath)
	if err != nil {
		return out, err
	}
	setup := request{"clientVersion": grpcAgent, "tenant": r.tenant(), "labels": map[string]string{"source": "sdk", "module": "config"}}
	if err := stream.SendMsg(payload(wire.TypeConnectionSetup, setup)); err != nil {
		return out, err
	}
	query := payload(wire.TypeConfigQuery, request{"module": "config", "tenant": r.tenant(), "group": k.Group, "dataId": k.Name})
	for retry := time.Tick(20 * time.Millisecond); ; <-retry { // until the server has processed the setup
		p := new(wire.Payload)
		if err := conn.Invoke(ctx, callPath, query, p); err != nil {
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
		case answer.ErrorCode != codeUnregistered:
			return out, fmt.Errorf("error %d: %s", answer.ErrorCode, answer.Message)
		}
	}
}

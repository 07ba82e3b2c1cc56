package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"rollcall/internal/protocol/applied"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/system/socket"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// Names of abilities (grpc.md 2, 3).
const (
	abilityPersistent = "supportPersistentInstanceByGrpc"
	abilityFuzzyWatch = "fuzzyWatch"
)

// grpcSession is one connection over gRPC. It uses one transport and never dials again,
// because the server ties registrations and subscriptions to the transport.
type grpcSession struct {
	*connState
	conn      *grpc.ClientConn
	stream    grpc.ClientStream
	ip        string // of this end
	abilities map[string]bool
	ackedCh   chan struct{}  // closed when abilities are set
	wg        sync.WaitGroup // the stream's reader
	sending   sync.Mutex     // the stream allows one sender at a time

	presented   string // see presentToken
	presentedAt time.Time
}

// openGRPC connects to a server and blocks until the connection is set up.
func (c *Client) openGRPC(ctx context.Context, state *connState) (connection, error) {
	s := &grpcSession{connState: state, ackedCh: make(chan struct{})}
	if err := s.open(ctx); err != nil {
		s.end(err)
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *grpcSession) open(ctx context.Context) error {
	secure := insecure.NewCredentials()
	if s.client.cfg.TLS != nil {
		t := s.client.cfg.TLS.Clone()
		if t.ServerName == "" {
			t.ServerName = s.server.host
		}
		secure = credentials.NewTLS(t)
	}
	var dialled atomic.Bool
	conn, err := grpc.NewClient("passthrough:///"+s.server.address(s.client.cfg.GRPCOffset),
		grpc.WithTransportCredentials(secure),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			if dialled.Swap(true) {
				return nil, errors.New("the session has lost its transport")
			}
			return socket.Dial(ctx, "tcp", address)
		}),
		grpc.WithNoProxy(), grpc.WithDisableServiceConfig(), grpc.WithDisableRetry(), grpc.WithDisableHealthCheck(),
		grpc.WithIdleTimeout(0),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{}), grpc.MaxCallRecvMsgSize(wire.MaxAnswer), grpc.MaxCallSendMsgSize(wire.MaxAnswer)))
	if err != nil {
		return err
	}
	s.conn = conn
	if err := s.check(ctx); err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { s.end(context.Cause(ctx)) })
	defer stop()
	s.stream, err = conn.NewStream(s.ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, wire.StreamPath)
	if err != nil {
		return fmt.Errorf("open the stream: %w", err)
	}
	labels := map[string]string{"source": "sdk", "module": wire.ModuleNaming, "AppName": s.client.cfg.App}
	labels[applied.SelfLabel] = s.client.identity
	for name, value := range s.client.cfg.Labels {
		labels["app_"+name] = value
	}
	abilities := map[string]bool{
		abilityFuzzyWatch: true, naming.MetaStart: true, applied.Name: true, clienthook.TokenRequest: true,
	}
	if s.client.hooks.Deferred {
		abilities[applied.Deferred] = true
	}
	maps.Copy(abilities, s.client.hooks.Abilities)
	if err := s.send(wire.TypeConnectionSetup, request{
		"clientVersion": wire.ClientVersion, "tenant": s.client.cfg.Namespace, "module": "internal", "labels": labels,
		"abilityTable": abilities,
	}); err != nil {
		return fmt.Errorf("send the setup: %w", err)
	}
	s.wg.Go(s.read)
	if err := s.ready(ctx); err != nil || s.client.hooks.Admit == nil {
		return err
	}
	return s.client.hooks.Admit(s.abilities)
}

// check makes the first call, which returns the connection id.
func (s *grpcSession) check(ctx context.Context) error {
	var p peer.Peer
	answer, err := s.invoke(ctx, wire.TypeServerCheck, request{"module": "internal"}, grpc.Peer(&p))
	if err != nil {
		return err
	}
	var head struct {
		ConnectionID wire.Str  `json:"connectionId"`
		Negotiates   wire.Bool `json:"supportAbilityNegotiation"`
	}
	if err := json.Unmarshal(answer.body, &head); err != nil {
		return fmt.Errorf("decode the answer to %s: %w", wire.TypeServerCheck, err)
	}
	if s.id = string(head.ConnectionID); !head.Negotiates.Value {
		close(s.ackedCh) // without abilities
	}
	if p.LocalAddr != nil {
		s.ip, _, _ = net.SplitHostPort(p.LocalAddr.String())
	}
	s.ip = cmp.Or(s.client.hooks.Address, s.ip)
	return nil
}

// ready blocks until the server has processed the setup.
func (s *grpcSession) ready(ctx context.Context) error {
	select {
	case <-s.ackedCh:
	case <-s.ctx.Done():
		return context.Cause(s.ctx)
	case <-ctx.Done():
		return fmt.Errorf("the server has not acknowledged the setup: %w", context.Cause(ctx))
	}
	if s.abilities != nil {
		return nil
	}
	// Servers before 2.3 do not acknowledge the setup (grpc.md 2.2).
	ticker := time.NewTicker(s.client.cfg.BackoffMin)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if err := s.health(ctx); !hasCode(err, codeUnregistered) {
			return err
		}
	}
}

func (s *grpcSession) close() {
	s.end(ErrClosed)
	if s.conn != nil {
		_ = s.conn.Close()
	}
	s.wg.Wait()
}

func (s *grpcSession) health(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.client.cfg.HealthTimeout)
	defer cancel()
	_, err := s.invoke(ctx, wire.TypeHealthCheck, request{"module": "internal"})
	return err
}

// presentInterval is the time after which an idle client notices that its token was revoked, and logs in again.
const presentInterval = 20 * time.Second

// presentToken sends a new token to a Rollcall server, which would otherwise stop its pushes when the previous one
// ends. Only the connector calls it.
func (s *grpcSession) presentToken() {
	token := s.client.auth.current()
	if token == "" || !s.abilities[clienthook.TokenRequest] ||
		token == s.presented && time.Since(s.presentedAt) < presentInterval {
		return
	}
	s.presented, s.presentedAt = token, time.Now()
	ctx, cancel := context.WithTimeout(s.ctx, s.client.cfg.HealthTimeout)
	defer cancel()
	if _, err := s.call(ctx, clienthook.TokenRequest, request{}); hasCode(err, codeForbidden) {
		s.log.Warn("the server refuses the token", "err", err)
	}
}

// call makes a call, and repeats it after a new login if the server refuses the token.
func (s *grpcSession) call(ctx context.Context, typ string, body any) (*message, error) {
	token := s.client.auth.current()
	answer, err := s.invoke(ctx, typ, body)
	if s.client.auth.renewed(ctx, s.server, token, err) {
		answer, err = s.invoke(ctx, typ, body)
	}
	return answer, err
}

// invoke makes one call. The refusal of a server is a *ServerError, and comes with the answer.
func (s *grpcSession) invoke(ctx context.Context, typ string, body any, options ...grpc.CallOption) (*message, error) {
	b, err := json.Marshal(body)
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", typ, err)
	}
	q := &wire.Payload{Type: typ, ClientIP: s.ip, Headers: s.headers(typ), Body: [][]byte{b}}
	p := new(wire.Payload)
	if err := s.conn.Invoke(ctx, wire.CallPath, q, p, options...); err != nil {
		if status.Code(err) == codes.Unavailable {
			s.end(fmt.Errorf("transport failed: %w", err))
		}
		if status.Code(err) == codes.ResourceExhausted && typ == wire.TypeConfigPublish {
			text := "the content is too large: " + status.Convert(err).Message()
			return nil, &ServerError{Server: s.server.String(), Request: typ, Code: http.StatusRequestEntityTooLarge, Message: text}
		}
		return nil, fmt.Errorf("%s: %w", typ, err)
	}
	s.answered()
	answer, err := decodeMessage(p.JSON())
	if err != nil {
		return nil, fmt.Errorf("decode the answer to %s: %w", typ, err)
	}
	switch answer.typ = p.Type; {
	case answer.resultCode != 200:
		return answer, &ServerError{Server: s.server.String(), Request: typ, Code: answer.code, Message: answer.text}
	case p.Type != answerTo(typ):
		return nil, fmt.Errorf("answer to %s has type %q, not %s", typ, p.Type, answerTo(typ))
	}
	return answer, nil
}

// answerTo returns the type of the answer to a type of request.
func answerTo(typ string) string {
	switch typ {
	case wire.TypeServiceQuery:
		return wire.TypeQueryAnswer
	case wire.TypePersistentInstance:
		return wire.TypeInstanceAnswer
	case wire.TypeConfigListen:
		return wire.TypeConfigListenAnswer
	}
	return strings.TrimSuffix(typ, "Request") + "Response"
}

func (s *grpcSession) headers(typ string) []wire.Header {
	switch typ {
	case wire.TypeServerCheck, wire.TypeHealthCheck, wire.TypeConnectionSetup:
		return nil
	}
	h := []wire.Header{{Name: "app", Value: s.client.cfg.App}}
	if token := s.client.auth.current(); token != "" {
		h = append(h, wire.Header{Name: "accessToken", Value: token})
	}
	if typ == wire.TypeBatchInstance {
		if earlier := s.client.copyConns.before(s.id); len(earlier) > 0 {
			h = append(h, wire.Header{Name: wire.LinkReplacesHeader, Value: strings.Join(earlier, ",")})
		}
	}
	return h
}

// send sends a message on the stream.
func (s *grpcSession) send(typ string, body request) error {
	b, err := json.Marshal(body)
	if err != nil {
		return fmt.Errorf("encode %s: %w", typ, err)
	}
	return s.sendJSON(typ, b)
}

func (s *grpcSession) sendJSON(typ string, b []byte) error {
	s.sending.Lock()
	defer s.sending.Unlock()
	return s.stream.SendMsg(&wire.Payload{Type: typ, ClientIP: s.ip, Body: [][]byte{b}})
}

// read handles the messages of the server until the stream ends, and then ends the
// session.
func (s *grpcSession) read() {
	for {
		p := new(wire.Payload)
		if err := s.stream.RecvMsg(p); err != nil {
			s.end(fmt.Errorf("stream closed: %w", err))
			return
		}
		s.answered()
		ack, err := s.handle(p)
		if err != nil {
			s.log.Warn("invalid message from the server", "type", p.Type, "err", err)
		}
		var head struct {
			RequestID wire.Str `json:"requestId"`
		}
		if ack == "" || json.Unmarshal(p.JSON(), &head) != nil || head.RequestID == "" {
			continue
		}
		if err := s.send(ack, request{"resultCode": 200, "errorCode": 0, "requestId": head.RequestID, "success": true}); err != nil {
			s.end(fmt.Errorf("stream closed: %w", err))
			return
		}
	}
}

// handle handles one message and returns the type of its acknowledgement, empty for none.
// Invalid messages are acknowledged as well, because the server would only repeat them.
func (s *grpcSession) handle(p *wire.Payload) (ack string, err error) {
	switch p.Type {
	case wire.TypeNotifySubscriber:
		return "NotifySubscriberResponse", s.client.pushed(s.number, p.JSON())
	case clienthook.Withheld:
		return "", s.pushWithheld(p.JSON())
	case wire.TypeConfigNotify:
		return "ConfigChangeNotifyResponse", s.configNotice(p.JSON())
	case wire.TypeClientDetection:
		return "ClientDetectionResponse", nil
	case wire.TypeConnectReset:
		return "ConnectResetResponse", s.reset(p.JSON())
	case wire.TypeSetupAck:
		return "", s.acked(p.JSON())
	case wire.TypeFuzzySync, wire.TypeFuzzyChange:
		return wire.TypeFuzzyAck, s.client.watched(s.number, p.Type, p.JSON())
	}
	s.log.Debug("unknown message type", "type", p.Type)
	return "", nil
}

func (s *grpcSession) acked(body []byte) error {
	var ack struct {
		Abilities map[string]wire.Bool `json:"abilityTable"`
	}
	err := json.Unmarshal(body, &ack)
	select {
	case <-s.ackedCh: // a repetition, or from a server that does not negotiate
		return err
	default:
	}
	s.abilities = make(map[string]bool, len(ack.Abilities))
	for name, has := range ack.Abilities {
		s.abilities[name] = has.Value
	}
	close(s.ackedCh)
	return err
}

func (s *grpcSession) reset(body []byte) error {
	var to struct {
		IP   wire.Str `json:"serverIp"`
		Port wire.Int `json:"serverPort"`
	}
	if err := json.Unmarshal(body, &to); err != nil {
		return err
	}
	select {
	case s.moveCh <- moveRequest{string(to.IP), int(to.Port)}:
	default: // a request is pending
	}
	return nil
}

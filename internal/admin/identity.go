package admin

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/text/address"
)

// Identity is what a server has proved about itself. It is empty unless the server is a Rollcall node.
type Identity struct {
	// Cluster is the public key that all nodes of the server's cluster share. A cluster has none until
	// a caller with a login has asked.
	Cluster []byte
	// Node is the address at which the node accepted the connection.
	Node netip.AddrPort
	// Direct is set if that is the address that was called. Otherwise a proxy or a mapped port is in
	// between, or a stranger that passes on the proof of a node.
	Direct bool

	proof api.Proof
	nonce string
}

// Operates reports whether a text is the operator's token of the node.
func (i Identity) Operates(token string) bool {
	return hmac.Equal(i.proof.Operator, i.proof.OperatorMAC(i.nonce, token))
}

// Identify lets the server prove which cluster it belongs to. It needs no token, so it can decide
// whether the server may see one. It fails only if the server does not answer.
func (c *Client) Identify(ctx context.Context) (Identity, error) {
	var called netip.AddrPort
	var connections int // a redirect must not count as direct
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		if connections++; connections == 1 {
			called, _ = netip.ParseAddrPort(got.Conn.RemoteAddr().String())
		}
	}})
	i := Identity{nonce: rand.Text()}
	answer, err := c.askProof(ctx, i.nonce)
	if err != nil || answer.Status != http.StatusOK || json.Unmarshal(answer.Body, &i.proof) != nil {
		return Identity{}, c.unanswered(err)
	}
	if i.proof.Signed(i.nonce) {
		i.Cluster = i.proof.Key
	}
	i.Node, _ = netip.ParseAddrPort(i.proof.Address)
	i.Direct = called.IsValid() && called.Port() == i.Node.Port() && called.Addr().WithZone("") == i.Node.Addr().WithZone("")
	return i, nil
}

// askProof returns the answer to [endpoint.Prove], whatever its status and content.
func (c *Client) askProof(ctx context.Context, nonce string) (httpcall.Answer, error) {
	query := httpcall.Query(endpoint.ProofQuery{Nonce: nonce})
	at := c.url(endpoint.Prove.FullPath())
	return httpcall.Form(ctx, c.http, c.agent, c.currentToken(), endpoint.Prove.Method, *at, query)
}

// CheckRollcall returns [ErrNotRollcall], or the error for a missing response. It is for callers that use only the
// Nacos API, which another server would serve too. It leaves the refusal of a node to their own calls.
func (c *Client) CheckRollcall(ctx context.Context) error {
	err := c.WithToken("").sendForm(ctx, endpoint.Prove, endpoint.ProofQuery{Nonce: rand.Text()}, nil)
	if _, unanswered := errors.AsType[*httpcall.NoAnswerError](err); unanswered || errors.Is(err, ErrNotRollcall) {
		return err
	}
	return nil
}

// confirmSuccess returns [ErrNotRollcall] if the server has accepted a call of Rollcall's own API only because it
// accepts every path, as some gateways do. A client asks once.
func (c *Client) confirmSuccess(ctx context.Context, path string) error {
	if c.confirmed.Load() || strings.HasPrefix(path, address.DefaultPath+"/") {
		return nil
	}
	var proof api.Proof
	answer, err := c.WithToken("").askProof(ctx, rand.Text())
	if err == nil && answer.Status == http.StatusOK && (json.Unmarshal(answer.Body, &proof) != nil || proof.Address == "") {
		return c.notRollcall(answer.Status, "200 OK for every path")
	}
	c.confirmed.Store(true)
	return nil
}

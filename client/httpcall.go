package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"

	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/system/neterr"
	"rollcall/internal/system/socket"
	"rollcall/internal/wire"
)

// httpAgent is the User-Agent. Servers push over UDP only to agents that they know, and this client is not
// one of them (http.md 7.1).
const httpAgent = "Nacos-Go-Client:v2.0.0"

func newHTTPClient(c *Client) *http.Client {
	dialer := &socket.Dialer{Dialer: net.Dialer{Timeout: c.cfg.ConnectTimeout}}
	t := &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return &monitoredConn{conn, c}, nil
		},
		TLSHandshakeTimeout: c.cfg.ConnectTimeout,
		MaxIdleConnsPerHost: max(c.cfg.Calls, c.cfg.BeatWorkers),
		IdleConnTimeout:     httpcall.IdleTimeout,
	}
	if c.cfg.TLS != nil {
		t.TLSClientConfig = c.cfg.TLS.Clone()
	}
	return &http.Client{Transport: t, Timeout: c.cfg.CallTimeout}
}

// call makes a request with the token, and repeats it after a new login if the server
// refuses the token. See send.
func (c *Client) call(ctx context.Context, s server, method, path string, q url.Values, into any) error {
	token := c.auth.current()
	err := c.send(ctx, s, method, path, q, token, into)
	if c.auth.renewed(ctx, s, token, err) {
		err = c.send(ctx, s, method, path, q, c.auth.current(), into)
	}
	return err
}

// send makes one request to a path below the root of the API and decodes the answer into
// into: a *[]byte or *rawCall gets the body, nil ignores it, anything else is decoded from JSON. An
// answer other than 200 is a *ServerError.
func (c *Client) send(ctx context.Context, s server, method, path string, q url.Values, token string, into any) error {
	u := url.URL{Scheme: s.scheme, Host: s.address(0), Path: s.path + path}
	if s.scheme == "https" { // the certificate is for the name
		u.Host = net.JoinHostPort(s.host, strconv.Itoa(s.port))
	}
	h, raw := c.http, new(rawCall)
	if r, ok := into.(*rawCall); ok {
		raw = r
	}
	if raw.long {
		h = &http.Client{Transport: h.Transport}
	}
	var answer httpcall.Answer
	var err error
	if raw.json != nil {
		u.RawQuery = q.Encode()
		answer, err = httpcall.Do(ctx, h, httpAgent, token, method, u, bytes.NewReader(raw.json), "Content-Type", "application/json")
	} else {
		answer, err = httpcall.Form(ctx, h, httpAgent, token, method, u, q, raw.headers...)
	}
	if err != nil {
		return err
	}
	if answer.Status != http.StatusOK {
		return newRefusal(s, method+" "+path, answer.Status, answer.Body)
	}
	switch into := into.(type) {
	case nil:
	case *[]byte:
		*into = answer.Body
	case *rawCall:
		into.Answer = answer
	default:
		if err := json.Unmarshal(answer.Body, into); err != nil {
			return fmt.Errorf("decode the answer of %s to %s %s: %w", s, method, path, err)
		}
	}
	return nil
}

// rawCall is a call that needs headers or a body.
type rawCall struct {
	headers []string // of the request: names and values in turn
	json    []byte   // the body of the request; nil: the parameters
	long    bool     // only the context limits its time
	httpcall.Answer
}

// newRefusal decodes an answer other than 200: in v2 and v3 a code with a message and data,
// in v1 a text.
func newRefusal(s server, request string, status int, text []byte) *ServerError {
	e := &ServerError{Server: s.String(), Request: request, Code: status, Status: status}
	var result struct {
		Code    wire.Int `json:"code"`
		Message wire.Str `json:"message"`
		Data    wire.Str `json:"data"`
	}
	if json.Unmarshal(text, &result) == nil && result.Code != 0 {
		e.Code, e.Message = int(result.Code), string(result.Message)
		if result.Data != "" {
			e.Message += ": " + string(result.Data)
		}
		return e
	}
	e.Message = strings.ToValidUTF8(strings.TrimSpace(string(text[:min(len(text), 512)])), "")
	return e
}

// monitoredConn notices when the server closes the connection.
type monitoredConn struct {
	net.Conn
	client *Client
}

func (c *monitoredConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil && (errors.Is(err, io.EOF) || neterr.Is(err, syscall.ECONNRESET)) {
		c.client.closedByServer()
	}
	return n, err
}

package admin

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

// ErrInterrupted says that the connection of [Client.Stream] was lost. The stream continues.
var ErrInterrupted = errors.New("the stream of changes is interrupted")

const (
	streamTimeout    = 45 * time.Second // without a line; the server sends one every 15 s
	streamFirstRetry = 100 * time.Millisecond
	streamLastRetry  = 2 * time.Second
)

// Stream yields the changes of some topics, see [api.TopicServices], until the context ends. Only
// Rollcall supports it.
//
// After a lost connection it yields one error that is [ErrInterrupted], and reconnects. Each topic then
// begins again with an update that has Reset set. Any other error is the last value: a refusal, the
// failure of the first connection, or the error of the context. If the token expires and the file of
// [Client.WithTokenFile] has a new one, the topics begin again without an error.
func (c *Client) Stream(ctx context.Context, topics ...string) iter.Seq2[api.Update, error] {
	return c.StreamOf(ctx, api.StreamQuery{Topics: strings.Join(topics, ",")})
}

// StreamOf is [Client.Stream] with a namespace or clusters.
func (c *Client) StreamOf(ctx context.Context, query api.StreamQuery) iter.Seq2[api.Update, error] {
	return func(yield func(api.Update, error) bool) {
		connected, reported, delay := false, false, streamFirstRetry
		for {
			token := c.currentToken()
			err := c.WithToken(token).readStream(ctx, query, func(u api.Update) bool {
				connected, reported, delay = true, false, streamFirstRetry
				return yield(u, nil)
			})
			switch {
			case err == nil:
				return
			case ctx.Err() != nil:
				yield(api.Update{}, ctx.Err())
				return
			case unauthenticated(err) && c.currentToken() != token:
				continue
			case !streamMayRecover(err, connected):
				yield(api.Update{}, err)
				return
			case !reported && !yield(api.Update{}, fmt.Errorf("%w: %w", ErrInterrupted, err)):
				return
			}
			select {
			case <-ctx.Done():
			case <-time.After(delay/2 + rand.N(delay/2)):
			}
			reported, delay = true, min(2*delay, streamLastRetry)
		}
	}
}

func unauthenticated(err error) bool {
	refusal, ok := errors.AsType[*api.Error](err)
	return ok && refusal.Code == api.CodeUnauthenticated
}

// streamMayRecover reports whether another attempt may succeed.
func streamMayRecover(err error, connected bool) bool {
	if refusal, ok := errors.AsType[*api.Error](err); ok {
		return refusal.Code == api.CodeUnavailable
	}
	return connected && !errors.Is(err, ErrNotRollcall) && !hasStatus(err, http.StatusUnauthorized)
}

// readStream reads one connection. It returns nil if receive returns false.
func (c *Client) readStream(ctx context.Context, query api.StreamQuery, receive func(api.Update) bool) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	idle := time.AfterFunc(streamTimeout, func() { cancel(fmt.Errorf("no data for %v", streamTimeout)) })
	defer idle.Stop()
	answer, err := c.open(ctx, endpoint.Stream, query, http.Header{"Accept": {"text/event-stream, */*"}}, nil)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if !strings.HasPrefix(answer.Header.Get("Content-Type"), "text/event-stream") {
		return c.notRollcall(answer.StatusCode, "no stream of events")
	}
	failed := false // the event is an error
	for lines := bufio.NewReader(answer.Body); ; idle.Reset(streamTimeout) {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return fmt.Errorf("%s has closed the connection", answer.Request.URL.Host)
		} else if err != nil {
			return fmt.Errorf("read from %s: %w", answer.Request.URL.Host, err)
		}
		idle.Stop() // the receiver may be slow
		switch field, value, _ := bytes.Cut(bytes.TrimSpace(line), []byte(": ")); string(field) {
		case "event":
			failed = string(value) == "error"
		case "data":
			if refusal := new(api.Error); failed && json.Unmarshal(value, refusal) == nil {
				return c.refusal(refusal.Code.Status(), nil, value)
			}
			var u api.Update
			if err := json.Unmarshal(value, &u); err != nil {
				return fmt.Errorf("decode a message of %s: %w", answer.Request.URL.Host, err)
			}
			if !receive(u) {
				return nil
			}
		}
	}
}

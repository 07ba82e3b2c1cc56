package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"time"

	"rollcall/internal/protocol/applied"
	"rollcall/naming"
)

// hooked implements clienthook.Client.
type hooked struct{ client *Client }

func (h hooked) Get(ctx context.Context, path string, query url.Values) ([]byte, error) {
	conn := h.client.connector.current()
	if conn == nil {
		return nil, ErrNotConnected
	}
	var body []byte
	err := h.client.call(ctx, conn.state().server, http.MethodGet, path, query, &body)
	return body, err
}

func (h hooked) Call(ctx context.Context, ability, requestType string, body, into any) error {
	s, connected := h.client.connector.current().(*grpcSession)
	if !connected {
		return ErrNotConnected
	}
	if !s.abilities[ability] {
		return errors.ErrUnsupported
	}
	ctx, cancel := context.WithTimeout(ctx, h.client.cfg.CallTimeout)
	defer cancel()
	answer, err := s.call(ctx, requestType, body)
	if err != nil || into == nil {
		return err
	}
	return json.Unmarshal(answer.body, into)
}

func (h hooked) Outdated() error {
	if h.client.connector.current() == nil {
		if err := h.client.connector.lastErr.Load(); err != nil {
			return *err
		}
		return ErrNotConnected
	}
	var err error
	h.client.cache.each(func(e *entry) {
		if h.unsubscribedLocked(e) {
			err = errNotResubscribed
		}
	})
	return err
}

var (
	errNotResubscribed = errors.New("the server has not accepted all subscriptions since the reconnect")
	errInGracePeriod   = errors.New("instances are missing since the reconnect")
	errAbandoned       = errors.New("the connection was closed to remove its instances")
)

func (h hooked) Answered() time.Time {
	if conn := h.client.connector.current(); conn != nil {
		return time.Now().Add(-conn.state().idle())
	}
	return time.Time{}
}

func (h hooked) Stale(svc naming.ServiceKey) error {
	e := h.client.cache.find(svc)
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return h.staleLocked(e)
}

func (h hooked) staleLocked(e *entry) error {
	switch {
	case e.live == nil:
		return nil
	case h.unsubscribedLocked(e):
		return errNotResubscribed
	case e.withheld == nil && e.newest != nil && len(e.live.Instances) > len(e.newest.Instances):
		return errInGracePeriod
	}
	return e.withheld
}

func (h hooked) Expire(svc naming.ServiceKey) {
	e := h.client.cache.find(svc)
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	reason := h.staleLocked(e)
	if reason == nil {
		return
	}
	rest := &Service{Key: e.key, LastRefTimeMs: e.live.LastRefTimeMs}
	if errors.Is(reason, errInGracePeriod) {
		rest = e.newest
	}
	e.endGraceLocked()
	e.setLocked(rest)
}

func (h hooked) Abandon(svc naming.ServiceKey) {
	r := h.client.redo
	r.mu.Lock()
	defer r.mu.Unlock()
	if x := r.items[kindRegistration][svc]; x != nil {
		x.close()
		r.doLocked(x, stepRemove)
	}
	if r.conn != nil {
		r.conn.state().end(errAbandoned)
	}
}

func (h hooked) PassedOn(svc naming.ServiceKey, list []*naming.Instance) {
	if e := h.client.cache.find(svc); e != nil {
		e.use(func() { e.passedOn = list })
	}
}

func (h hooked) Applied(svc naming.ServiceKey, list []*naming.Instance, listMs int64) {
	if e := h.client.cache.find(svc); e != nil {
		e.use(func() { e.applied = &Service{Instances: list, LastRefTimeMs: listMs} })
	}
}

func (h hooked) Unapplied(svc naming.ServiceKey) {
	if e := h.client.cache.find(svc); e != nil {
		e.use(func() { e.applied = nil })
	}
}

func (h hooked) Selected(svc naming.ServiceKey, selections []applied.Selection) {
	if e := h.client.cache.find(svc); e != nil {
		e.use(func() { e.selections = selections })
	}
}

func (h hooked) AppliedConfig(key naming.ServiceKey, md5 string) {
	if e := h.client.redo.configEntry(key); e != nil && e.confirm(md5) {
		h.client.redo.configChanged(key)
	}
}

func (h hooked) Flush(ctx context.Context) { h.client.redo.waitIdle(ctx) }

// unsubscribedLocked reports whether the list of an entry is from a previous connection.
func (h hooked) unsubscribedLocked(e *entry) bool {
	conn := h.client.connector.current()
	return e.live != nil && (conn == nil || e.session < conn.state().number)
}

// pushWithheld handles [clienthook.Withheld]. It marks the list as stale, and subscribes again with the current
// credentials.
func (s *grpcSession) pushWithheld(body []byte) error {
	var svc naming.ServiceKey
	if err := json.Unmarshal(body, &svc); err != nil {
		return err
	}
	if e := s.client.cache.find(svc); e != nil {
		refusal := &ServerError{Server: s.server.String(), Request: "a push", Code: codeForbidden, Message: "no permission"}
		e.use(func() { e.withheld = refusal })
		s.client.redo.refresh(svc)
	}
	return nil
}

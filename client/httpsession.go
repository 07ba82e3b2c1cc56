package client

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"rollcall/client/internal/work"
	"rollcall/internal/protocol/applied"
	"rollcall/internal/protocol/namingform"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// pathMetrics is below the context path, like the paths of package namingform.
const pathMetrics = "/v1/ns/operator/metrics"

// codeUnknownInstance is the answer to a heartbeat of an unknown instance (http.md 6.2).
const codeUnknownInstance = 20404

// maxPollPause is the longest pause between two polls.
const maxPollPause = time.Minute

// defaultBeatWorkers is the default of Config.BeatWorkers.
const defaultBeatWorkers = 4

// httpSession uses one server of 1.x, for as long as it answers. Heartbeats keep instances
// registered, and polls and datagrams update lists.
type httpSession struct {
	*connState
	schedule *work.Schedule
	wg       sync.WaitGroup // listenLoop
	ip       string         // of this end

	mu         sync.Mutex
	heartbeats map[naming.ServiceKey]map[naming.InstanceKey]*heartbeat
	polls      map[naming.ServiceKey]*work.Task
	listened   map[naming.ServiceKey]string // checksums of the configurations in the long poll
	endPoll    context.CancelFunc           // of the long poll
}

// heartbeat keeps one instance registered.
type heartbeat struct {
	session  *httpSession
	svc      naming.ServiceKey
	instance naming.Instance
	task     *work.Task
	light    bool // the server needs no details; used by the task only
}

func (c *Client) openHTTP(ctx context.Context, state *connState) (connection, error) {
	s := &httpSession{
		connState: state, schedule: work.NewSchedule(), listened: make(map[naming.ServiceKey]string), endPoll: func() {},
		heartbeats: make(map[naming.ServiceKey]map[naming.InstanceKey]*heartbeat), polls: make(map[naming.ServiceKey]*work.Task),
	}
	if c.udp != nil {
		s.ip = cmp.Or(c.cfg.UDPAddress, localIP(ctx, state.server))
	}
	if err := s.health(ctx); err != nil {
		s.end(err)
		return nil, err
	}
	s.schedule.Start(cmp.Or(c.cfg.BeatWorkers, defaultBeatWorkers))
	s.wg.Go(s.listenLoop)
	return s, nil
}

// localIP returns the address that this machine uses towards a server, empty if there is
// no route.
func localIP(ctx context.Context, s server) string {
	conn, err := new(net.Dialer).DialContext(ctx, "udp", s.address(0)) // sends nothing
	if err != nil {
		return ""
	}
	defer func() { _ = conn.Close() }()
	ip, _, _ := net.SplitHostPort(conn.LocalAddr().String())
	return ip
}

// closedByServer is called when a server has closed an HTTP connection. It may have
// restarted without the ephemeral instances. The client therefore sends all heartbeats and
// polls soon, and keeps listing missing instances meanwhile.
func (c *Client) closedByServer() {
	if s, ok := c.connector.current().(*httpSession); ok {
		c.cache.startGracePeriods()
		s.schedule.RunAllSoon()
	}
}

func (s *httpSession) close() {
	s.end(ErrClosed)
	s.schedule.Close()
	s.wg.Wait()
}

func (s *httpSession) call(ctx context.Context, method, path string, q url.Values, into any) error {
	err := s.client.call(ctx, s.server, method, path, q, into)
	if err == nil || isRefusal(err) {
		s.answered()
	}
	return err
}

func (s *httpSession) health(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.client.cfg.HealthTimeout)
	defer cancel()
	var state struct {
		Status wire.Str `json:"status"`
	}
	err := s.call(ctx, http.MethodGet, pathMetrics, url.Values{}, &state)
	if err == nil && state.Status != "" && state.Status != "UP" {
		err = fmt.Errorf("server status is %q", naming.Clip(string(state.Status)))
	}
	return err
}

func (s *httpSession) register(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error {
	for key, h := range s.heartbeatsOf(svc) {
		if !slices.ContainsFunc(list, func(i naming.Instance) bool { return i.Key() == key }) {
			if err := s.remove(ctx, h); err != nil {
				return err
			}
		}
	}
	for _, i := range list {
		if err := s.call(ctx, http.MethodPost, namingform.PathInstance, namingform.Instance(svc, i), nil); err != nil {
			return err
		}
		s.addHeartbeat(svc, i)
	}
	return nil
}

func (s *httpSession) deregister(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error {
	heartbeats := s.heartbeatsOf(svc)
	for _, h := range heartbeats {
		if err := s.remove(ctx, h); err != nil {
			return err
		}
	}
	for _, i := range list {
		if heartbeats[i.Key()] != nil {
			continue
		}
		// A previous session registered it.
		form := namingform.Instance(svc, i)
		if err := s.call(ctx, http.MethodDelete, namingform.PathInstance, form, nil); err != nil {
			return err
		}
	}
	return nil
}

func (s *httpSession) heartbeatsOf(svc naming.ServiceKey) map[naming.InstanceKey]*heartbeat {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.heartbeats[svc])
}

// addHeartbeat starts or replaces the heartbeats of an instance. The first one is sent
// after one interval.
func (s *httpSession) addHeartbeat(svc naming.ServiceKey, i naming.Instance) {
	h := &heartbeat{session: s, svc: svc, instance: i}
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.heartbeats[svc]
	if all == nil {
		all = make(map[naming.InstanceKey]*heartbeat)
		s.heartbeats[svc] = all
	}
	if old := all[i.Key()]; old != nil {
		s.schedule.Stop(old.task)
	}
	all[i.Key()] = h
	h.task = s.schedule.Add(i.Pack().BeatInterval(s.client.cfg.BeatInterval), h.send)
}

// remove deregisters an instance. First it ends the heartbeats, because one that arrives later
// would register the instance again.
func (s *httpSession) remove(ctx context.Context, h *heartbeat) error {
	s.schedule.End(h.task)
	form := namingform.Instance(h.svc, h.instance)
	if err := s.call(ctx, http.MethodDelete, namingform.PathInstance, form, nil); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if all := s.heartbeats[h.svc]; all[h.instance.Key()] == h {
		delete(all, h.instance.Key())
		if len(all) == 0 {
			delete(s.heartbeats, h.svc)
		}
	}
	return nil
}

// send sends one heartbeat and returns the time until the next one (http.md 6).
func (h *heartbeat) send(ctx context.Context) time.Duration {
	s, i := h.session, h.instance
	log := s.log.With("service", h.svc.Grouped(), "instance", i.Key().Address())
	interval := i.Pack().BeatInterval(s.client.cfg.BeatInterval)
	q := namingform.Address(h.svc, i.Key())
	if !h.light {
		q.Set("beat", namingform.Heartbeat(h.svc, i, interval))
	}
	ctx, cancel := context.WithTimeout(ctx, s.client.cfg.CallTimeout)
	defer cancel()
	var answer struct {
		IntervalMs wire.Int  `json:"clientBeatInterval"`
		Code       wire.Int  `json:"code"`
		Light      wire.Bool `json:"lightBeatEnabled"`
	}
	if err := s.call(ctx, http.MethodPut, namingform.PathBeat, q, &answer); err != nil {
		if s.ctx.Err() == nil {
			log.Warn("heartbeat failed", "err", err)
			s.callFailed(err)
		}
		return min(interval, time.Second)
	}
	h.light = answer.Light.Value
	if answer.Code == codeUnknownInstance {
		h.light = false
		log.Info("server does not know the instance, registering it again")
		s.client.redo.event(kindRegistration, h.svc, (*redoItem).notFound)
	}
	if d := time.Duration(answer.IntervalMs) * time.Millisecond; d > 0 {
		return max(d, s.client.cfg.BackoffMin)
	}
	return interval
}

func (s *httpSession) subscribe(ctx context.Context, e *entry) error {
	if err := s.poll(ctx, e); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.polls[e.key] != nil {
		return nil
	}
	pauses := backoff{min: s.client.cfg.PollInterval, max: maxPollPause}
	s.polls[e.key] = s.schedule.Add(s.client.cfg.PollInterval, func(ctx context.Context) time.Duration {
		ctx, cancel := context.WithTimeout(ctx, s.client.cfg.CallTimeout)
		defer cancel()
		if err := s.poll(ctx, e); err != nil {
			if s.ctx.Err() == nil {
				s.log.Warn("poll failed", "service", e.key.Grouped(), "err", err)
				s.callFailed(err)
			}
			if hasCode(err, codeForbidden) {
				e.use(func() { e.withheld = err })
			}
			return pauses.next()
		}
		pauses.reset()
		return s.pollInterval(e)
	})
	return nil
}

// pollInterval returns the time until the next poll. It is shorter than the server keeps
// the subscription without one.
func (s *httpSession) pollInterval(e *entry) time.Duration {
	cache := naming.DefaultBeatInterval
	if now := e.shown.Load(); now != nil && now.service.CacheMs > 0 {
		cache = time.Duration(now.service.CacheMs) * time.Millisecond
	}
	return min(max(cache*4/5, s.client.cfg.PollInterval), maxPollPause)
}

func (s *httpSession) poll(ctx context.Context, e *entry) error {
	q, udpPort := namingform.List(e.key, naming.Filter{}), 0
	if s.client.udp != nil {
		udpPort = s.client.udp.port()
		q.Set(applied.Name, string(e.report(s.number, applied.URLBytes)))
	}
	return e.update(s.number, func() (*Service, error) { return s.list(ctx, e.key, q, udpPort) })
}

// unsubscribe ends the polls, after which the subscription at the server expires.
func (s *httpSession) unsubscribe(_ context.Context, svc naming.ServiceKey) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.polls[svc]; t != nil {
		s.schedule.Stop(t)
		delete(s.polls, svc)
	}
	return nil
}

func (s *httpSession) query(ctx context.Context, svc naming.ServiceKey, f naming.Filter) (*Service, error) {
	return s.list(ctx, svc, namingform.List(svc, f), 0)
}

// list queries a list, and subscribes to pushes over UDP if udpPort is not 0.
func (s *httpSession) list(ctx context.Context, svc naming.ServiceKey, q url.Values, udpPort int) (*Service, error) {
	q.Set("udpPort", strconv.Itoa(udpPort))
	q.Set("clientIP", s.ip)
	q.Set("app", s.client.cfg.App)
	var body []byte
	if err := s.call(ctx, http.MethodGet, namingform.PathList, q, &body); err != nil {
		return nil, err
	}
	list, err := decodeService(body)
	if err != nil {
		return nil, fmt.Errorf("decode the list of %s: %w", svc.Grouped(), err)
	}
	list.Key = svc
	return list, nil
}

func (s *httpSession) services(ctx context.Context, group string, page, size int) (names []string, count int, err error) {
	var list struct {
		Count wire.Int   `json:"count"`
		Names []wire.Str `json:"doms"`
	}
	q := namingform.Page(s.client.cfg.Namespace, group, page, size)
	err = s.call(ctx, http.MethodGet, namingform.PathServices, q, &list)
	return texts(list.Names), int(list.Count), err
}

// persistent leaves the call to [Client.persistent].
func (s *httpSession) persistent(context.Context, string, naming.ServiceKey, naming.Instance) error {
	return ErrUnsupported
}

// watch is not supported by the protocol.
func (s *httpSession) watch(context.Context, *pattern) error { return ErrUnsupported }

func (s *httpSession) unwatch(context.Context, *pattern) error { return nil }

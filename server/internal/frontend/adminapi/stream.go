package adminapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/monitor/events"
	"rollcall/server/internal/monitor/live"
)

const (
	streamPause     = 250 * time.Millisecond // least time between two messages of a topic
	streamKeepAlive = 15 * time.Second       // between two comments, and the timeout of a write
	nodesInterval   = time.Second            // between two reads of the state of nodes, which has no notices
	maxTopics       = 100
)

func streamRoutes() []route {
	return []route{
		call(endpoint.Stream, access.LoggedIn, "Changes of services, nodes and events, as server-sent events", serveStream),
	}
}

// stream is the response to one viewer.
type stream struct {
	*request
	live.Interest
	topics map[naming.ServiceKey]string // of the named services, as in the request
	filter naming.Filter
	nodes  bool

	revision  uint64
	lastNodes []api.NodeState
}

func serveStream(q *request, query api.StreamQuery, _ none) (endpoint.EventStream, error) {
	s, err := newStream(q, query)
	if err != nil {
		return endpoint.EventStream{}, err
	}
	if err := s.check(); err != nil {
		return endpoint.EventStream{}, err
	}
	viewer, err := q.Backend.Viewers.Open(s.Interest)
	if err != nil {
		return endpoint.EventStream{}, &api.Error{
			Code: api.CodeUnavailable, Text: fmt.Sprintf("this node serves %d streams already", live.MaxViewers),
			Hint: "close one, or ask another node",
		}
	}
	defer viewer.Close()
	q.begun = true
	q.w.Header().Set("Content-Type", "text/event-stream")
	q.w.Header().Set("Cache-Control", "no-store")
	q.w.Header().Set("X-Accel-Buffering", "no")
	q.w.Header().Set("Connection", "close")
	if q.Method != http.MethodHead {
		s.run(viewer)
	}
	return endpoint.EventStream{}, nil
}

func newStream(q *request, query api.StreamQuery) (*stream, error) {
	const known = "the topics are service:NAMESPACE##GROUP@@NAME, services, nodes and events, separated by commas"
	s := &stream{request: q, topics: make(map[naming.ServiceKey]string), filter: naming.Filter{Clusters: query.Clusters}}
	s.Namespace, s.Named = query.Namespace, make(map[naming.ServiceKey]bool)
	namespace := cmp.Or(query.Namespace, naming.DefaultNamespace)
	if err := cmp.Or(naming.CheckNamespace(namespace), naming.CheckClusters(query.Clusters)); err != nil {
		return nil, err
	}
	topics := strings.Split(query.Topics, ",")
	if len(topics) > maxTopics {
		return nil, tooMany("topics", maxTopics, "use the topic services",
			"parameter topics has %d topics: the limit is %d", len(topics), maxTopics)
	}
	for _, topic := range topics {
		switch key, named := strings.CutPrefix(topic, api.TopicService+":"); {
		case named:
			svc, err := topicService(key, namespace)
			if err != nil {
				return nil, err
			}
			s.topics[svc], s.Named[svc] = topic, true
		case topic == api.TopicServices:
			s.Services = true
		case topic == api.TopicEvents:
			s.Events = true
		case topic == api.TopicNodes:
			s.nodes = true
		default:
			return nil, badValue("topics", known, "unknown topic %q", web.Printable(topic))
		}
	}
	return s, nil
}

// topicService reads [NAMESPACE##][GROUP@@]NAME.
func topicService(key, namespace string) (naming.ServiceKey, error) {
	name, err := url.PathUnescape(key)
	if err != nil {
		return naming.ServiceKey{}, badValue("topics", "write % as %25 and a comma as %2C, before the query is escaped",
			"the topic of service %q has a wrong escape", web.Printable(key))
	}
	svc := naming.ServiceKey{Namespace: namespace, Group: naming.DefaultGroup, Name: name}
	if first, rest, ok := strings.Cut(name, "##"); ok {
		svc.Namespace, svc.Name = first, rest
	}
	if group, plain, ok := naming.SplitGrouped(svc.Name); ok {
		svc.Group, svc.Name = group, plain
	}
	return svc, naming.CheckKey(svc)
}

// check returns an error unless the caller may read all topics now.
func (s *stream) check() (err error) {
	for svc := range s.Named {
		_, unknown := s.Backend.Registry.List(svc, s.filter, math.MaxInt64)
		err = cmp.Or(err, s.Require(access.ReadService, svc), unknown)
	}
	if s.Services {
		err = cmp.Or(err, s.Require(access.ReadService, naming.ServiceKey{Namespace: s.Namespace}))
	}
	if s.Events {
		err = cmp.Or(err, s.requireEvents(s.Namespace))
	}
	if s.nodes {
		err = cmp.Or(err, s.Require(access.ReadOperator, naming.ServiceKey{}))
	}
	return err
}

// run sends messages until the viewer leaves, stops reading or loses its login or a right, or the node shuts down.
func (s *stream) run(viewer *live.Viewer) {
	ctx, cancel := context.WithCancel(s.Context())
	interrupted := make(chan struct{})
	defer func() { cancel(); <-interrupted }()
	go func() {
		defer close(interrupted)
		select {
		case <-web.Closing(s.Request):
			cancel()
			_ = http.NewResponseController(s.w).SetWriteDeadline(time.Now().Add(streamPause)) // ends a blocked write
		case <-ctx.Done():
		}
	}()
	keepAlive := time.NewTicker(streamKeepAlive)
	defer keepAlive.Stop()
	var nodesDue <-chan time.Time
	if s.nodes {
		nodesDue = time.Tick(nodesInterval)
	}
	changes := live.Changes{Named: slices.SortedFunc(maps.Keys(s.Named), naming.ServiceKey.Compare), MoreServices: s.Services, MoreEvents: s.Events}
	for s.send(ctx, s.updates(changes)) == nil {
		select {
		case <-ctx.Done():
		case <-time.After(streamPause):
		}
		select {
		case <-ctx.Done():
			return
		case <-viewer.Wake():
		case <-nodesDue:
		case <-keepAlive.C:
			if s.write(ctx, []byte(":\n\n")) != nil {
				return
			}
		}
		s.Renew()
		if err := s.check(); err != nil {
			encoded, _ := json.Marshal(translate(err)) // strings have no error
			_ = s.write(ctx, fmt.Appendf(nil, "event: error\ndata: %s\n\n", encoded))
			return
		}
		changes = viewer.Take()
	}
}

// updates returns at most one message for each topic, with the changes that the caller may see.
func (s *stream) updates(c live.Changes) (out []api.Update) {
	first, visible := s.revision == 0, s.Visible()
	for _, svc := range c.Named {
		out = append(out, api.Update{Topic: s.topics[svc], Reset: first, List: wire.ServiceInfoGRPC(s.Backend.Registry.ServiceInfo(svc, s.filter))})
	}
	services := api.Update{Topic: api.TopicServices, Reset: c.MoreServices}
	for _, svc := range c.Services {
		if visible.Shows(svc) {
			services.Services = append(services.Services, api.ServiceNameOf(svc))
		}
	}
	if services.Reset || services.Services != nil {
		out = append(out, services)
	}
	shown := slices.DeleteFunc(c.Events, func(e api.Event) bool {
		switch {
		case e.Service == "" && e.DataID == "":
			return !visible.ShowsAll() && !s.Caller().May(access.ReadOperator, naming.ServiceKey{})
		case s.Namespace != "" && s.Namespace != e.Namespace:
			return true
		case e.DataID != "":
			return !s.Backend.Accounts.MentionsConfig(s.Caller(), naming.ServiceKey{Namespace: e.Namespace, Group: e.Group, Name: e.DataID})
		}
		return !visible.Shows(naming.ServiceKey{Namespace: e.Namespace, Group: e.Group, Name: e.Service})
	})
	identified := s.Identified(access.WriteService, naming.AllVisible())
	for n := range shown {
		events.HideClient(&shown[n], identified)
	}
	if c.MoreEvents || len(shown) > 0 {
		out = append(out, api.Update{Topic: api.TopicEvents, Reset: c.MoreEvents, Events: shown})
	}
	if s.nodes {
		if nodes := s.Backend.Operator.Nodes(); !reflect.DeepEqual(nodes, s.lastNodes) {
			out, s.lastNodes = append(out, api.Update{Topic: api.TopicNodes, Reset: first, Nodes: nodes}), nodes
		}
	}
	return out
}

func (s *stream) send(ctx context.Context, updates []api.Update) error {
	for _, u := range updates {
		s.revision++
		list := u.List // is not copied: all viewers and subscribers share its bytes
		u.List, u.Revision = nil, s.revision
		data, err := json.Marshal(u)
		if err != nil {
			return err
		}
		name, _, _ := strings.Cut(u.Topic, ":")
		head := fmt.Appendf(nil, "event: %s\nid: %d\ndata: %s", name, u.Revision, data[:len(data)-1])
		if list != nil {
			head = append(head, `,"list":`...)
		}
		if err := s.write(ctx, head, list, []byte("}\n\n")); err != nil {
			return err
		}
	}
	return nil
}

// write fails if the viewer does not read.
func (s *stream) write(ctx context.Context, parts ...[]byte) error {
	control := http.NewResponseController(s.w)
	// The context is read second, so that this deadline cannot replace that of a shutdown unnoticed.
	if err := cmp.Or(control.SetWriteDeadline(time.Now().Add(streamKeepAlive)), ctx.Err()); err != nil {
		return err
	}
	for _, part := range parts {
		if _, err := s.w.Write(part); err != nil {
			return err
		}
	}
	return control.Flush()
}

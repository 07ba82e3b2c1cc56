package grpcapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"

	"google.golang.org/grpc"

	"rollcall/internal/config/approval"
	"rollcall/internal/config/attribute"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/config/watch"
	"rollcall/server/internal/frontend/nacos"
)

// maxListeners is the number of configurations that one connection may listen to.
const maxListeners = 200_000

func (s *Server) configQuery(ctx context.Context, c *call, body []byte) *wire.Payload {
	var q wire.ConfigQueryRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	k := q.Key()
	if text := q.Lacks(); text != "" {
		return wire.ConfigRefused(c.answer, http.StatusBadRequest, text)
	}
	if k.Name == "" || k.Group == "" {
		return wire.ConfigMissing()
	}
	if err := appconfig.CheckKey(k); err != nil {
		return s.refuseConfig(c, err)
	}
	client := c.configClient()
	if rule := nacos.Rule("", string(q.Tag)); rule.Tag != "" {
		client.Tag, client.Strict = rule.Tag, true
	}
	config, err := c.store.GetFor(ctx, k, client)
	switch {
	case err != nil:
		s.log.Debug("configuration is not certain", "conn", c.id, "dataId", k.Name, "err", err)
		// With this code clients keep their copy. A missing configuration would end it.
		return wire.ConfigRefused(c.answer, http.StatusBadRequest, nacos.Text(err))
	case config == nil:
		c.servedConfig(k, client, "")
		return wire.ConfigMissing()
	}
	c.servedConfig(k, client, config.MD5())
	content := wire.ConfigContent{
		Type: config.Type, MD5: config.MD5(), DataKey: config.DataKey, ModifiedMs: config.ModifiedMs,
		Beta: config.Rule.Name() == gray.BetaName,
	}
	if !c.tested.Load() { // some of the tested SDKs cannot read a tag as text
		content.Tag = url.QueryEscape(config.Rule.Tag)
	}
	return content.Answer(config.EncodedContent(wire.AppendString))
}

// servedConfig tells the watcher what the client has read, unless the query named a release by its tag.
func (c *conn) servedConfig(k naming.ServiceKey, client appconfig.Client, md5 string) {
	c.mu.Lock()
	w := c.configs
	if w == nil {
		c.noteEarlyReadLocked(k)
	}
	c.mu.Unlock()
	if w != nil && !client.Strict {
		w.Served(k, md5)
	}
}

func (s *Server) configPublish(ctx context.Context, c *call, body []byte) *wire.Payload {
	var q wire.ConfigPublishRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	text := q.Lacks()
	if text == "" && q.Content == nil {
		text = "content is blank : null"
	}
	if text != "" {
		return wire.ConfigRefused(c.answer, http.StatusBadRequest, text)
	}
	k := q.Key()
	config := appconfig.Config{Content: string(*q.Content)}
	attribute.FromParams(q.More).Apply(&config)
	_, err := c.store.Set(ctx, k, config, appconfig.Write{
		User: cmp.Or(c.pass.Caller().Name, q.More["src_user"]), From: c.ip(), IfMD5: string(q.CasMD5), Rule: nacos.Rule(q.More["betaIps"], q.More["tag"]),
	})
	c.audit("publish configuration", k.String(), err)
	if err != nil {
		return s.refuseConfig(c, err)
	}
	return wire.ConfigDone(c.answer)
}

func (s *Server) configRemove(ctx context.Context, c *call, body []byte) *wire.Payload {
	var q wire.ConfigRemoveRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	if text := q.Lacks(); text != "" {
		return wire.ConfigRefused(c.answer, 0, text)
	}
	k := q.Key()
	err := nacos.Remove(ctx, c.store, k, string(q.Tag), appconfig.Write{User: c.pass.Caller().Name, From: c.ip()})
	c.audit("remove configuration", k.String(), err)
	_, unapproved := errors.AsType[*approval.RequiredError](err)
	if invalid, ok := errors.AsType[*naming.InvalidError](err); ok && invalid.Fault == naming.FaultValue && !unapproved {
		return wire.ConfigRefused(c.answer, 0, nacos.Text(invalid))
	}
	if err != nil {
		return s.refuseConfig(c, err)
	}
	return wire.ConfigDone(c.answer)
}

// refuseConfig answers in the type of the request.
func (s *Server) refuseConfig(c *call, err error) *wire.Payload {
	if errors.Is(err, appconfig.ErrChanged) {
		return wire.ConfigRefused(c.answer, http.StatusInternalServerError, nacos.Text(err))
	}
	r := nacos.Refusal(err)
	if r.Param {
		r.Text = "Param check invalid:" + r.Text
	}
	if text, ok := appconfig.ForAuthor(err); ok {
		r.Text = text
	}
	return wire.ConfigRefused(c.answer, r.Status, r.Text)
}

func (c *conn) ip() string {
	ip, _, _ := net.SplitHostPort(c.from)
	return ip
}

func (s *Server) configListen(ctx context.Context, c *call, body []byte) *wire.Payload {
	var q wire.ConfigListenRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	known, refusal := s.parseListeners(c, q.Contexts)
	if refusal != nil {
		return refusal
	}
	c.reader.Store(c.pass.Caller())
	w, err := c.configWatcher(c.store, c.payload.Header(nacos.TagHeader))
	if err != nil {
		return s.refuseConfig(c, err)
	}
	if !q.Listen.Or(true) {
		w.Forget(known)
		return wire.ConfigChanged(nil)
	}
	if c.continueDismissal(known) {
		return wire.ConfigRefused(c.answer, http.StatusServiceUnavailable, reasonMove)
	}
	if n := w.LenWith(known); n > maxListeners {
		return wire.ConfigRefused(c.answer, http.StatusBadRequest,
			fmt.Sprintf("this connection would listen to %d configurations: the limit of listeners is %d. Remove some, or open another connection", n, maxListeners))
	}
	var changed []naming.ServiceKey
	for _, k := range w.Listen(ctx, known) {
		changed = append(changed, spelled(k))
	}
	if c.continueDismissal(known) { // it has begun meanwhile
		return wire.ConfigRefused(c.answer, http.StatusServiceUnavailable, reasonMove)
	}
	if c.postponed.Load() { // waits keep expecting further listeners
		return wire.ConfigChanged(nil)
	}
	c.noteListened(known)
	return wire.ConfigChanged(changed)
}

// parseListeners returns the valid members of a listen request, or a refusal if it has only invalid ones.
// It reports each invalid member as skipped.
func (s *Server) parseListeners(c *call, members []wire.ConfigKnown) (known []watch.Known, refusal *wire.Payload) {
	for _, x := range members {
		k := x.Key()
		if err := appconfig.CheckKey(k); err != nil {
			c.store.Notices().Skip(k, c.from, err)
			if refusal == nil {
				refusal = s.refuseConfig(c, err)
			}
			continue
		}
		one := watch.Known{Key: k, Public: x.Tenant != nil && *x.Tenant == naming.DefaultNamespace, Unsure: x.MD5 == nil, Denied: c.deny(k) != nil}
		if x.MD5 != nil {
			one.MD5 = string(*x.MD5)
		}
		known = append(known, one)
	}
	if len(known) > 0 {
		return known, nil
	}
	return nil, refusal
}

// spelled returns a name with the namespace as the client writes it.
func spelled(k watch.Known) naming.ServiceKey {
	if k.Key.Namespace == naming.DefaultNamespace && !k.Public {
		k.Key.Namespace = ""
	}
	return k.Key
}

// configWatcher returns the watcher of the connection's configurations. A tag replaces that of the
// connection, also for queries: a client that reads another content than it listens to would ask for ever.
func (c *conn) configWatcher(store *appconfig.Store, tag string) (*watch.Watcher, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, errGone
	}
	if c.configs == nil {
		c.configs = store.Notices().Watch(c.wake, func(k naming.ServiceKey) bool {
			return c.reader.Load().Renewed().May(access.ReadConfig, k)
		})
		c.configs.Identify(*c.configClientLocked())
	}
	if client := c.configClientLocked(); tag != "" && tag != client.Tag {
		client.Tag = tag
		c.configs.Identify(*client)
	}
	return c.configs, nil
}

// writeConfigNotices tells the client which configurations have changed.
func (c *conn) writeConfigNotices(ss grpc.ServerStream) error {
	if c.postponed.Load() {
		return nil
	}
	c.mu.Lock()
	w, early := c.configs, c.early.take()
	c.mu.Unlock()
	for _, k := range early {
		if err := c.write(ss, wire.NotifyConfig(c.server.cfg.IP, c.server.seq.Add(1), k)); err != nil {
			return err
		}
	}
	if w == nil {
		return nil
	}
	for {
		k, seq, ok := w.Next(func() uint64 { return c.server.seq.Add(1) })
		if !ok {
			return nil
		}
		if !c.authorizePush(access.ReadConfig, k.Key) {
			w.Withhold(k.Key)
			continue
		}
		if err := c.write(ss, wire.NotifyConfig(c.server.cfg.IP, seq, spelled(k))); err != nil {
			return err
		}
	}
}

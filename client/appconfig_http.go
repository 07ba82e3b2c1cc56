package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"rollcall/naming"
)

const (
	pathConfigs  = "/v1/cs/configs"
	pathListener = "/v1/cs/configs/listener"
	// tagLabel is the only label that HTTP carries, as a header.
	tagLabel = "Vipserver-Tag"
	// longPoll is the time for which a server holds a poll without a change (config.md 2).
	longPoll = 30 * time.Second
)

// configCall makes a call about a configuration, or about several if k has no name.
func (s *httpSession) configCall(ctx context.Context, method, path string, k naming.ServiceKey, q url.Values, raw *rawCall) error {
	maps.Copy(q, url.Values{"tenant": {tenant(k)}, "group": {k.Group}, "dataId": {k.Name}})
	if tag := s.client.cfg.Labels[tagLabel]; tag != "" {
		raw.headers = append(raw.headers, tagLabel, tag)
	}
	return s.call(ctx, method, path, q, raw)
}

func (s *httpSession) config(ctx context.Context, k naming.ServiceKey) (AppConfig, error) {
	var raw rawCall
	err := s.configCall(ctx, http.MethodGet, pathConfigs, k, url.Values{}, &raw)
	// A proxy or a wrong context path answers with 404 too.
	if hasCode(err, http.StatusNotFound) && strings.Contains(err.Error(), "config data not exist") {
		err = nil
	}
	return AppConfig{Key: ConfigKey{k.Group, k.Name}, Content: string(raw.Body), Type: raw.Header.Get("Config-Type")}, busyIf(err, http.StatusConflict)
}

func (s *httpSession) publish(ctx context.Context, k naming.ServiceKey, a AppConfig, oldMD5 string) error {
	if oldMD5 != "" {
		return fmt.Errorf("compare-and-set needs ModeGRPC: %w", ErrUnsupported)
	}
	return s.writeConfig(ctx, http.MethodPost, k, url.Values{"content": {a.Content}, "type": {a.Type}})
}

func (s *httpSession) removeConfig(ctx context.Context, k naming.ServiceKey) error {
	return s.writeConfig(ctx, http.MethodDelete, k, url.Values{})
}

func (s *httpSession) writeConfig(ctx context.Context, method string, k naming.ServiceKey, q url.Values) error {
	var raw rawCall
	err := s.configCall(ctx, method, pathConfigs, k, q, &raw)
	if err == nil && string(raw.Body) != "true" {
		return newRefusal(s.server, method+" "+pathConfigs, http.StatusOK, raw.Body)
	}
	return err
}

// listen asks at once whether the checksum differs. If not, it adds the configuration to the long poll.
func (s *httpSession) listen(ctx context.Context, k naming.ServiceKey, md5 string) (changed bool, err error) {
	keys, err := s.pollConfigs(ctx, map[naming.ServiceKey]string{k: md5}, "true")
	if err == nil && len(keys) == 0 {
		s.changeListened(func() { s.listened[k] = md5 })
	}
	return len(keys) > 0, err
}

func (s *httpSession) unlisten(_ context.Context, k naming.ServiceKey) error {
	s.changeListened(func() { delete(s.listened, k) })
	return nil
}

// changeListened changes the configurations of the long poll, and starts it again.
func (s *httpSession) changeListened(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.endPoll()
}

// listenLoop makes one long poll after another, until the session ends.
func (s *httpSession) listenLoop() {
	for pauses := (backoff{min: s.client.cfg.BackoffMin, max: s.client.cfg.BackoffMax}); pauses.wait(s.ctx); {
		if err := s.awaitChange(); err != nil {
			s.log.Warn("poll of configurations failed", "err", err)
			s.callFailed(err)
			continue
		}
		pauses.reset()
	}
}

// awaitChange makes one long poll. A changed configuration leaves the poll until it has been read.
func (s *httpSession) awaitChange() error {
	ctx, cancel := context.WithTimeout(s.ctx, longPoll+s.client.cfg.CallTimeout)
	defer cancel()
	s.mu.Lock()
	known := maps.Clone(s.listened)
	s.endPoll = cancel
	s.mu.Unlock()
	if len(known) == 0 {
		<-ctx.Done()
		return nil
	}
	changed, err := s.pollConfigs(ctx, known, "false")
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil
	}
	for _, k := range changed {
		s.changeListened(func() { delete(s.listened, k) })
		s.client.redo.configChanged(k)
	}
	return err
}

// pollConfigs returns the configurations with another checksum at the server.
func (s *httpSession) pollConfigs(ctx context.Context, known map[naming.ServiceKey]string, noWait string) (changed []naming.ServiceKey, err error) {
	ns := naming.ServiceKey{Namespace: s.client.cfg.Namespace}
	var list strings.Builder
	for k, md5 := range known {
		list.WriteString(k.Name + "\x02" + k.Group + "\x02" + md5 + strings.TrimSuffix("\x02"+tenant(k), "\x02") + "\x01")
	}
	raw := rawCall{long: true, headers: []string{"Long-Pulling-Timeout", fmt.Sprint(longPoll.Milliseconds()), "Long-Pulling-Timeout-No-Hangup", noWait}}
	if err := s.configCall(ctx, http.MethodPost, pathListener, ns, url.Values{"Listening-Configs": {list.String()}}, &raw); err != nil {
		return nil, err
	}
	text, err := url.QueryUnescape(string(raw.Body))
	for line := range strings.SplitSeq(text, "\x01") {
		if fields := strings.Split(line, "\x02"); len(fields) > 1 {
			changed = append(changed, naming.ServiceKey{Namespace: ns.Namespace, Group: fields[1], Name: fields[0]})
		}
	}
	return changed, err
}

package httpapi

import (
	"cmp"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/appconfig"
	"rollcall/server/wire"
)

// jsonText is the content type of configurations in v1, also where the answer is no JSON.
const jsonText = "application/json;charset=UTF-8"

const configMissing = "config data not exist"

// configKey reads the name of a configuration, and checks that the caller has the permission of the route.
func (q *request) configKey() (naming.ServiceKey, error) {
	k := naming.ServiceKey{
		Namespace: cmp.Or(q.params["tenant"], q.params["namespaceId"], naming.DefaultNamespace),
		Group:     cmp.Or(q.params["groupName"], q.params["group"]), Name: q.params["dataId"],
	}
	if err := appconfig.CheckKey(k); err != nil {
		return k, q.configFault(err)
	}
	return k, q.allow(q.route.permission, k)
}

// configFault returns an error in the form that clients of the path know.
func (q *request) configFault(err error) error {
	invalid, ok := errors.AsType[*naming.InvalidError](err)
	if !ok || q.version != 1 {
		return err
	}
	out := *invalid
	if out.Fault == naming.FaultValue {
		out.Fault = naming.FaultAccount // for the wording
	}
	return &out
}

// configs serves the path of v1 that both reads a configuration and searches for some.
func (s *Server) configs(q *request) (any, error) {
	if search := q.params["search"]; search == "accurate" || search == "blur" {
		return s.searchConfigs(q, search == "blur")
	}
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	if q.isTrue("beta") {
		return answer{http.StatusOK, jsonText, object("code", 200, "message", "query beta ok", "data", nil)}, nil
	}
	c, err := s.config(q, k)
	if err != nil {
		return nil, err
	}
	if q.params["show"] == "all" {
		if c == nil {
			return answer{http.StatusOK, jsonText, nil}, nil
		}
		return answer{http.StatusOK, jsonText, object("id", "0", "dataId", k.Name, "group", k.Group, "content", c.Content, "md5", c.MD5(),
			"encryptedDataKey", c.DataKey, "tenant", tenantOf(k), "appName", c.App, "type", c.Type, "createTime", c.CreatedMs, "modifyTime", c.ModifiedMs,
			"createUser", nullable(c.User), "createIp", c.From, "desc", nullable(c.Description), "use", nil, "effect", nil, "schema", nil, "configTags", nullable(c.Tags))}, nil
	}
	if c == nil {
		return answer{http.StatusNotFound, jsonText, []byte(configMissing + "\n")}, nil
	}
	return answer{http.StatusOK, plainText, []byte(c.Content)}, nil
}

// config returns a configuration, nil if there is none, and describes it in the header.
func (s *Server) config(q *request, k naming.ServiceKey) (*appconfig.Config, error) {
	c, err := s.appConfigs.Get(q.Context(), k)
	if c == nil || err != nil {
		return nil, err
	}
	h := q.w.Header()
	h.Set("Config-Type", c.Type)
	h.Set("Content-MD5", c.MD5())
	h.Set("Encrypted-Data-Key", c.DataKey)
	h.Set("Last-Modified", time.UnixMilli(c.ModifiedMs).UTC().Format(http.TimeFormat))
	return c, nil
}

// tenantOf returns the namespace as v1 writes it.
func tenantOf(k naming.ServiceKey) string {
	if k.Namespace == naming.DefaultNamespace {
		return ""
	}
	return k.Namespace
}

func (s *Server) configV2(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	c, err := s.config(q, k)
	switch {
	case err != nil:
		return nil, err
	case c == nil:
		return answer{http.StatusNotFound, "", codeResult(wire.CodeNotFound, configMissing)}, nil
	}
	return answer{http.StatusOK, jsonText, codeResult(wire.CodeSuccess, c.Content)}, nil
}

func (s *Server) configV3(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	c, err := s.appConfigs.Get(q.Context(), k)
	switch {
	case err != nil:
		return nil, err
	case c == nil:
		return jsonBody(codeResult(wire.CodeNotFound, nil)), nil
	}
	b := wire.AppendConfig(raw(`{"resultCode":200,"errorCode":0,"message":null,"requestId":null,"tag":null,`), c.Content, c.Type, c.MD5(), c.DataKey, c.ModifiedMs)
	return raw(append(b, `,"success":true}`...)), nil
}

// errTag refuses changes for some clients, which would count for all.
var errTag = &naming.InvalidError{Fault: naming.FaultValue, Field: "tag", Text: appconfig.NoReleases}

func (s *Server) publishConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	if q.params["tag"] != "" || q.Header.Get("betaIps") != "" {
		return nil, q.configFault(errTag)
	}
	err = s.appConfigs.Set(q.Context(), k, appconfig.Config{
		Content: q.params["content"], Type: q.params["type"], Description: q.params["desc"], App: q.params["appName"],
		Tags: cmp.Or(q.params["config_tags"], q.params["configTags"]), DataKey: q.params["encryptedDataKey"], User: q.caller().Name, From: addressOf(q.RemoteAddr),
	}, q.Header.Get("casMd5"))
	switch {
	case errors.Is(err, appconfig.ErrChanged) && q.version == 1:
		return answer{http.StatusConflict, plainText, []byte("caused: " + err.Error() + ";")}, nil
	case errors.Is(err, appconfig.ErrChanged):
		return answer{http.StatusConflict, jsonType, codeResult(wire.CodeConflict, err.Error())}, nil
	case err != nil:
		return nil, q.configFault(err)
	}
	return configDone(q), nil
}

func (s *Server) removeConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	if q.isTrue("beta") { // there is none, and everybody else's content stays
		return answer{http.StatusOK, jsonText, object("code", 200, "message", "stop beta ok", "data", true)}, nil
	}
	if q.params["tag"] != "" {
		return nil, q.configFault(errTag)
	}
	if err := s.appConfigs.Remove(q.Context(), k, q.caller().Name, addressOf(q.RemoteAddr)); err != nil {
		return nil, q.configFault(err)
	}
	return configDone(q), nil
}

// configDone is the answer to a write. Some clients of v1 compare its bytes.
func configDone(q *request) any {
	if q.version == 1 {
		return answer{http.StatusOK, jsonText, []byte("true")}
	}
	return true
}

// searchConfigs returns a page of the configurations that the caller may read.
func (s *Server) searchConfigs(q *request, patterns bool) (any, error) {
	for _, name := range [...]string{"pageNo", "pageSize"} {
		if q.word(name) == "" {
			return nil, q.lacks(name)
		}
	}
	no, err := q.integer("pageNo", 1)
	size, sizeErr := q.integer("pageSize", 100)
	if err = cmp.Or(err, sizeErr); err != nil {
		return nil, q.configFault(err)
	}
	if no < 1 || size < 1 {
		return nil, q.configFault(badValue("pageNo and pageSize", strconv.FormatInt(min(no, size), 10), "greater than zero"))
	}
	namespace := cmp.Or(q.word("tenant"), q.word("namespaceId"), naming.DefaultNamespace)
	fits := func(value, wanted string) bool {
		return wanted == "" || value == wanted || patterns && naming.Matches(wanted, value)
	}
	found, err := s.appConfigs.List(func(k naming.ServiceKey) bool {
		return k.Namespace == namespace && fits(k.Name, q.word("dataId")) && fits(k.Group, q.word("group")) && q.caller().May(access.ReadConfig, k)
	})
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(c appconfig.Listed) bool {
		tag := func(t string) bool { return slices.Contains(strings.Split(c.Tags, ","), t) }
		return !fits(c.App, q.word("appName")) || q.word("types") != "" && !slices.Contains(strings.Split(q.word("types"), ","), c.Type) ||
			q.word("config_tags") != "" && !slices.ContainsFunc(strings.Split(q.word("config_tags"), ","), tag)
	})
	key := nullable
	if patterns {
		key = func(s string) any { return s }
	}
	count := int64(len(found))
	first := min((no-1)*min(size, count+1), count)
	page := found[first:min(first+size, count)]
	return answer{http.StatusOK, jsonText, object("totalCount", count, "pageNumber", no, "pagesAvailable", (count+size-1)/size, "pageItems", array(page, func(c appconfig.Listed) raw {
		return object("id", int64(c.Version), "dataId", c.Name, "group", c.Group, "content", c.Content, "md5", nil, "encryptedDataKey", key(c.DataKey), //nolint:gosec // the index of a log
			"tenant", tenantOf(c.ServiceKey), "appName", c.App, "type", c.Type)
	}))}, nil
}

// Separators in the list of a long poll, and how the answer encodes them.
const (
	listenField, listenLine   = "\x02", "\x01"
	encodedField, encodedLine = "%02", "%01"
	shortestPoll              = 10 * time.Second
	longestPoll               = 50 * time.Second // below the timeout of the server
	pollMargin                = 500 * time.Millisecond
	maxListened               = 10_000
)

// errPoll is for a list that is cut or malformed.
var errPoll = &naming.InvalidError{Fault: naming.FaultAccount, Field: "Listening-Configs", Text: "invalid probeModify"}

// listened reads the configurations that a client knows.
func listened(text string) ([]appconfig.Known, error) {
	if again, ok := unescape(text); ok { // some clients encode it twice
		text = again
	}
	lines := strings.Split(text, listenLine)
	if len(lines) < 2 || lines[len(lines)-1] != "" || len(lines) > maxListened {
		return nil, errPoll
	}
	var out []appconfig.Known
	for _, line := range lines[:len(lines)-1] {
		f := strings.Split(line, listenField)
		if len(f) != 3 && len(f) != 4 {
			return nil, errPoll
		}
		f = append(f, "")
		out = append(out, appconfig.Known{
			Key:    naming.ServiceKey{Namespace: cmp.Or(f[3], naming.DefaultNamespace), Group: f[1], Name: f[0]},
			Public: f[3] == naming.DefaultNamespace, MD5: f[2],
		})
	}
	return out, nil
}

// listenConfigs answers a long poll once one of the configurations differs from what the client has.
func (s *Server) listenConfigs(q *request) (any, error) {
	known, err := listened(q.params["Listening-Configs"])
	if err != nil {
		return nil, err
	}
	timeout := q.Header.Get("Long-Pulling-Timeout")
	ms, err := strconv.Atoi(cmp.Or(timeout, "0"))
	if err != nil {
		return nil, &naming.InvalidError{Fault: naming.FaultAccount, Field: "Long-Pulling-Timeout", Text: `For input string: "` + clipText(timeout) + `"`}
	}
	for _, k := range known {
		if err := appconfig.CheckKey(k.Key); err != nil {
			return nil, q.configFault(err)
		}
	}
	known = slices.DeleteFunc(known, func(k appconfig.Known) bool { return q.allow(access.ReadConfig, k.Key) != nil })
	wakeCh := make(chan struct{}, 1)
	w := s.appConfigs.Watch(func() {
		select {
		case wakeCh <- struct{}{}:
		default:
		}
	})
	defer w.Close()
	changed := w.Listen(q.Context(), known)
	if timeout == "" {
		if len(changed) > 0 {
			var short strings.Builder
			for _, k := range changed {
				_, _ = short.WriteString(k.Key.Name + ":" + k.Key.Group + ";")
			}
			q.w.Header().Set("Probe-Modify-Response", short.String())
			q.w.Header().Set("Probe-Modify-Response-New", encodeChanged(changed))
		}
		return answer{http.StatusOK, jsonText, nil}, nil
	}
	if len(changed) == 0 && q.Header.Get("Long-Pulling-Timeout-No-Hangup") != "true" {
		end := time.NewTimer(min(max(time.Duration(ms)*time.Millisecond-pollMargin, shortestPoll), longestPoll))
		defer end.Stop()
		for waiting := true; waiting && len(changed) == 0; {
			select {
			case <-wakeCh:
				if k, _, ok := w.Next(func() uint64 { return 1 }); ok {
					changed = append(changed, k)
				}
			case <-end.C:
				waiting = false
			case <-s.closingCh: // the client goes on at another node
				waiting = false
			case <-q.Context().Done():
				return written{}, nil
			}
		}
	}
	if len(changed) == 0 {
		return answer{http.StatusOK, jsonText, nil}, nil
	}
	return answer{http.StatusOK, jsonText, []byte(encodeChanged(changed) + "\n")}, nil
}

func encodeChanged(changed []appconfig.Known) string {
	var b strings.Builder
	for _, k := range changed {
		_, _ = b.WriteString(url.QueryEscape(k.Key.Name) + encodedField + url.QueryEscape(k.Key.Group))
		if k.Public || k.Key.Namespace != naming.DefaultNamespace {
			_, _ = b.WriteString(encodedField + k.Key.Namespace)
		}
		_, _ = b.WriteString(encodedLine)
	}
	return b.String()
}

// configState describes a configuration.
func configState(k naming.ServiceKey, c *appconfig.Config) wire.ConfigState {
	return wire.ConfigState{
		Namespace: k.Namespace, Group: k.Group, DataID: k.Name, Type: c.Type, MD5: c.MD5(), Bytes: len(c.Content), ModifiedMs: c.ModifiedMs, User: c.User, From: c.From,
	}
}

// configVersions returns the former versions of a configuration, the newest first.
func (s *Server) configVersions(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	out := wire.Configs{Configs: []wire.ConfigState{}}
	history, err := s.appConfigs.History(k)
	for _, c := range history {
		state := configState(k, &c)
		state.Content = c.Content
		out.Configs = append(out.Configs, state)
	}
	return out, err
}

// listConfigs returns the configurations of a namespace, without their contents.
func (s *Server) listConfigs(q *request) (any, error) {
	namespace := q.text("namespaceId", naming.DefaultNamespace)
	out := wire.Configs{Configs: []wire.ConfigState{}}
	found, err := s.appConfigs.List(func(k naming.ServiceKey) bool {
		return k.Namespace == namespace && q.caller().May(access.ReadConfig, k)
	})
	for _, c := range found {
		out.Configs = append(out.Configs, configState(c.ServiceKey, &c.Config))
	}
	return out, err
}

// addressOf returns an address without its port.
func addressOf(hostPort string) string {
	ip, _, _ := net.SplitHostPort(hostPort)
	return ip
}

package httpapi

import (
	"cmp"
	"errors"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/naming"
	"rollcall/server/appconfig"
	"rollcall/server/internal/nacos"
	"rollcall/server/internal/web"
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
	return k, q.pass.Allow(k)
}

// configFault returns an error in the form that clients of the path know.
func (q *request) configFault(err error) error {
	if q.version == 1 && faulty(err, naming.FaultValue) {
		return nacos.Refusal(err).Thrown()
	}
	return err
}

// configs serves the path of v1 that both reads a configuration and searches for some.
func (s *Server) configs(q *request) (any, error) {
	search, searchErr := q.Choice("search", "accurate", "blur")
	if search != "" {
		return s.searchConfigs(q, search == "blur")
	}
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	show, showErr := q.Choice("show", "all")
	beta, err := q.Boolean("beta", false)
	if err = cmp.Or(searchErr, showErr, err); err != nil {
		return nil, q.configFault(err)
	}
	if beta {
		return answer{http.StatusOK, jsonText, object("code", 200, "message", "query beta ok", "data", nil)}, nil
	}
	c, err := s.config(q, k)
	if err != nil {
		return nil, err
	}
	if show != "" {
		if c == nil {
			return answer{http.StatusOK, jsonText, nil}, nil
		}
		return answer{http.StatusOK, jsonText, object("id", configID(k), "dataId", k.Name, "group", k.Group, "content", c.Content, "md5", c.MD5(),
			"encryptedDataKey", c.DataKey, "tenant", tenantOf(k), "appName", c.App, "type", c.Type, "createTime", c.CreatedMs, "modifyTime", c.ModifiedMs,
			"createUser", nullable(c.User), "createIp", c.From, "desc", nullable(c.Description),
			"use", nullable(c.Use), "effect", nullable(c.Effect), "schema", nullable(c.Schema), "configTags", nullable(c.Tags))}, nil
	}
	if c == nil {
		return answer{http.StatusNotFound, jsonText, []byte(configMissing + "\n")}, nil
	}
	return answer{http.StatusOK, plainText, []byte(c.Content)}, nil
}

// config returns a configuration, nil if there is none, and describes it in the header.
func (s *Server) config(q *request, k naming.ServiceKey) (*appconfig.Version, error) {
	c, err := q.configs.Get(q.Context(), k)
	if c == nil || err != nil {
		return nil, err
	}
	h := q.w.Header()
	h.Set("Config-Type", c.Type)
	h.Set("Content-MD5", c.MD5())
	if c.KeyFitsHeader() { // otherwise no client could read the answer
		h.Set("Encrypted-Data-Key", c.DataKey)
	}
	h.Set("Last-Modified", time.UnixMilli(c.ModifiedMs).UTC().Format(http.TimeFormat))
	return c, nil
}

// configID returns the id of a configuration, which Nacos writes as a string.
func configID(k naming.ServiceKey) string { return strconv.FormatUint(appconfig.ID(k), 10) }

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
	c, err := q.configs.Get(q.Context(), k)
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
	if q.params["tag"] != "" || q.Header.Get("betaIps") != "" || q.params["betaIps"] != "" || q.params["grayName"] != "" {
		return nil, q.configFault(errTag)
	}
	if err := appconfig.CheckSize(q.params["content"]); err != nil {
		return nil, web.NewError(http.StatusRequestEntityTooLarge, err.Error())
	}
	expected := q.Header.Get("casMd5")
	if q.version != 1 { // v1 of Nacos is known to ignore the parameter
		expected = cmp.Or(expected, q.Word("casMd5"))
	}
	_, err = q.configs.Set(q.Context(), k, appconfig.Config{
		Content: q.params["content"], Type: q.params["type"], Description: q.params["desc"], App: q.params["appName"],
		Tags: cmp.Or(q.params["config_tags"], q.params["configTags"]), DataKey: q.params["encryptedDataKey"],
		Use: q.params["use"], Effect: q.params["effect"], Schema: q.params["schema"],
	}, appconfig.Write{User: q.pass.Caller().Name, From: addressOf(q.RemoteAddr), IfMD5: expected})
	switch {
	case errors.Is(err, appconfig.ErrChanged) && q.version == 1:
		return answer{http.StatusConflict, plainText, []byte(nacos.Refusal(err).Thrown().Wrapped)}, nil
	case errors.Is(err, appconfig.ErrChanged):
		return answer{http.StatusConflict, jsonType, codeResult(wire.CodeConflict, nacos.Text(err))}, nil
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
	beta, err := q.Boolean("beta", false)
	if err != nil {
		return nil, q.configFault(err)
	}
	if beta { // there is none, and everybody else's content stays
		return answer{http.StatusOK, jsonText, object("code", 200, "message", "stop beta ok", "data", true)}, nil
	}
	if q.params["tag"] != "" {
		return nil, q.configFault(errTag)
	}
	if err := q.configs.Remove(q.Context(), k, appconfig.Write{User: q.pass.Caller().Name, From: addressOf(q.RemoteAddr)}); err != nil {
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
		if q.Word(name) == "" {
			return nil, q.lacks(name)
		}
	}
	no, err := q.Integer("pageNo", 1)
	size, sizeErr := q.Integer("pageSize", 100)
	if err = cmp.Or(err, sizeErr); err != nil {
		return nil, q.configFault(err)
	}
	if no < 1 || size < 1 {
		return nil, q.configFault(web.BadValue("pageNo and pageSize", strconv.FormatInt(min(no, size), 10), "greater than zero"))
	}
	namespace := cmp.Or(q.Word("tenant"), q.Word("namespaceId"), naming.DefaultNamespace)
	fits := func(value, wanted string) bool {
		return wanted == "" || value == wanted || patterns && naming.Matches(wanted, value)
	}
	var found []appconfig.Listed
	for c, err := range q.configs.All(q.Context(), appconfig.Filter{Namespace: namespace, Content: func(string) bool { return true }, Key: func(k naming.ServiceKey) bool {
		return fits(k.Name, q.Word("dataId")) && fits(k.Group, q.Word("group")) && s.guard.ListsConfig(q.pass.Caller(), k)
	}}, naming.ServiceKey{}) {
		if err != nil {
			return nil, err
		}
		found = append(found, c)
	}
	detail := "*" + q.Text("config_detail", "") + "*"
	found = slices.DeleteFunc(found, func(c appconfig.Listed) bool {
		tag := func(t string) bool { return slices.Contains(strings.Split(c.Tags, ","), t) }
		return !fits(c.App, q.Word("appName")) || !naming.Matches(detail, c.Content) ||
			q.Word("types") != "" && !slices.Contains(strings.Split(q.Word("types"), ","), c.Type) ||
			q.Word("config_tags") != "" && !slices.ContainsFunc(strings.Split(q.Word("config_tags"), ","), tag)
	})
	key := nullable
	if patterns {
		key = func(s string) any { return s }
	}
	count := int64(len(found))
	size = min(size, max(count, 1)) // sums and products must not overflow
	pages := (count + size - 1) / size
	first := min(min(no-1, pages)*size, count)
	page := found[first:min(first+size, count)]
	return answer{http.StatusOK, jsonText, object("totalCount", count, "pageNumber", no, "pagesAvailable", pages, "pageItems", array(page, func(c appconfig.Listed) raw {
		return object("id", configID(c.ServiceKey), "dataId", c.Name, "group", c.Group, "content", c.Content, "md5", nil, "encryptedDataKey", key(c.DataKey),
			"tenant", tenantOf(c.ServiceKey), "appName", c.App, "type", c.Type)
	}))}, nil
}

// addressOf returns an address without its port.
func addressOf(hostPort string) string {
	ip, _, _ := net.SplitHostPort(hostPort)
	return ip
}

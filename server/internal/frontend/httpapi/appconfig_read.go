package httpapi

import (
	"net/http"
	"time"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

const configMissing = "config data not exist"

// servedConfig returns the version that the caller gets, nil if there is none, and describes it in the header.
func (q *request) servedConfig(k naming.ServiceKey) (*appconfig.Version, error) {
	client := q.configClient()
	if tag := q.Text("tag", ""); tag != "" {
		client.Tag, client.Strict = tag, true
	}
	c, err := q.configs.GetFor(q.Context(), k, client)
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
	switch { // in the letter case of Nacos
	case c.Rule.Addresses != "":
		h["isBeta"] = []string{"true"}
	case c.Rule.Tag != "":
		h["tag"] = []string{c.Rule.Tag}
	}
	return c, nil
}

func (q *request) configV1(k naming.ServiceKey) (any, error) {
	c, err := q.servedConfig(k)
	switch {
	case err != nil:
		return nil, err
	case c == nil:
		return answer{http.StatusNotFound, jsonText, []byte(configMissing + "\n")}, nil
	}
	return text(c.Content), nil
}

func (s *Server) configV2(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	c, err := q.servedConfig(k)
	switch {
	case err != nil:
		return nil, err
	case c == nil:
		return answer{http.StatusNotFound, "", codeResult(wire.CodeNotFound, configMissing)}, nil
	}
	return answer{http.StatusOK, jsonText, codeResult(wire.CodeSuccess, c.Content)}, nil
}

// configV3 serves the clients of v3, which have no tag.
func (s *Server) configV3(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	c, err := q.configs.GetFor(q.Context(), k, appconfig.Client{Address: q.configClient().Address})
	switch {
	case err != nil:
		return nil, err
	case c == nil:
		return jsonBody(codeResult(wire.CodeNotFound, nil)), nil
	}
	content := wire.ConfigContent{Content: c.Content, Type: c.Type, MD5: c.MD5(), DataKey: c.DataKey, ModifiedMs: c.ModifiedMs, Beta: c.Rule.Addresses != ""}
	b := content.Append(raw(`{"resultCode":200,"errorCode":0,"message":null,"requestId":null,"tag":null,`))
	return raw(append(b, `,"success":true}`...)), nil
}

// configDetailV1 returns the main content with all its fields. Its namespace is spelled as in the request: the
// Terraform providers take another spelling for a change, and replace the configuration.
func (q *request) configDetailV1(k naming.ServiceKey) (any, error) {
	c, err := q.configs.Get(q.Context(), k)
	if c == nil {
		return answer{http.StatusOK, jsonText, nil}, err
	}
	fields := []any{
		"id", configID(k), "dataId", k.Name, "group", k.Group, "content", c.Content, "md5", c.MD5(),
		"encryptedDataKey", c.DataKey, "tenant", q.sentNamespace(), "appName", c.App,
	}
	return answer{http.StatusOK, jsonText, object(append(fields, attributesV1(c)...)...)}, nil
}

// configCatalog returns the fields of the main content that describe it.
func (s *Server) configCatalog(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	c, err := q.configs.Get(q.Context(), k)
	if c == nil {
		return answer{http.StatusOK, jsonText, restResult(nil)}, err
	}
	return answer{http.StatusOK, jsonText, restResult(object(attributesV1(c)...))}, nil
}

func attributesV1(c *appconfig.Version) []any {
	return []any{
		"type", c.Type, "createTime", c.CreatedMs, "modifyTime", c.ModifiedMs, "createUser", nullable(c.User), "createIp", c.From,
		"desc", nullable(c.Description), "use", nullable(c.Use), "effect", nullable(c.Effect), "schema", nullable(c.Schema), "configTags", nullable(c.Tags),
	}
}

// configDetailV3 returns the main content with its fields.
func (s *Server) configDetailV3(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	c, err := q.configs.Get(q.Context(), k)
	switch {
	case err != nil:
		return nil, err
	case c == nil:
		return q.missingV3("Config not exist, please publish Config first."), nil
	}
	return object(detailV3(k, c)...), nil
}

// missingV3 is the answer for something that does not exist. The console takes that for no error.
func (q *request) missingV3(sentence string) answer {
	if q.isConsole() {
		return jsonBody(codeResult(wire.CodeSuccess, nil))
	}
	return answer{http.StatusNotFound, jsonType, codeResult(wire.CodeNotFound, sentence)}
}

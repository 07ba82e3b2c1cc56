package httpapi

import (
	"cmp"
	"errors"
	"net/http"
	"strings"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/frontend/web"
)

// grayRule reads for which clients a publication is meant; the zero rule: for all. Addresses win over a tag.
// Nacos ignores the parameters betaIps and grayName, and publishes for all by mistake.
func (q *request) grayRule() (appconfig.Rule, error) {
	list, err := q.List("betaIps")
	if err != nil {
		return appconfig.Rule{}, err
	}
	header := strings.Join(q.Header.Values("betaIps"), ",")
	addresses, tag := cmp.Or(header, strings.TrimSpace(list)), q.Text("tag", "")
	switch {
	case addresses != "":
		return appconfig.Rule{Addresses: addresses}, nil
	case tag == "" && q.isV3():
		return appconfig.Rule{}, q.checkMainContent()
	case tag == "" && q.Word("grayName") != "":
		return appconfig.Rule{}, web.BadValue("grayName", q.Word("grayName"), "left out: select the clients with the header betaIps or the parameter tag")
	}
	return appconfig.Rule{Tag: tag}, nil
}

// checkMainContent refuses a write of the main content that has a parameter of a gray release by label. Nacos
// ignores the parameter, and changes the configuration for all clients.
func (q *request) checkMainContent() error {
	for _, name := range [...]string{"grayName", "grayRuleExp", "grayMatchRuleExp"} {
		if value := q.Word(name); value != "" {
			return ruleError(wire.CodeParameterInvalid, name, value, "this call would change the configuration for all clients. "+
				"Send it to "+grayPath+", or select the clients of a publication with the header betaIps or the parameter tag")
		}
	}
	return nil
}

func (q *request) betaV1(k naming.ServiceKey) (any, error) {
	c, err := q.configs.Release(q.Context(), k, gray.BetaName)
	var data any
	if c != nil {
		data = object("id", configID(k), "dataId", k.Name, "group", k.Group, "content", c.Content, "md5", c.MD5(),
			"encryptedDataKey", nullable(c.DataKey), "tenant", tenantOf(k), "appName", c.App, "type", nil, "betaIps", c.Rule.Addresses)
	}
	return answer{http.StatusOK, jsonText, object("code", http.StatusOK, "message", "query beta ok", "data", data)}, err
}

func (s *Server) betaV3(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	c, err := q.configs.Release(q.Context(), k, gray.BetaName)
	switch {
	case err != nil:
		return nil, err
	case c == nil:
		return q.missingV3("Config is not in beta."), nil
	}
	return releaseV3(k, c, gray.BetaName), nil
}

// releaseV3 encodes a gray release with its content.
func releaseV3(k naming.ServiceKey, c *appconfig.Version, name string) raw {
	r := describeRule(c.Rule, true)
	rule := object("type", r.typ, "version", r.version, "expr", r.expr, "priority", r.priority)
	return object(append(detailV3(k, c), "grayName", name, "grayRule", string(rule))...)
}

// stopBeta ends the release for addresses. It is a success if there is none.
func (s *Server) stopBeta(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	if err := q.stopRelease(k, gray.BetaName); err != nil {
		return nil, q.configFault(err)
	}
	if q.version == 1 {
		return answer{http.StatusOK, jsonText, object("code", http.StatusOK, "message", "stop beta ok", "data", true)}, nil
	}
	return true, nil
}

// stopRelease ends a gray release, if there is one with the name.
func (q *request) stopRelease(k naming.ServiceKey, name string) error {
	if _, err := q.configs.Stop(q.Context(), k, name, q.configWrite()); !errors.Is(err, appconfig.ErrNoRelease) {
		return err
	}
	return nil
}

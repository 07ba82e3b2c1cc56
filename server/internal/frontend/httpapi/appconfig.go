package httpapi

import (
	"cmp"
	"net"
	"net/http"
	"strconv"
	"strings"

	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
)

// jsonText is the content type of configurations in v1, also where the answer is no JSON.
const jsonText = "application/json;charset=UTF-8"

// configs serves the path of v1 on which parameters select what is read.
func (s *Server) configs(q *request) (any, error) {
	search, searchErr := q.Choice("search", "accurate", "blur")
	if search != "" {
		return s.searchConfigsV1(q, search == "blur")
	}
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	show, showErr := q.Choice("show", "all")
	beta, err := q.Boolean("beta", false)
	switch err = cmp.Or(searchErr, showErr, err); {
	case err != nil:
		return nil, q.configFault(err)
	case beta:
		return q.betaV1(k)
	case show != "":
		return q.configDetailV1(k)
	}
	return q.configV1(k)
}

// removeConfigV1 serves the path of v1 on which a parameter selects what is removed.
func (s *Server) removeConfigV1(q *request) (any, error) {
	switch beta, err := q.Boolean("beta", false); {
	case err != nil:
		return nil, q.configFault(err)
	case beta:
		return s.stopBeta(q)
	}
	return s.removeConfig(q)
}

// selectCall replaces the entry of a request if a parameter selects a call of v1 that requires other
// parameters than its route. It also gives the parameters the names under which the call reads them.
func (s *Server) selectCall(q *request) {
	if (q.missing == missingForm || q.missing == missingField) && strings.Contains(q.URL.Path, "/v2/") {
		q.Uncapitalize() // Nacos binds these to the properties of a bean
	}
	r := q.entry.route
	switch {
	case q.URL.Path == transferV1 && r.method == http.MethodDelete && q.Word("delType") != "":
		r.serve, r.parameters = s.removeConfigs, "delType ids="
	case q.URL.Path == "/nacos/v1/cs/history" && q.Word("search") != "":
		r.serve, r.parameters = s.historyPage, "dataId= group= tenant search pageNo pageSize"
	default:
		return
	}
	q.entry = &entry{q.dialect, r, web.ParametersOf(q.URL.Path, r.parameters)}
}

// require checks parameters that only some calls of a route need. The names are those of [web.ParametersOf].
func (q *request) require(names ...string) error {
	for _, p := range web.ParametersOf("", strings.Join(names, " ")) {
		if !q.has(p) {
			return web.WithBodyHint(q.Request, q.lacks(p.Name))
		}
	}
	return nil
}

// renamed reads a parameter whose name differs between versions. Both names are accepted, and that of the
// endpoint wins: the later one if isLater is set.
func (q *request) renamed(earlier, later string, isLater bool) string {
	if isLater {
		return cmp.Or(q.params[later], q.params[earlier])
	}
	return cmp.Or(q.params[earlier], q.params[later])
}

// configNamespace reads the namespace of a call about configurations.
func (q *request) configNamespace() string {
	return cmp.Or(q.sentNamespace(), naming.DefaultNamespace)
}

// sentNamespace is configNamespace without the default.
func (q *request) sentNamespace() string {
	isLater := q.version != 1 && q.URL.Path != "/nacos/v2/cs/config/searchDetail"
	return q.renamed("tenant", "namespaceId", isLater)
}

// configKey reads the name of a configuration, and checks that the caller has the permission of the route.
func (q *request) configKey() (naming.ServiceKey, error) {
	k := naming.ServiceKey{Namespace: q.configNamespace(), Group: q.renamed("group", "groupName", q.isV3()), Name: q.params["dataId"]}
	if err := appconfig.CheckKey(k); err != nil {
		return k, q.configFault(err)
	}
	return k, q.pass.Allow(k)
}

// configClient returns the caller as gray releases see it. Its address is that of the socket: any client
// can set a forwarding header.
func (q *request) configClient() appconfig.Client {
	return appconfig.Client{Address: addressOf(q.RemoteAddr), Tag: q.Header.Get(nacos.TagHeader), Agent: web.Agent(q.Request)}
}

// configWrite returns the author of a change. That is the login, never a name in a parameter.
func (q *request) configWrite() appconfig.Write {
	return appconfig.Write{User: cmp.Or(q.pass.Caller().Name, q.params["src_user"], q.params["srcUser"]), From: addressOf(q.RemoteAddr)}
}

// configFault returns an error in the form that clients of the path know.
func (q *request) configFault(err error) error {
	if q.version == 1 && faulty(err, naming.FaultValue) {
		return nacos.Refusal(err).Thrown()
	}
	return err
}

// isConsole reports whether a request has a path of the console of v3, which answers some calls in another way.
func (q *request) isConsole() bool { return strings.Contains(q.URL.Path, "/v3/console/") }

// configID returns the id of a configuration, which Nacos writes as a string.
func configID(k naming.ServiceKey) string { return strconv.FormatUint(appconfig.ID(k), 10) }

// tenantOf returns the namespace as v1 writes it.
func tenantOf(k naming.ServiceKey) string {
	if k.Namespace == naming.DefaultNamespace {
		return ""
	}
	return k.Namespace
}

// addressOf returns an address without its port.
func addressOf(hostPort string) string {
	ip, _, _ := net.SplitHostPort(hostPort)
	return ip
}

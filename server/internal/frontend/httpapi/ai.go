package httpapi

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
)

// aiRoutes returns the routes for MCP servers and agents, in the dialect of v3.
func (s *Server) aiRoutes(v3 dialect) []group {
	const (
		read          = access.ReadConfig
		write         = access.WriteConfig
		server        = "mcpName mcpId namespaceId version"
		specification = "serverSpecification! toolSpecification resourceSpecification endpointSpecification " +
			"mcpName mcpId namespaceId"
		agent  = "agentName! namespaceId"
		card   = "agentCard! namespaceId registrationType"
		search = " namespaceId search pageNo pageSize"
	)
	capabilities := object("schemaVersion", 1, "capabilities",
		object("mcp", false, "radV1", false, "skill", false, "prompt", false, "agentSpec", false))
	return []group{
		{v3, "/nacos/v3/admin/ai/ /nacos/v3/console/ai/ /v3/console/ai/", withCodes([]route{
			{"GET", "mcp/list", read, s.servers, "Search for MCP servers", "mcpName" + search},
			{"GET", "mcp", read, s.server, "A version of an MCP server, with its tools and endpoints", server},
			{"POST", "mcp", write, s.createServer, "Create an MCP server", specification},
			{"PUT", "mcp", write, s.updateServer, "Add or replace a version", specification + " latest overrideExisting"},
			{"DELETE", "mcp", write, s.removeServer, "Remove an MCP server, or one version", server},
			{"GET", "a2a/list", read, s.agents, "Search for agents", "agentName" + search},
			{"GET", "a2a/version/list", read, s.agentVersions, "Versions of an agent", agent},
			{"GET", "a2a", read, s.card, "The card of an agent", agent + " version registrationType"},
			{"POST", "a2a", write, s.writeAgent(ai.Create), "Create an agent", card},
			{"PUT", "a2a", write, s.writeAgent(ai.Update), "Add or replace a version of an agent", card + " setAsLatest"},
			{"DELETE", "a2a", write, s.removeAgent, "Remove an agent, or one version", agent + " version"},
		})},
		{v3, "/nacos/v3/client/ai/", withCodes([]route{
			{"GET", "mcp", read, s.serverForClient, "A version of an MCP server", "mcpName! namespaceId version"},
			// The Java SDK asks before its first call about an agent, also if it uses gRPC.
			{"GET", "capabilities", access.Open, succeed(capabilities), "Parts that are served over HTTP alone: none", ""},
		})},
		{dialect{results: line, errors: line, missing: missingField}, "/v0.1/", []route{
			{"GET", "servers", read, s.listedServers, "MCP servers, for editors", "search limit cursor namespaceId"},
			{"GET", "servers/{serverName}/versions", read, s.listedVersions, "Versions of an MCP server", "namespaceId"},
			{"GET", "servers/{serverName}/versions/{version}", read, s.listedVersion, "One version, or latest", "namespaceId"},
		}},
	}
}

// withCodes makes some routes refuse a malformed name with a code, as Nacos 3.3 does, and not in plain text.
func withCodes(routes []route) []route {
	for n, r := range routes {
		routes[n].serve = func(q *request) (any, error) {
			result, err := r.serve(q)
			if e, ok := errors.AsType[*naming.InvalidError](err); ok && e.Fault == naming.FaultParam {
				answer := nacos.Refusal(err)
				answer.Param = false
				return nil, answer
			}
			return result, err
		}
	}
	return routes
}

// aiCaller returns the client for the catalog. A program that asks again and again is a poller, as with lists.
func (s *Server) aiCaller(q *request) ai.Caller {
	who := ai.Caller{Pass: q.pass, Author: q.configWrite()}
	client := push.Client{IP: addressOf(q.RemoteAddr), Agent: web.Agent(q.Request)}
	if strings.HasPrefix(client.Agent, "Rollcall:") { // the command line calls no instance
		return who
	}
	who.Polled = func(list *naming.ServiceInfo) {
		kept := naming.ServiceInfo{Key: list.Key, CacheMs: max(list.CacheMs, pollInterval(client.Agent).Milliseconds())}
		s.udp.engine.Polled(client, api.TransportHTTP, &kept)
	}
	return who
}

// pollInterval returns how long a program keeps the endpoints of a query by default; 0 if that is not known.
// A drain would otherwise end before its next query.
func pollInterval(agent string) time.Duration {
	switch {
	case strings.HasPrefix(agent, "python-httpx"): // nacos-mcp-router
		return time.Minute
	case strings.Contains(agent, "Java"): // Spring AI Alibaba
		return 30 * time.Second
	}
	return 0
}

func (q *request) aiNamespace() string { return cmp.Or(q.Word("namespaceId"), naming.DefaultNamespace) }

// aiQuery reads the parameters of a search.
func (q *request) aiQuery(name string) (ai.Query, error) {
	search, err := q.Choice("search", "accurate", "blur")
	return ai.Query{Namespace: q.aiNamespace(), Name: q.Word(name), Partial: search == "blur"}, err
}

func (q *request) entryPage(entries []*ai.Entry, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return pageV3(q, entries, func(e *ai.Entry) raw { return e.Encoded })
}

func (s *Server) servers(q *request) (any, error) {
	query, err := q.aiQuery("mcpName")
	if err != nil {
		return nil, err
	}
	return q.entryPage(q.pass.Backend.AI.Servers(q.Context(), s.aiCaller(q), query))
}

func (q *request) serverRef() ai.ServerRef {
	return ai.ServerRef{
		Namespace: q.aiNamespace(), Name: q.Word("mcpName"), ID: q.Word("mcpId"), Version: q.Word("version"),
	}
}

func (s *Server) server(q *request) (any, error) {
	detail, err := q.pass.Backend.AI.ServerDetail(q.Context(), s.aiCaller(q), q.serverRef())
	if err != nil {
		return nil, err
	}
	// Over HTTP, Nacos also writes the members that are null. nacos-mcp-router fails without these.
	if remote := detail.Object("remoteServerConfig"); remote != nil {
		detail["remoteServerConfig"] = withNulls(remote, "serviceRef", "exportPath").JSON()
	}
	return raw(withNulls(detail, "protocol", "description", "remoteServerConfig", "backendEndpoints").JSON()), nil
}

// serverForClient has one code for a missing server and a missing version.
func (s *Server) serverForClient(q *request) (any, error) {
	detail, err := s.server(q)
	if e, ok := errors.AsType[*ai.Error](err); ok && e.Reason == ai.NoServerVersion {
		return nil, &ai.Error{Reason: ai.NoServer, Text: e.Text}
	}
	return detail, err
}

// withNulls adds the members that an object lacks.
func withNulls(o ai.Object, names ...string) ai.Object {
	for _, name := range names {
		if o[name] == nil {
			o[name] = []byte("null")
		}
	}
	return o
}

func (q *request) serverWrite(mode ai.Mode) (ai.ServerWrite, error) {
	text := func(name string) []byte { return []byte(q.Word(name + "Specification")) }
	w, err := nacos.ServerWrite(text("server"), text("tool"), text("resource"), text("endpoint"))
	w.Mode = mode
	w.Ref = q.serverRef()
	return w, err
}

func (s *Server) createServer(q *request) (any, error) {
	w, err := q.serverWrite(ai.Create)
	if err != nil {
		return nil, err
	}
	return q.pass.Backend.AI.WriteServer(q.Context(), s.aiCaller(q), w)
}

func (s *Server) updateServer(q *request) (any, error) {
	w, err := q.serverWrite(ai.Update)
	if err != nil {
		return nil, err
	}
	if w.Latest, err = q.Boolean("latest", true); err != nil {
		return nil, err
	}
	if w.ReplaceAddress, err = q.Boolean("overrideExisting", false); err != nil {
		return nil, err
	}
	_, err = q.pass.Backend.AI.WriteServer(q.Context(), s.aiCaller(q), w)
	return "ok", err
}

// checkRemovedVersion refuses an empty version, which an unset variable gives, and which would remove all.
func (q *request) checkRemovedVersion() error {
	_, sent := q.params["version"]
	isJava := strings.Contains(web.Agent(q.Request), "Java") // its maintainer client means all by that
	if sent && q.Word("version") == "" && !isJava {
		return web.BadValue("version", "", "a version; to remove all, leave the parameter out")
	}
	return nil
}

func (s *Server) removeServer(q *request) (any, error) {
	if err := q.checkRemovedVersion(); err != nil {
		return nil, err
	}
	return "ok", q.pass.Backend.AI.RemoveServer(q.Context(), s.aiCaller(q), q.serverRef())
}

func (s *Server) agents(q *request) (any, error) {
	if q.Word("search") == "" {
		return nil, web.BadValue("search", "", "accurate or blur")
	}
	query, err := q.aiQuery("agentName")
	if err != nil {
		return nil, err
	}
	return q.entryPage(q.pass.Backend.AI.Agents(q.Context(), s.aiCaller(q), query))
}

func (q *request) agentRef() ai.AgentRef {
	return ai.AgentRef{Namespace: q.aiNamespace(), Name: q.params["agentName"], Version: q.Word("version")}
}

func (s *Server) agentVersions(q *request) (any, error) {
	e, err := q.pass.Backend.AI.Agent(q.Context(), s.aiCaller(q), q.aiNamespace(), q.params["agentName"])
	if err != nil {
		return nil, err
	}
	return raw(e.Index["versionDetails"]), nil
}

func (s *Server) card(q *request) (any, error) {
	card, err := q.pass.Backend.AI.Card(q.Context(), s.aiCaller(q), q.agentRef(), q.Word("registrationType"))
	return raw(nacos.Card(card, web.Agent(q.Request))), err
}

func (s *Server) writeAgent(mode ai.Mode) handler {
	return func(q *request) (_ any, err error) {
		w := ai.AgentWrite{Mode: mode, Namespace: q.aiNamespace(), Source: q.Word("registrationType")}
		if w.Card, err = ai.ParseObject("agentCard", []byte(q.Word("agentCard"))); err != nil {
			return nil, err
		}
		if w.Latest, err = q.Boolean("setAsLatest", false); err != nil {
			return nil, err
		}
		return "ok", q.pass.Backend.AI.WriteAgent(q.Context(), s.aiCaller(q), w)
	}
}

func (s *Server) removeAgent(q *request) (any, error) {
	if err := q.checkRemovedVersion(); err != nil {
		return nil, err
	}
	return "ok", q.pass.Backend.AI.RemoveAgent(q.Context(), s.aiCaller(q), q.agentRef())
}

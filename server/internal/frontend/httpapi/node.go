package httpapi

import (
	"encoding/json"
	"mime"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
)

// protocolVersion is the version of Nacos whose answers a path gives: tools decide by it which
// calls they make. /rollcall/v1/nodes has Rollcall's own version.
func (q *request) protocolVersion() string {
	if q.isV3() {
		return "3.0.3"
	}
	return "2.5.1"
}

// member encodes a node (http.md 2.11). The Raft groups of Nacos are one group here.
func (q *request) member(n api.NodeState, all []api.NodeState) raw {
	var leader string
	var servers []string
	for _, o := range all {
		if o.RaftAddress != "" {
			servers = append(servers, o.RaftAddress)
		}
		if o.Name == n.Leader {
			leader = o.RaftAddress
		}
	}
	slices.Sort(servers)
	group := object("leader", leader, "raftGroupMember", servers, "term", n.Term)
	groups := []any{
		"naming_instance_metadata", group, "naming_persistent_service", group,
		"naming_persistent_service_v2", group, "naming_service_metadata", group,
	}
	if q.isV3() {
		groups = append(groups, "lock_acquire_service_v2", group)
	}
	ip, text, _ := net.SplitHostPort(n.Address)
	port, _ := strconv.Atoi(text)
	_, raftPort, _ := net.SplitHostPort(n.RaftAddress)
	return object("ip", ip, "port", port, "state", memberState(n),
		"extendInfo", object(
			"lastRefreshTime", time.Now().UnixMilli(), "raftMetaData", object("metaDataMap", object(groups...)), "raftPort", raftPort,
			"readyToUpgrade", true, "supportGrayModel", true, "version", q.protocolVersion()),
		"address", n.Address, "failAccessCnt", 0,
		"abilities", object(
			"remoteAbility", object("supportRemoteConnection", true, "grpcReportEnabled", true),
			"configAbility", object("supportRemoteMetrics", false), "namingAbility", object("supportJraft", true)),
		"grpcReportEnabled", true)
}

func memberState(n api.NodeState) string {
	if n.Alive {
		return "UP"
	}
	return "DOWN"
}

// nodeList returns all nodes, sorted by address.
func (q *request) nodeList() []api.NodeState {
	nodes := q.operator.Nodes()
	slices.SortFunc(nodes, func(a, b api.NodeState) int { return strings.Compare(a.Address, b.Address) })
	return nodes
}

func (s *Server) self(q *request) (any, error) {
	all := q.nodeList()
	for _, n := range all {
		if n.Self {
			return q.member(n, all), nil
		}
	}
	return nil, nil
}

// members returns the nodes in a state with addresses that begin with a text.
func (s *Server) members(q *request) (any, error) {
	state := q.Text("state", "")
	switch strings.ToUpper(state) {
	case "", "STARTING", "UP", "SUSPICIOUS", "DOWN", "ISOLATION":
	default:
		return nil, &naming.InvalidError{Fault: naming.FaultState, Field: "state", Text: "Illegal state: " + naming.Clip(state)}
	}
	all, prefix := q.nodeList(), q.Text("address", q.Word("keyword"))
	found := slices.DeleteFunc(slices.Clone(all), func(n api.NodeState) bool {
		return !strings.HasPrefix(n.Address, prefix) || state != "" && !strings.EqualFold(state, memberState(n))
	})
	return array(found, func(n api.NodeState) raw { return q.member(n, all) }), nil
}

func (q *request) addresses() []string {
	var out []string
	for _, n := range q.nodeList() {
		out = append(out, n.Address)
	}
	return out
}

func (s *Server) memberAddresses(q *request) (any, error) { return q.addresses(), nil }

// serverList serves clients that are configured with an endpoint. All of them can read these
// line ends (http.md 10.5).
func (s *Server) serverList(q *request) (any, error) { return strings.Join(q.addresses(), "\r\n"), nil }

// jsonRequest refuses a body that is not declared as JSON.
func jsonRequest(r *http.Request) error {
	media, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if r.Header.Get("Content-Type") == "" || err == nil && (media == "application/json" || strings.HasSuffix(media, "+json")) {
		return nil
	}
	given := naming.Clip(r.Header.Get("Content-Type"))
	if !strings.Contains(given, "charset") {
		given += ";charset=UTF-8" // the default
	}
	return &naming.InvalidError{Fault: naming.FaultMediaType, Field: "Content-Type", Text: "Content type '" + given + "' not supported"}
}

// refuseReport refuses the state of a Nacos node, which cannot share data with this one.
func refuseReport(q *request) (any, error) {
	if err := jsonRequest(q.Request); err != nil {
		return nil, err
	}
	return nil, &naming.InvalidError{Fault: naming.FaultOther, Field: "body", Text: "Node information is illegal: nodes of Rollcall know each other by gossip, see --join"}
}

func refuseNodes(q *request) (any, error) {
	if err := jsonRequest(q.Request); err != nil {
		return nil, err
	}
	var first [1]json.RawMessage // the decoder skips the others
	if err := json.NewDecoder(http.MaxBytesReader(nil, q.Body, web.MaxForm)).Decode(&first); err != nil {
		return nil, &naming.InvalidError{Fault: naming.FaultMissing, Field: "body", Text: "the body is no JSON list of nodes: " + err.Error()}
	}
	if first[0] == nil {
		return nil, q.lacks("nodes")
	}
	return nil, &naming.InvalidError{Fault: naming.FaultValue, Field: "nodes", Text: "the list of nodes is not set from outside: nodes know each other by gossip, see --join and rollcall node leave"}
}

func refuseRaft(q *request) (any, error) {
	if err := jsonRequest(q.Request); err != nil {
		return nil, err
	}
	return nil, &naming.InvalidError{Fault: naming.FaultValue, Field: "command", Text: "commands of JRaft are not served: nodes join and leave by themselves, see rollcall node and rollcall snapshot"}
}

func refuseLookup(q *request) (any, error) {
	typ := q.Text("type", "")
	why := "The addressing mode exists : " + naming.Clip(typ) + ", just support : [[file, address-server]]"
	if typ == "file" || typ == "address-server" || q.isV3() {
		why = "The addressing mode " + naming.Clip(typ) + " is not supported: nodes find each other by gossip, see --join"
	}
	if q.version == 1 {
		return jsonBody(object("code", 500, "message", why, "data", nil)), nil
	}
	return nil, &naming.InvalidError{Fault: naming.FaultValue, Field: "type", Text: why}
}

// refuseLeave answers as Nacos, which lets no node leave over HTTP either.
func refuseLeave(q *request) (any, error) {
	what := strings.TrimPrefix(q.URL.Path, "/nacos")
	if q.version != 1 {
		what = q.Method + " " + what
	}
	return jsonBody(object("code", 405, "message", what+" API not allow to use temporarily.", "data", nil)), nil
}

// ids returns the state of the generator of instance ids.
func (s *Server) ids(q *request) (any, error) {
	const resource = "naming-instance-id"
	current, worker := q.registry.IDs()
	state := object("currentId", current, "workerId", worker)
	if q.version == 1 {
		return object(resource, state), nil
	}
	return array([]raw{state}, func(state raw) raw { return object("resource", resource, "info", state) }), nil
}

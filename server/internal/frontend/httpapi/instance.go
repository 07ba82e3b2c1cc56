package httpapi

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/internal/protocol/applied"
	"rollcall/internal/text/entries"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/agent"
	"rollcall/server/internal/service/reach"
)

const nameFormat = "Param 'serviceName' is illegal, it should be format as 'groupName@@serviceName'"

// service reads the service that a request names. The error is the refusal of a caller without the
// permission for it, also in the other methods that return the key of a service.
func (q *request) service() (naming.ServiceKey, error) {
	k, err := q.serviceKey()
	if err != nil {
		return k, err
	}
	return k, q.pass.Allow(k)
}

// serviceKey reads the key of a service: by its grouped name, or with its group in another parameter.
func (q *request) serviceKey() (naming.ServiceKey, error) {
	name := q.params["serviceName"]
	k := naming.ServiceKey{Namespace: q.Text("namespaceId", naming.DefaultNamespace), Group: q.Text("groupName", naming.DefaultGroup), Name: name}
	group, plain, grouped := naming.SplitGrouped(name)
	switch {
	case grouped && group != "" && plain != "":
		k.Group, k.Name = group, plain
	case q.version != 1:
	case strings.TrimSpace(name) == "":
		return k, &naming.InvalidError{Fault: naming.FaultValue, Field: "serviceName", Text: nameFormat}
	case grouped && group == "":
		return k, web.NewError(400, "Service name filter error,caused: Param 'serviceName' is illegal, groupName can't be empty;")
	case grouped:
		return k, web.NewError(400, "Service name filter error,caused: "+nameFormat+";")
	default:
		// Joined and split again, a separator within the group becomes a fault of the name,
		// as Nacos reports it.
		k.Group, k.Name, _ = naming.SplitGrouped(k.Group + naming.Separator + name)
	}
	return k, naming.CheckKey(k)
}

// groupedService reads a service. Its name must be grouped.
func (q *request) groupedService(field string) (naming.ServiceKey, error) {
	k := naming.ServiceKey{Namespace: q.Text("namespaceId", naming.DefaultNamespace)}
	grouped := q.Text(field, "")
	if namespace, rest, ok := strings.Cut(grouped, "##"); ok && field == "key" {
		k.Namespace, grouped = namespace, rest
	}
	var ok bool
	if k.Group, k.Name, ok = naming.SplitGrouped(grouped); !ok || k.Group == "" || k.Name == "" {
		return k, &naming.InvalidError{Fault: naming.FaultValue, Field: field, Text: nameFormat}
	}
	if err := naming.CheckKey(k); err != nil {
		return k, err
	}
	return k, q.pass.Allow(k)
}

// instanceKey reads the address and the cluster of an instance. The ip is spelled as it is registered
// in the service.
func (q *request) instanceKey(svc naming.ServiceKey) (naming.InstanceKey, error) {
	return q.spelledKey(func(ip string, port int) (string, error) { return naming.RegisteredIP(q.registry, svc, ip, port) })
}

// spelledKey reads the address and the cluster of an instance. spell checks the ip and returns its spelling.
func (q *request) spelledKey(spell func(ip string, port int) (string, error)) (naming.InstanceKey, error) {
	k := naming.InstanceKey{Cluster: q.Text("clusterName", ""), IP: q.Text("ip", "")}
	if k.Cluster == "" && q.results == bare && q.Method != "GET" {
		k.Cluster = q.Text("cluster", "")
	}
	if k.Cluster == "" {
		k.Cluster = naming.DefaultCluster
	}
	var err error
	if k.Port, err = naming.ParsePort(q.Text("port", "")); err != nil {
		return k, err
	}
	if k.IP, err = spell(k.IP, k.Port); err != nil {
		return k, err
	}
	return k, naming.CheckClusters(k.Cluster)
}

// target reads the service and the instance that a request is about.
func (q *request) target() (naming.ServiceKey, naming.InstanceKey, error) {
	svc, err := q.service()
	if err != nil {
		return svc, naming.InstanceKey{}, err
	}
	k, err := q.instanceKey(svc)
	return svc, k, err
}

func (q *request) weight() (float64, error) {
	w, err := q.Number("weight", 1)
	if err != nil {
		return 0, err
	}
	return w, naming.CheckWeight(w)
}

// metadataText returns the trimmed parameter metadata. From v2 on, Nacos joins repeated pairs.
func (q *request) metadataText() (text string, err error) {
	if text = q.Word("metadata"); q.version != 1 && !strings.HasPrefix(text, "{") {
		text, err = q.List("metadata")
	}
	return strings.TrimSpace(text), err
}

func (q *request) metadata() (map[string]string, error) {
	text, err := q.metadataText()
	if err != nil {
		return nil, err
	}
	m, err := wire.ParseMetadata(text)
	if err != nil {
		return nil, &naming.InvalidError{
			Fault: naming.FaultMetadata, Field: "metadata",
			Text: "Param 'metadata' is illegal, it should be a flat JSON object of strings or k=v pairs separated by commas: " + metadataFault(text, err) + ".",
		}
	}
	return m, nil
}

// metadataFault names the first part of metadata that is no pair. For JSON it returns the text of err.
func metadataFault(text string, err error) string {
	if strings.IndexAny(text, `{["`) != 0 && strings.Count(text, ",") < entries.Free {
		for pair := range strings.SplitSeq(text, ",") {
			if m, _ := wire.ParseMetadata(pair); len(m) == 0 {
				return "'" + web.Printable(pair) + "' is not k=v; use JSON for a value with a comma or an equals sign"
			}
		}
	}
	return err.Error()
}

// described reads a service and an instance with all its settings.
func (q *request) described(ephemeral bool) (naming.ServiceKey, *naming.Registration, error) {
	svc, k, err := q.target()
	if err != nil {
		return svc, nil, err
	}
	i, err := q.instanceAt(k, ephemeral)
	return svc, i, err
}

// instanceAt reads the settings of the instance with a key.
func (q *request) instanceAt(k naming.InstanceKey, ephemeral bool) (_ *naming.Registration, err error) {
	i := naming.NewRegistration(strings.Clone(k.IP), k.Port) // the store must not keep the whole request
	if k.Cluster != naming.DefaultCluster {
		i.Cluster = strings.Clone(k.Cluster)
	}
	metadata, err := q.metadata()
	if err != nil {
		return nil, err
	}
	i.Metadata = naming.MetadataOf(metadata)
	if i.Weight, err = q.weight(); err != nil {
		return nil, err
	}
	enabled := "enabled"
	if q.version == 1 && q.Word(enabled) == "" {
		enabled = "enable"
	}
	for _, f := range [...]struct {
		name string
		into *bool
		def  bool
	}{{"healthy", &i.Healthy, true}, {enabled, &i.Enabled, true}, {"ephemeral", &i.Ephemeral, ephemeral}} {
		if *f.into, err = q.Boolean(f.name, f.def); err != nil {
			return nil, err
		}
	}
	return &i, nil
}

func (s *Server) register(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	k, err := q.spelledKey(func(ip string, _ int) (string, error) { return ip, naming.CheckIP(ip) })
	if err != nil {
		return nil, err
	}
	i, err := q.instanceAt(k, q.registry.Switches().DefaultInstanceEphemeral)
	if err != nil {
		return nil, err
	}
	if sent := q.params["ip"]; sent != i.IP { // a registration keeps its own spelling
		i.IP = strings.Clone(sent)
	}
	if !i.Ephemeral {
		q.pass.Audit()
	}
	if err := q.registry.RegisterAddress(q.Context(), svc, reach.Verify(i, q.from, q.via)); err != nil {
		return nil, err
	}
	s.endRefusal(q, svc, i)
	return "ok", nil
}

// registerOrBeat also takes heartbeats. The answer to one of an unknown instance has an error
// code, but status 200.
func (s *Server) registerOrBeat(q *request) (any, error) {
	beat, err := q.Boolean("heartBeat", false)
	switch {
	case err != nil:
		return nil, err
	case !beat:
		return s.register(q)
	}
	svc, i, err := q.described(true)
	if err != nil {
		return nil, err
	}
	result, err := q.registry.Beat(q.Context(), svc, i.IP, i.Port, nil)
	if err == nil && !result.Known {
		return jsonBody(codeResult(wire.CodeInstanceUnknown, nil)), nil
	}
	return "ok", err
}

func (s *Server) deregister(q *request) (any, error) {
	svc, i, err := q.described(q.registry.Switches().DefaultInstanceEphemeral)
	if err != nil {
		return nil, err
	}
	if !i.Ephemeral {
		q.pass.Audit()
	}
	if err := q.registry.DeregisterAddress(q.Context(), svc, i.Ephemeral, q.deregisteredKey(i)); err != nil {
		return nil, err
	}
	s.endRefusal(q, svc, i)
	return "ok", nil
}

// deregisteredKey returns the key of an instance, which is in any cluster unless the request names one.
func (q *request) deregisteredKey(i *naming.Registration) naming.InstanceKey {
	k := i.Key()
	if q.Word("clusterName") == "" && q.Word("cluster") == "" {
		k.Cluster = ""
	}
	return k
}

// update replaces the whole override of an instance.
func (s *Server) update(q *request) (any, error) {
	svc, i, err := q.described(true)
	if err != nil {
		return nil, err
	}
	c := naming.Change{Metadata: i.Metadata.Map()}
	if q.Word("weight") != "" {
		c.Weight = &i.Weight
	}
	if q.Word("enabled") != "" || q.version == 1 && q.Word("enable") != "" {
		c.Enabled = &i.Enabled
	}
	err = q.registry.ChangeInstance(q.Context(), svc, i.Key(), c)
	if faulty(err, naming.FaultServiceUnknown) {
		a := nacos.Refusal(err)
		a.Text = fmt.Sprintf("service not found, namespace: %s, service: Service{namespace='%[1]s', group='%s', name='%s', ephemeral=true, revision=0}", svc.Namespace, svc.Group, svc.Name)
		if q.version != 1 {
			a.Code = wire.CodeInstance
		}
		err = a
	}
	return "ok", err
}

func (s *Server) patch(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	return s.change(q, svc)
}

func (s *Server) patchGrouped(q *request) (any, error) {
	svc, err := q.groupedService("serviceName")
	if err != nil {
		return nil, err
	}
	return s.change(q, svc)
}

// change changes the given settings of an instance's override.
func (s *Server) change(q *request, svc naming.ServiceKey) (any, error) {
	k, err := q.instanceKey(svc)
	if err != nil {
		return nil, err
	}
	var c naming.Change
	if q.Word("weight") != "" {
		w, err := q.weight()
		if err != nil {
			return nil, err
		}
		c.Weight = &w
	}
	if q.Word("enabled") != "" {
		enabled, err := q.Boolean("enabled", true)
		if err != nil {
			return nil, err
		}
		c.Enabled = &enabled
	}
	if text, err := q.metadataText(); err != nil || text != "" {
		if c.Metadata, err = q.metadata(); err != nil {
			return nil, err
		}
		if c.Metadata == nil {
			c.Metadata = map[string]string{}
		}
	}
	err = q.registry.ChangeInstance(q.Context(), svc, k, c)
	if faulty(err, naming.FaultServiceUnknown, naming.FaultInstanceUnknown) { // here it is the error of GET
		if _, unknown := q.registry.Instance(svc, k); unknown != nil {
			err = unknown
		}
	}
	return "ok", err
}

func (s *Server) instance(q *request) (any, error) {
	svc, k, err := q.target()
	if err != nil {
		return nil, err
	}
	i, err := q.registry.Instance(svc, k)
	if err != nil {
		return nil, err
	}
	if q.isV3() {
		return raw(wire.AppendInstance(nil, i, svc)), nil
	}
	name, id := "service", any(i.InstanceID(svc))
	if q.version != 1 {
		name, id = "serviceName", nullable(i.ID)
	}
	return object(name, svc.Grouped(), "instanceId", id, "ip", i.IP, "port", i.Port, "clusterName", i.Cluster,
		"weight", i.Weight, "healthy", i.Healthy, "metadata", i.Metadata), nil
}

func (s *Server) list(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	info, err := s.view(q, svc)
	if err != nil {
		return nil, err
	}
	if acceptsGzip(q.Header.Get("Accept-Encoding")) && agent.Of(web.Agent(q.Request)).Tested {
		head, tail := "", ""
		if q.results == envelope {
			head, tail = `{"code":0,"message":"success","data":`, "}"
		}
		if body := wire.GzipHTTP(head, info, tail); body != nil {
			q.w.Header().Set("Content-Encoding", "gzip")
			q.w.Header().Set("Vary", "Accept-Encoding")
			return jsonBody(body), nil
		}
	}
	return raw(wire.ServiceInfoHTTP(info)), nil
}

// acceptsGzip reads the header Accept-Encoding. Several SDKs send the constant "gzip,deflate,sdch"
// whatever their HTTP library can do. Nacos never compresses, so that value proves nothing.
func acceptsGzip(header string) bool {
	for coding := range strings.SplitSeq(header, ",") {
		if strings.TrimSpace(coding) == "gzip" {
			return !strings.Contains(header, "sdch")
		}
	}
	return false
}

// view returns the instances that a client sees. It first subscribes a client that asks for
// UDP pushes, so that the client misses no change.
func (s *Server) view(q *request, svc naming.ServiceKey) (*naming.ServiceInfo, error) {
	clusters, ip, port := "clusters", "clientIP", "udpPort"
	if q.version != 1 {
		clusters, ip, port = "clusterName", "ip", "port"
	}
	to, err := q.Integer(port, 0)
	if err != nil {
		return nil, err
	}
	f, err := q.instanceFilter(clusters)
	if err != nil {
		return nil, err
	}
	var subscriber *push.Subscriber
	if now := q.registry.Switches(); to > 0 && now.PushEnabled && agent.AcceptsUDP(web.Agent(q.Request), now) {
		subscriber = s.udp.subscribe(svc, f, q.Text(ip, ""), to, q.RemoteAddr, web.Agent(q.Request), q.Text("app", ""), q.pass.Caller())
	}
	return s.listFor(q, svc, f, subscriber)
}

// instanceFilter reads which instances a client asks for, given the name of the list of clusters.
func (q *request) instanceFilter(clusters string) (f naming.Filter, err error) {
	if f.Clusters, err = q.List(clusters); err != nil {
		return f, err
	}
	if f.HealthyOnly, err = q.Boolean("healthyOnly", false); err != nil {
		return f, err
	}
	return f, naming.CheckClusters(f.Clusters)
}

// listFor reads a list, and records that the client has it. subscriber is nil if the client only polls.
func (s *Server) listFor(q *request, svc naming.ServiceKey, f naming.Filter, subscriber *push.Subscriber) (*naming.ServiceInfo, error) {
	list, err := q.registry.List(svc, f, s.udp.cacheTime()) // clients ask again after that time
	if err != nil {
		return nil, err
	}
	if subscriber != nil {
		report := q.params[applied.Name]
		subscriber.ExpectReports(report != "")
		subscriber.Report([]byte(report))
		subscriber.Answered(svc, f, list)
	} else if agent := web.Agent(q.Request); !strings.HasPrefix(agent, "Rollcall:") { // the command line calls no instance
		ip, _, _ := net.SplitHostPort(q.RemoteAddr)
		s.udp.engine.Polled(push.Client{IP: ip, Agent: agent, App: q.params["app"]}, api.TransportHTTP, list)
	}
	return list, nil
}

// hosts returns the instances alone. Without a cluster, it lists those of all clusters.
func (s *Server) hosts(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	f, err := q.instanceFilter("clusterName")
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(f.Clusters) == "" {
		f.Clusters = ""
	}
	list, err := s.listFor(q, svc, f, nil)
	if err != nil {
		return nil, err
	}
	return raw(wire.AppendInstances(nil, list.Hosts, svc)), nil
}

func (s *Server) statuses(q *request) (any, error) {
	svc, err := q.groupedService("key")
	if err != nil {
		return nil, err
	}
	in, _ := q.registry.Service(svc)
	list := make([]string, 0, len(in.Instances))
	for _, i := range in.Effective() {
		list = append(list, i.Key().Address()+"_"+strconv.FormatBool(i.Healthy))
	}
	return object("ips", list), nil
}

// changeMetadata sets the given entries of several instances, or removes them.
func (s *Server) changeMetadata(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	set, err := q.metadata()
	if err != nil {
		return nil, err
	}
	var keys []naming.InstanceKey
	if list := q.Text("instances", ""); list != "" {
		if keys, err = instanceKeys(list); err != nil {
			return nil, err
		}
	}
	for n, k := range keys {
		if keys[n].IP, err = naming.RegisteredIP(q.registry, svc, k.IP, k.Port); err != nil {
			return nil, err
		}
	}
	var remove []string
	if q.Method == "DELETE" {
		for k := range set {
			remove = append(remove, k)
		}
		set = nil
	}
	changed, err := q.registry.ChangeMetadata(q.Context(), svc, keys, set, remove)
	if err != nil {
		return nil, err
	}
	if visible := q.pass.Visible(); len(keys) == 0 && !visible.Shows(svc) {
		changed = nil // it would list all instances to a caller who may not read them
	}
	updated := make([]string, 0, len(changed))
	for _, i := range changed {
		kind := "ephemeral"
		if !i.Ephemeral {
			kind = "persist"
		}
		updated = append(updated, i.Key().Address()+":unknown:"+i.Cluster+":"+kind)
	}
	return object("updated", updated), nil
}

// instanceKeys reads a JSON list of instances.
func instanceKeys(text string) ([]naming.InstanceKey, error) {
	var list []*wire.Instance
	bad := func(why string) error {
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "instances", Text: "Param 'instances' is illegal, it should be a JSON list of objects with ip and port: " + why + "."}
	}
	if err := wire.UnmarshalRequest([]byte(text), &list); err != nil {
		return nil, bad(err.Error())
	}
	keys := make([]naming.InstanceKey, 0, len(list))
	for n, i := range list {
		if i == nil || i.IP == "" {
			return nil, bad("element " + strconv.Itoa(n) + " has no ip")
		}
		keys = append(keys, i.Naming(true).Key())
	}
	return keys, nil
}

func (s *Server) setHealth(q *request) (any, error) {
	svc, k, err := q.target()
	if err != nil {
		return nil, err
	}
	healthy, err := q.Boolean("healthy", true)
	if err != nil {
		return nil, err
	}
	return "ok", q.registry.SetHealth(q.Context(), svc, k, healthy)
}

// Codes of the answer to a heartbeat (http.md 6.2).
const (
	beatKnown   = 10200
	beatUnknown = 20404
)

func (s *Server) beat(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	return s.heartbeat(q, svc)
}

func (s *Server) beatGrouped(q *request) (any, error) {
	svc, err := q.groupedService("serviceName")
	if err != nil {
		return nil, err
	}
	return s.heartbeat(q, svc)
}

// heartbeat takes a heartbeat with the JSON of the instance, or a light one with its address
// only. The service is that of the parameters: some clients leave it out of the JSON.
func (s *Server) heartbeat(q *request, svc naming.ServiceKey) (any, error) {
	var full *naming.Registration
	ip, port := q.Text("ip", ""), 0
	var err error
	if text := q.Text("port", ""); text != "" {
		if port, err = naming.ParsePort(text); err != nil {
			return nil, err
		}
	}
	if ip != "" {
		if ip, err = naming.RegisteredIP(q.registry, svc, ip, port); err != nil {
			return nil, err
		}
	}
	if beat := q.Text("beat", ""); beat != "" {
		if full, err = beatInstance(beat, svc.Name, q.Text("clusterName", naming.DefaultCluster)); err != nil {
			return nil, err
		}
		if full.IP, err = naming.RegisteredIP(q.registry, svc, full.IP, full.Port); err != nil {
			return nil, err
		}
		ip, port, full = full.IP, full.Port, reach.Verify(full, q.from, q.via)
	}
	result, err := q.registry.Beat(q.Context(), svc, ip, port, full)
	if err != nil {
		return nil, err
	}
	if full != nil {
		s.endRefusal(q, svc, full)
	}
	code := beatUnknown
	if result.Known {
		code = beatKnown
	}
	return object("clientBeatInterval", result.Interval.Milliseconds(), "code", code, "lightBeatEnabled", q.registry.Switches().LightBeatEnabled), nil
}

// beatInstance reads the JSON of a heartbeat for a service.
func beatInstance(beat, service, cluster string) (*naming.Registration, error) {
	bad := func(why string) error {
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "beat", Text: "Param 'beat' is illegal, it should be a JSON object with ip and port: " + why + "."}
	}
	if strings.TrimSpace(beat) == "null" {
		return nil, bad("it is null")
	}
	var info wire.Beat
	if err := wire.UnmarshalRequest([]byte(beat), &info); err != nil {
		return nil, bad(err.Error())
	}
	switch {
	case info.IP == "":
		return nil, bad("ip is missing")
	case info.ServiceName != "" && string(info.ServiceName) != service && !strings.HasSuffix(string(info.ServiceName), naming.Separator+service):
		return nil, bad("its serviceName is '" + naming.Clip(string(info.ServiceName)) + "', and that of the request '" + service + "'")
	case !info.Ephemeral.Or(true):
		return nil, bad("ephemeral is false, and persistent instances do not beat")
	}
	info.ClusterName = info.Cluster
	if info.ClusterName == "" {
		info.ClusterName = wire.Str(cluster)
	}
	i := info.Naming(true).Pack()
	i.ID, i.Healthy, i.Enabled = "", true, true
	return i, nil
}

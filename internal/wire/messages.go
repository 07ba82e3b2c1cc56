package wire

import (
	"encoding/json"
	"strconv"

	"rollcall/naming"
)

// Types of the unary requests (grpc.md 2 and 3).
const (
	TypeServerCheck        = "ServerCheckRequest"
	TypeHealthCheck        = "HealthCheckRequest"
	TypeConnectionSetup    = "ConnectionSetupRequest"
	TypeSetupAck           = "SetupAckRequest"
	TypeClientDetection    = "ClientDetectionRequest"
	TypeConnectReset       = "ConnectResetRequest"
	TypeInstance           = "InstanceRequest"
	TypeBatchInstance      = "BatchInstanceRequest"
	TypePersistentInstance = "PersistentInstanceRequest"
	TypeServiceQuery       = "ServiceQueryRequest"
	TypeServiceList        = "ServiceListRequest"
	TypeSubscribeService   = "SubscribeServiceRequest"
	TypeNotifySubscriber   = "NotifySubscriberRequest"

	TypeError              = "ErrorResponse"
	TypeServerCheckAnswer  = "ServerCheckResponse"
	TypeHealthCheckAnswer  = "HealthCheckResponse"
	TypeInstanceAnswer     = "InstanceResponse"
	TypeBatchAnswer        = "BatchInstanceResponse"
	TypeQueryAnswer        = "QueryServiceResponse"
	TypeListAnswer         = "ServiceListResponse"
	TypeSubscribeAnswer    = "SubscribeServiceResponse"
	RegisterInstance       = "registerInstance"
	DeregisterInstance     = "deregisterInstance"
	BatchRegisterInstance  = "batchRegisterInstance"
	ModuleNaming           = "naming"
	errorStarting          = 300
	errorConnectionUnknown = 301
)

// ServiceName holds the fields that identify a service in every naming request. Missing
// and null fields are nil.
type ServiceName struct {
	Namespace   *Str `json:"namespace"`
	ServiceName *Str `json:"serviceName"`
	GroupName   *Str `json:"groupName"`
}

// AnyRequest is what all naming requests have in common.
type AnyRequest struct{ ServiceName }

// Key returns the key of the service. A missing or empty namespace means public.
func (n ServiceName) Key() naming.ServiceKey {
	k := naming.ServiceKey{Namespace: text(n.Namespace), Group: text(n.GroupName), Name: text(n.ServiceName)}
	if k.Namespace == "" {
		k.Namespace = naming.DefaultNamespace
	}
	return k
}

func text(s *Str) string {
	if s == nil {
		return ""
	}
	return string(*s)
}

// Instance is an instance in a client's request.
type Instance struct {
	InstanceID  Str      `json:"instanceId"`
	IP          Str      `json:"ip"`
	Port        Int      `json:"port"`
	Weight      Float    `json:"weight"`
	Healthy     Bool     `json:"healthy"`
	Enabled     Bool     `json:"enabled"`
	ClusterName Str      `json:"clusterName"`
	Metadata    Metadata `json:"metadata"`
}

// Naming returns the instance with the protocol's defaults for missing fields. The type of
// the request decides whether it is ephemeral.
func (i *Instance) Naming(ephemeral bool) *naming.Instance {
	out := &naming.Instance{
		ID: string(i.InstanceID), IP: string(i.IP), Port: int(i.Port), Cluster: string(i.ClusterName),
		Weight: i.Weight.Or(1), Healthy: i.Healthy.Or(true), Enabled: i.Enabled.Or(true), Ephemeral: ephemeral,
	}
	if out.Cluster == "" || out.Cluster == naming.DefaultCluster {
		out.Cluster = naming.DefaultCluster // the constant, so that the request's memory can be freed
	}
	if len(i.Metadata) > 0 {
		out.Metadata = i.Metadata
	}
	return out
}

// Beat is a heartbeat over HTTP.
type Beat struct {
	Instance
	ServiceName Str  `json:"serviceName"` // plain or grouped; may be missing
	Cluster     Str  `json:"cluster"`
	Ephemeral   Bool `json:"ephemeral"`
}

// InstanceRequest registers or deregisters one instance (grpc.md 3.3, 3.5).
type InstanceRequest struct {
	ServiceName
	Type     Str       `json:"type"`
	Instance *Instance `json:"instance"`
}

// BatchInstanceRequest replaces all instances of a connection in a service (3.4).
type BatchInstanceRequest struct {
	ServiceName
	Type      Str          `json:"type"`
	Instances *[]*Instance `json:"instances"`
}

// ServiceQueryRequest queries a service (3.6).
type ServiceQueryRequest struct {
	ServiceName
	Cluster     Str  `json:"cluster"`
	HealthyOnly Bool `json:"healthyOnly"`
}

// ServiceListRequest queries a page of service names (3.7).
type ServiceListRequest struct {
	ServiceName
	PageNo   Int             `json:"pageNo"`
	PageSize Int             `json:"pageSize"`
	Selector json.RawMessage `json:"selector"` // a JSON object, or a string with one
}

// Expression returns the expression of a label selector, or "" for other selectors.
func (q *ServiceListRequest) Expression() string {
	raw := []byte(q.Selector)
	var text string
	if json.Unmarshal(raw, &text) == nil {
		raw = []byte(text)
	}
	var given struct {
		Type       Str `json:"type"`
		Expression Str `json:"expression"`
	}
	if json.Unmarshal(raw, &given) != nil || given.Type != "label" {
		return ""
	}
	return string(given.Expression)
}

// SubscribeServiceRequest subscribes or unsubscribes (3.8).
type SubscribeServiceRequest struct {
	ServiceName
	Subscribe Bool `json:"subscribe"`
	Clusters  Str  `json:"clusters"`
}

// ConnectionSetupRequest opens a connection (2.4).
type ConnectionSetupRequest struct {
	ClientVersion Str             `json:"clientVersion"`
	Tenant        Str             `json:"tenant"`
	Labels        map[string]Str  `json:"labels"`
	AbilityTable  map[string]Bool `json:"abilityTable"` // nil: missing or null
}

// Ack is a client's answer on the stream (2.9).
type Ack struct {
	ResultCode Int `json:"resultCode"`
	RequestID  Str `json:"requestId"`
}

// OK reports whether the client accepted the message. It ignores the field success, which
// is false in the answers of Go clients.
func (a *Ack) OK() bool { return a.ResultCode == 200 }

// Seq returns the sequence number of the acknowledged message, or 0 if it has none.
func (a *Ack) Seq() uint64 {
	n, err := strconv.ParseUint(string(a.RequestID), 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// answer returns a payload without headers and address, like all answers of a server.
func answer(typ string, body ...[]byte) *Payload { return &Payload{Type: typ, Body: body} }

// ErrorAnswer returns an ErrorResponse, which refuses a request of any type (2.7).
func ErrorAnswer(resultCode, errorCode int, message string) *Payload {
	return answer(TypeError, failure(resultCode, errorCode, message, nil))
}

// Unregistered returns the answer to a call on a connection without a setup.
func Unregistered() *Payload {
	return ErrorAnswer(500, errorConnectionUnknown, "Connection is unregistered.")
}

// Starting returns an answer of a given type: the client must try again later. The extra fields
// begin with a comma.
func Starting(typ string, extra []byte) *Payload {
	return answer(typ, failure(500, errorStarting, "Server is starting,please try later.", extra))
}

// Failed returns an answer of a given type that refuses a value. The extra fields begin
// with a comma.
func Failed(typ, message string, extra []byte) *Payload {
	return answer(typ, failure(500, 400, message, extra))
}

// Denied returns an answer of a given type for a caller without permission.
func Denied(typ, message string) *Payload {
	extra := configExtra(typ)
	if typ == TypeListAnswer {
		extra = []byte(`,"count":0`)
	}
	return answer(typ, failure(500, 403, message, extra))
}

// NotImplemented returns an answer of a given type to a request that the server knows, but does not serve.
func NotImplemented(typ, message string) *Payload {
	return answer(typ, failure(500, 501, message, nil))
}

func failure(resultCode, errorCode int, message string, extra []byte) []byte {
	b := strconv.AppendInt([]byte(`{"resultCode":`), int64(resultCode), 10)
	b = strconv.AppendInt(append(b, `,"errorCode":`...), int64(errorCode), 10)
	if message != "" {
		b = AppendString(append(b, `,"message":`...), message)
	}
	b = append(b, extra...)
	return append(b, `,"success":false}`...)
}

// ServerCheckAnswer tells the client its connection id, and that the server acknowledges
// setups with an ability table.
func ServerCheckAnswer(connectionID string) *Payload {
	b := AppendString([]byte(`{"resultCode":200,"errorCode":0,"connectionId":`), connectionID)
	return answer(TypeServerCheckAnswer, append(b, `,"supportAbilityNegotiation":true,"success":true}`...))
}

// HealthCheckAnswer confirms that the connection is registered.
func HealthCheckAnswer() *Payload {
	return answer(TypeHealthCheckAnswer, []byte(`{"resultCode":200,"errorCode":0,"success":true}`))
}

// InstanceAnswer confirms a registration or deregistration.
func InstanceAnswer(typ, operation string) *Payload {
	b := append(make([]byte, 0, 80), `{"resultCode":200,"errorCode":0,"type":`...)
	b = AppendString(b, operation)
	return answer(typ, append(b, `,"success":true}`...))
}

// withList returns a payload with a list between head and tail.
func withList(typ string, head []byte, info *naming.ServiceInfo, tail string) *Payload {
	return &Payload{Type: typ, Body: [][]byte{head, ServiceInfoGRPC(info), []byte(tail)}, list: info}
}

// Full returns the payload with its list in the full form, which is never compressed. A payload without a list is
// returned as it is.
func (p *Payload) Full() *Payload {
	if p.list == nil {
		return p
	}
	list := naming.Encoded(p.list, formatFullGRPC, func(s *naming.ServiceInfo) []byte {
		return encodeServiceInfo(s, formatFullGRPC)
	})
	return &Payload{Type: p.Type, ClientIP: p.ClientIP, Body: [][]byte{p.Body[0], list, p.Body[2]}}
}

// QueryAnswer answers a query with a service.
func QueryAnswer(info *naming.ServiceInfo) *Payload {
	return withList(TypeQueryAnswer, []byte(`{"resultCode":200,"errorCode":0,"serviceInfo":`), info, `,"success":true}`)
}

// SubscribeAnswer answers a subscription with the service.
func SubscribeAnswer(info *naming.ServiceInfo) *Payload {
	return withList(TypeSubscribeAnswer, []byte(`{"resultCode":200,"errorCode":0,"message":"success","serviceInfo":`), info, `,"success":true}`)
}

// NamelessSubscribeAnswer is [SubscribeAnswer] without the name, group and clusters of the list. The Java SDK returns
// its hosts to the caller, but does not store them. All three must be absent: a group without a name makes the SDK
// throw, and old versions make a key from the clusters. The payload has no [Payload.Full] form.
func NamelessSubscribeAnswer(info *naming.ServiceInfo) *Payload {
	p := SubscribeAnswer(info)
	p.Body[0] = append(p.Body[0], '{')
	_, p.Body[1] = cutName(p.Body[1])
	return p
}

// WithServiceInfo returns the extra fields of a refused query or subscription. Some clients
// cannot read an answer without a service.
func WithServiceInfo(info *naming.ServiceInfo) []byte {
	return append([]byte(`,"serviceInfo":`), ServiceInfoGRPC(info)...)
}

// ListAnswer answers a list with a page of service names and the total number.
func ListAnswer(count int, names []string) *Payload {
	b := strconv.AppendInt([]byte(`{"resultCode":200,"errorCode":0,"count":`), int64(count), 10)
	b = AppendStrings(append(b, `,"serviceNames":`...), names)
	return answer(TypeListAnswer, append(b, `,"success":true}`...))
}

// NoServices returns the extra fields of a refused list.
func NoServices() []byte { return []byte(`,"count":0,"serviceNames":[]`) }

// AppendStrings appends a JSON list of strings.
func AppendStrings(b []byte, list []string) []byte {
	b = append(b, '[')
	for n, s := range list {
		if n > 0 {
			b = append(b, ',')
		}
		b = AppendString(b, s)
	}
	return append(b, ']')
}

// NotifySubscriber is a push. The acknowledgement repeats seq. serverIP is the address of
// the sending server.
func NotifySubscriber(serverIP string, seq uint64, info *naming.ServiceInfo) *Payload {
	head := strconv.AppendUint(append(make([]byte, 0, 64), `{"headers":{},"requestId":"`...), seq, 10)
	p := withList(TypeNotifySubscriber, append(head, `","serviceInfo":`...), info, `,"module":"naming"}`)
	p.ClientIP = serverIP
	return p
}

// SetupAck reports the abilities that the server has besides persistent instances, and those that it lacks. Their
// names must need no escaping.
func SetupAck(serverIP string, present, lacking []string) *Payload {
	b := []byte(`{"headers":{},"abilityTable":{"supportPersistentInstanceByGrpc":true`)
	for _, name := range present {
		b = append(b, `,"`+name+`":true`...)
	}
	for _, name := range lacking {
		b = append(b, `,"`+name+`":false`...)
	}
	return &Payload{Type: TypeSetupAck, ClientIP: serverIP, Body: [][]byte{append(b, `},"module":"internal"}`...)}}
}

// ClientDetection asks a silent client whether it is alive.
func ClientDetection(serverIP string, seq uint64) *Payload {
	b := strconv.AppendUint([]byte(`{"headers":{},"requestId":"`), seq, 10)
	return &Payload{Type: TypeClientDetection, ClientIP: serverIP, Body: [][]byte{append(b, `","module":"internal"}`...)}}
}

// ConnectReset asks a client to connect to the server at ip and main port, or to any other
// server if both are empty. An empty connection id is omitted.
func ConnectReset(serverIP string, seq uint64, connectionID, ip, port string) *Payload {
	b := strconv.AppendUint([]byte(`{"headers":{},"requestId":"`), seq, 10)
	b = append(b, '"')
	if ip != "" {
		b = AppendString(append(b, `,"serverIp":`...), ip)
		b = AppendString(append(b, `,"serverPort":`...), port)
		if connectionID != "" {
			b = AppendString(append(b, `,"connectionId":`...), connectionID)
		}
	}
	return &Payload{Type: TypeConnectReset, ClientIP: serverIP, Body: [][]byte{append(b, `,"module":"internal"}`...)}}
}

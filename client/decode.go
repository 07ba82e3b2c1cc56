package client

import (
	"cmp"
	"encoding/json"
	"slices"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// Service is a list of a service's instances. Callers share it: do not change the slice,
// the instances or their metadata.
type Service struct {
	Key naming.ServiceKey
	// Instances are sorted by cluster, ip and port, without duplicates. They include
	// unhealthy ones, unless a filter removes them. nil: none.
	Instances []*naming.Instance
	// LastRefTimeMs is the time of the list at the server, in milliseconds since 1970.
	LastRefTimeMs int64
	// CacheMs is the time for which the server allows clients to cache the list, in
	// milliseconds.
	CacheMs int64
	// ReachedProtection reports that the server shows all instances as healthy, because
	// too few are (protect threshold).
	ReachedProtection bool
}

// message is an answer or a push.
type message struct {
	typ        string // of an answer
	body       []byte
	resultCode int
	code       int // of a refusal: its errorCode, else its resultCode
	text       string
	service    *Service // nil: none
}

// decodeMessage decodes an answer or a push. The key of its service has no namespace.
func decodeMessage(b []byte) (*message, error) {
	in := struct {
		ResultCode  wire.Int     `json:"resultCode"`
		ErrorCode   wire.Int     `json:"errorCode"`
		Message     wire.Str     `json:"message"`
		ServiceInfo *serviceJSON `json:"serviceInfo"`
	}{ResultCode: 200} // a push has none
	if err := json.Unmarshal(b, &in); err != nil {
		return nil, err
	}
	m := &message{body: b, resultCode: int(in.ResultCode), code: int(cmp.Or(in.ErrorCode, in.ResultCode)), text: string(in.Message)}
	if in.ServiceInfo != nil {
		m.service = in.ServiceInfo.service()
	}
	return m, nil
}

// decodeService decodes a ServiceInfo without an answer around it, as in HTTP, UDP and the
// disk cache.
func decodeService(b []byte) (*Service, error) {
	var in serviceJSON
	if err := json.Unmarshal(b, &in); err != nil {
		return nil, err
	}
	return in.service(), nil
}

// serviceJSON is a ServiceInfo (grpc.md 3.2, http.md 5.3). Servers differ in the JSON types
// of its fields, and in their use of null.
type serviceJSON struct {
	Name              wire.Str    `json:"name"`
	Group             wire.Str    `json:"groupName"`
	CacheMs           wire.Int    `json:"cacheMillis"`
	LastRefTimeMs     wire.Int    `json:"lastRefTime"`
	ReachedProtection wire.Bool   `json:"reachProtectionThreshold"`
	Hosts             []*hostJSON `json:"hosts"`
}

// service converts the list. The group may be in a field of its own, in the name, or in both.
func (in *serviceJSON) service() *Service {
	key := naming.ServiceKey{Group: string(in.Group), Name: string(in.Name)}
	if group, name, ok := naming.SplitGrouped(key.Name); ok && (key.Group == "" || key.Group == group) {
		key.Group, key.Name = group, name
	}
	var instances []*naming.Instance
	for _, h := range in.Hosts {
		if h != nil {
			instances = append(instances, h.instance(key))
		}
	}
	return &Service{
		Key: key, Instances: normal(instances),
		LastRefTimeMs: int64(in.LastRefTimeMs), CacheMs: int64(in.CacheMs), ReachedProtection: in.ReachedProtection.Value,
	}
}

// hostJSON is an instance in a list.
type hostJSON struct {
	wire.Instance
	Ephemeral wire.Bool `json:"ephemeral"`
}

// instance converts an instance of a service. Its ID is empty if it is the default one for the address.
func (h *hostJSON) instance(svc naming.ServiceKey) *naming.Instance {
	i := h.Naming(h.Ephemeral.Or(true))
	i.ID = ""
	if id := string(h.InstanceID); id != i.InstanceID(svc) {
		i.ID = id
	}
	return i
}

// normal sorts instances by key, in place, and keeps one of each key: the last one that is no copy, or else the
// last one. Nacos lists an instance and its copy side by side.
func normal(list []*naming.Instance) []*naming.Instance {
	if !slices.IsSortedFunc(list, byKey) {
		slices.SortStableFunc(list, byKey)
	}
	out := list[:0]
	for _, i := range list {
		switch last := len(out) - 1; {
		case last < 0 || byKey(out[last], i) != 0:
			out = append(out, i)
		case !i.IsCopy() || out[last].IsCopy():
			out[last] = i
		}
	}
	return out
}

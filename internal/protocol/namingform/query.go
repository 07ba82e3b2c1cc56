package namingform

import (
	"encoding/json"
	"math"
	"net/url"
	"strconv"
	"time"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// The paths of the v1 API, below the context path.
const (
	PathInstance = "/v1/ns/instance"
	PathList     = "/v1/ns/instance/list"
	PathBeat     = "/v1/ns/instance/beat"
	PathServices = "/v1/ns/service/list"
)

// Service returns the HTTP parameters that identify a service.
func Service(svc naming.ServiceKey) url.Values {
	return url.Values{"namespaceId": {svc.Namespace}, "groupName": {svc.Group}, "serviceName": {svc.Grouped()}}
}

// List returns the parameters of a list of instances.
func List(svc naming.ServiceKey, f naming.Filter) url.Values {
	q := Service(svc)
	q.Set("clusters", f.Clusters)
	q.Set("healthyOnly", strconv.FormatBool(f.HealthyOnly))
	return q
}

// Address returns the parameters that identify an instance.
func Address(svc naming.ServiceKey, k naming.InstanceKey) url.Values {
	q := Service(svc)
	q.Set("ip", k.IP)
	q.Set("port", strconv.Itoa(k.Port))
	q.Set("clusterName", k.Cluster)
	return q
}

// Instance returns the parameters of a registration, including "enable", the name of
// "enabled" in Nacos 1.x.
func Instance(svc naming.ServiceKey, i naming.Instance) url.Values {
	q := Address(svc, i.Key())
	q.Set("weight", strconv.FormatFloat(i.Weight, 'g', -1, 64))
	q.Set("enabled", strconv.FormatBool(i.Enabled))
	q.Set("enable", strconv.FormatBool(i.Enabled))
	q.Set("healthy", strconv.FormatBool(i.Healthy))
	q.Set("ephemeral", strconv.FormatBool(i.Ephemeral))
	if len(i.Metadata) > 0 {
		q.Set("metadata", Metadata(i.Metadata))
	}
	return q
}

// Page returns the parameters of a page of services. The first page is 1.
func Page(namespace, group string, page, size int) url.Values {
	return url.Values{"namespaceId": {namespace}, "groupName": {group}, "pageNo": {strconv.Itoa(page)}, "pageSize": {strconv.Itoa(size)}}
}

// Heartbeat returns the parameter beat of a heartbeat.
func Heartbeat(svc naming.ServiceKey, i naming.Instance, interval time.Duration) string {
	b, _ := json.Marshal(map[string]any{ // a valid weight always encodes
		"ip": i.IP, "port": i.Port, "cluster": i.Cluster, "weight": i.Weight, "metadata": i.Metadata,
		"serviceName": svc.Grouped(), "scheduled": false, "stopped": false, "period": interval.Milliseconds(),
	})
	return string(b)
}

// Metadata returns metadata as a JSON object; nil is an empty one.
func Metadata(m map[string]string) string {
	return string(wire.AppendMetadata(nil, naming.MetadataOf(m)))
}

// CheckEncoding refuses metadata that is not UTF-8, which the encoders of JSON would alter.
func CheckEncoding(metadata map[string]string) error {
	return naming.CheckMetadata(metadata, math.MaxInt)
}

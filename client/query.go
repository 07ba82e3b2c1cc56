package client

import (
	"encoding/json"
	"net/url"
	"strconv"
	"time"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// serviceQuery returns the HTTP parameters that identify a service.
func serviceQuery(svc naming.ServiceKey) url.Values {
	return url.Values{"namespaceId": {svc.Namespace}, "groupName": {svc.Group}, "serviceName": {svc.Grouped()}}
}

// listQuery returns the parameters of a list of instances.
func listQuery(svc naming.ServiceKey, f naming.Filter) url.Values {
	q := serviceQuery(svc)
	q.Set("clusters", f.Clusters)
	q.Set("healthyOnly", strconv.FormatBool(f.HealthyOnly))
	return q
}

// addressQuery returns the parameters that identify an instance.
func addressQuery(svc naming.ServiceKey, k naming.InstanceKey) url.Values {
	q := serviceQuery(svc)
	q.Set("ip", k.IP)
	q.Set("port", strconv.Itoa(k.Port))
	q.Set("clusterName", k.Cluster)
	return q
}

// instanceQuery returns the parameters of a registration, including "enable", the name of
// "enabled" in older servers.
func instanceQuery(svc naming.ServiceKey, i naming.Instance) url.Values {
	q := addressQuery(svc, i.Key())
	q.Set("weight", strconv.FormatFloat(i.Weight, 'g', -1, 64))
	q.Set("enabled", strconv.FormatBool(i.Enabled))
	q.Set("enable", strconv.FormatBool(i.Enabled))
	q.Set("healthy", strconv.FormatBool(i.Healthy))
	q.Set("ephemeral", strconv.FormatBool(i.Ephemeral))
	if len(i.Metadata) > 0 {
		q.Set("metadata", metadataParam(i.Metadata))
	}
	return q
}

func pageQuery(namespace, group string, page, size int) url.Values {
	return url.Values{"namespaceId": {namespace}, "groupName": {group}, "pageNo": {strconv.Itoa(page)}, "pageSize": {strconv.Itoa(size)}}
}

func heartbeatJSON(svc naming.ServiceKey, i naming.Instance, interval time.Duration) string {
	b, _ := json.Marshal(map[string]any{ // a valid weight always encodes
		"ip": i.IP, "port": i.Port, "cluster": i.Cluster, "weight": i.Weight, "metadata": i.Metadata,
		"serviceName": svc.Grouped(), "scheduled": false, "stopped": false, "period": interval.Milliseconds(),
	})
	return string(b)
}

// metadataParam returns metadata as a JSON object; nil is an empty one.
func metadataParam(m map[string]string) string { return string(wire.AppendMetadata(nil, m)) }

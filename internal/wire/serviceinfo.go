package wire

import (
	"bytes"
	"strconv"
	"time"

	"rollcall/naming"
)

// format is the key of an encoding of a list; see [naming.Encoded].
type format uint8

const (
	formatGRPC format = iota
	formatHTTP
	formatUDP
	formatFullGRPC
	formatFullUDP
)

// ServiceInfoGRPC returns the short form of a list over gRPC, with the plain name and
// the group. The caller must not change it.
func ServiceInfoGRPC(s *naming.ServiceInfo) []byte {
	return naming.Encoded(s, formatGRPC, func(s *naming.ServiceInfo) []byte { return encodeServiceInfo(s, formatGRPC) })
}

// cutName splits an encoded list after its name, group and clusters. Those cannot contain the separator, because
// their quotes are escaped.
func cutName(list []byte) (name, rest []byte) {
	n := bytes.Index(list, []byte(`"cacheMillis":`))
	return list[:n], list[n:]
}

// ServiceInfoHTTP returns the JSON of lists over HTTP, with the grouped name, the group, and all
// fields of instances. The caller must not change it.
func ServiceInfoHTTP(s *naming.ServiceInfo) []byte {
	return naming.Encoded(s, formatHTTP, func(s *naming.ServiceInfo) []byte { return encodeServiceInfo(s, formatHTTP) })
}

// encodeServiceInfo encodes a list in a format.
func encodeServiceInfo(s *naming.ServiceInfo, f format) []byte {
	short, udp := f == formatGRPC || f == formatUDP, f == formatUDP || f == formatFullUDP
	name, hostSize := s.Key.Grouped(), 360
	if f == formatGRPC || f == formatFullGRPC {
		name = s.Key.Name
	}
	if short {
		hostSize = 240
	}
	size := 256 + len(name)
	for _, i := range s.Hosts {
		size += hostSize + len(name)*2 + len(i.ID) + i.Metadata.Size() + 6*i.Metadata.Len()
	}
	b := make([]byte, 0, size)
	b = AppendString(append(b, `{"name":`...), name)
	if !udp {
		b = AppendString(append(b, `,"groupName":`...), s.Key.Group)
	}
	b = AppendString(append(b, `,"clusters":`...), s.Clusters)
	b = strconv.AppendInt(append(b, `,"cacheMillis":`...), s.CacheMs, 10)
	b = append(b, `,"hosts":[`...)
	grouped := string(AppendString(nil, s.Key.Grouped()))
	for n, i := range s.Hosts {
		if n > 0 {
			b = append(b, ',')
		}
		if short {
			b = append(appendHost(b, i, s.Key, grouped), '}')
		} else {
			b = appendInstance(b, i, s.Key, grouped)
		}
	}
	b = strconv.AppendInt(append(b, `],"lastRefTime":`...), s.LastRefTimeMs, 10)
	b = append(b, `,"checksum":"","allIPs":false`...)
	if short {
		b = append(b, `,"allIps":false`...) // the spelling of version 3
	}
	b = strconv.AppendBool(append(b, `,"reachProtectionThreshold":`...), !udp && s.ReachedProtection)
	return append(b, `,"valid":true}`...)
}

// appendHost appends the fields of an instance that SDKs read, without the closing brace. grouped
// is the grouped name of the service in quotes.
func appendHost(b []byte, i *naming.Registration, svc naming.ServiceKey, grouped string) []byte {
	b = AppendString(append(b, `{"instanceId":`...), i.InstanceID(svc))
	b = AppendString(append(b, `,"ip":`...), i.IP)
	b = strconv.AppendInt(append(b, `,"port":`...), int64(i.Port), 10)
	b = AppendFloat(append(b, `,"weight":`...), i.Weight)
	b = strconv.AppendBool(append(b, `,"healthy":`...), i.Healthy)
	b = strconv.AppendBool(append(b, `,"enabled":`...), i.Enabled)
	b = strconv.AppendBool(append(b, `,"ephemeral":`...), i.Ephemeral)
	b = AppendString(append(b, `,"clusterName":`...), i.Cluster)
	b = append(append(b, `,"serviceName":`...), grouped...)
	return AppendMetadata(append(b, `,"metadata":`...), i.Metadata)
}

// appendInstance appends an instance with the fields that SDKs derive from its metadata.
func appendInstance(b []byte, i *naming.Registration, svc naming.ServiceKey, grouped string) []byte {
	b = appendHost(b, i, svc, grouped)
	b = appendMillis(append(b, `,"instanceHeartBeatInterval":`...), i.BeatInterval(naming.DefaultBeatInterval))
	b = appendMillis(append(b, `,"instanceHeartBeatTimeOut":`...), i.BeatTimeout())
	b = appendMillis(append(b, `,"ipDeleteTimeout":`...), i.DeleteTimeout())
	if i.Metadata.IsZero() {
		b = append(b, `,"instanceIdGenerator":"simple"`...)
	} else if g, ok := i.Metadata.Lookup(naming.MetaIDGenerator); ok {
		b = AppendString(append(b, `,"instanceIdGenerator":`...), g)
	}
	return append(b, '}')
}

// AppendInstances appends a JSON list of instances with all fields that Nacos shows.
func AppendInstances(b []byte, list []*naming.Registration, svc naming.ServiceKey) []byte {
	grouped := string(AppendString(nil, svc.Grouped()))
	b = append(b, '[')
	for n, i := range list {
		if n > 0 {
			b = append(b, ',')
		}
		b = appendInstance(b, i, svc, grouped)
	}
	return append(b, ']')
}

// AppendInstance appends an instance with all fields that Nacos shows.
func AppendInstance(b []byte, i *naming.Registration, svc naming.ServiceKey) []byte {
	return appendInstance(b, i, svc, string(AppendString(nil, svc.Grouped())))
}

func appendMillis(b []byte, d time.Duration) []byte {
	return strconv.AppendInt(b, d.Milliseconds(), 10)
}

// ServiceInfoDom returns the JSON of the 1.x protocol for DNS servers, with plain service
// names (http.md 5.3).
func ServiceInfoDom(s *naming.ServiceInfo) []byte {
	b := append([]byte(nil), `{"hosts":[`...)
	for n, i := range s.Hosts {
		if n > 0 {
			b = append(b, ',')
		}
		b = AppendString(append(b, `{"ip":`...), i.IP)
		b = strconv.AppendInt(append(b, `,"port":`...), int64(i.Port), 10)
		b = strconv.AppendBool(append(b, `,"valid":`...), i.Healthy)
		b = strconv.AppendBool(append(b, `,"healthy":`...), i.Healthy)
		b = AppendString(append(b, `,"marked":false,"instanceId":`...), i.InstanceID(s.Key))
		b = AppendMetadata(append(b, `,"metadata":`...), i.Metadata)
		b = strconv.AppendBool(append(b, `,"enabled":`...), i.Enabled)
		b = AppendFloat(append(b, `,"weight":`...), i.Weight)
		b = AppendString(append(b, `,"clusterName":`...), i.Cluster)
		b = AppendString(append(b, `,"serviceName":`...), s.Key.Name)
		b = append(strconv.AppendBool(append(b, `,"ephemeral":`...), i.Ephemeral), '}')
	}
	b = AppendString(append(b, `],"dom":`...), s.Key.Name)
	b = AppendString(append(b, `,"name":`...), s.Key.Grouped())
	b = strconv.AppendInt(append(b, `,"cacheMillis":`...), s.CacheMs, 10)
	b = strconv.AppendInt(append(b, `,"lastRefTime":`...), s.LastRefTimeMs, 10)
	b = AppendString(append(b, `,"checksum":"","useSpecifiedURL":false,"clusters":`...), s.Clusters)
	return append(b, `,"env":"","metadata":{}}`...)
}

package wire

import (
	"reflect"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/tidwall/gjson"
)

// This file reads the most frequent requests field by field and without reflection, in 40 %
// of the time of encoding/json and with the same result. If a text has surrogates, invalid
// UTF-8, numbers in quotes, values of unexpected types or keys in other letter case, it
// gives up, and encoding/json reads the whole text or reports the error.

// quick reads a field of a JSON object, and returns false if it cannot. Types for embedding
// name this method field instead: otherwise the embedding type would implement the interface
// without reading its own fields.
type quick interface {
	quick(name string, v gjson.Result) bool
}

// readQuick reads a JSON object, and returns false if it cannot.
func readQuick(data []byte, v quick) bool {
	return plain(data) && each(gjson.ParseBytes(data), v.quick)
}

// plain reports whether a text is valid JSON without escaped surrogates and with few levels. The
// limit protects the library, which is recursive.
func plain(data []byte) bool {
	level, inText := 0, false
	for n := 0; n < len(data); n++ {
		switch c := data[n]; {
		case c == '\\':
			if n++; n+1 < len(data) && data[n] == 'u' && (data[n+1] == 'd' || data[n+1] == 'D') {
				return false
			}
		case c == '"':
			inText = !inText
		case inText:
		case c == '{' || c == '[':
			if level++; level > 16 {
				return false
			}
		case c == '}' || c == ']':
			level--
		}
	}
	return utf8.Valid(data) && gjson.ValidBytes(data)
}

// each calls field for all fields of an object, until it returns false.
func each(v gjson.Result, field func(name string, v gjson.Result) bool) bool {
	ok := v.IsObject()
	if ok {
		v.ForEach(func(k, v gjson.Result) bool {
			ok = field(k.Str, v)
			return ok
		})
	}
	return ok
}

// unlike reports whether a name differs from all fields also without regard to case, which
// encoding/json ignores.
func unlike(name string, fields ...string) bool {
	for _, f := range fields {
		if len(f) == len(name) && strings.EqualFold(f, name) {
			return false
		}
	}
	return utf8.RuneCountInString(name) == len(name) // some letters outside ASCII fold to ASCII
}

// reset clears a value that may be partly read.
func reset(v any) { reflect.ValueOf(v).Elem().SetZero() }

func (s *Str) quick(v gjson.Result) bool {
	switch v.Type {
	case gjson.String:
		*s = Str(strings.Clone(v.Str)) // a substring would keep the whole request in memory
	case gjson.Null:
		*s = ""
	default:
		return false
	}
	return true
}

func quickText(to **Str, v gjson.Result) bool {
	if v.Type == gjson.Null {
		*to = nil
		return true
	}
	*to = new(Str)
	return (*to).quick(v)
}

func (i *Int) quick(v gjson.Result) bool {
	n, err := strconv.ParseInt(v.Raw, 10, 64)
	*i = Int(n)
	return v.Type == gjson.Number && err == nil
}

func (f *Float) quick(v gjson.Result) bool {
	if v.Type == gjson.Number {
		*f = Float{v.Num, true}
	}
	return v.Type == gjson.Number || v.Type == gjson.Null
}

func (b *Bool) quick(v gjson.Result) bool {
	if v.IsBool() {
		*b = Bool{v.Type == gjson.True, true}
	}
	return v.IsBool() || v.Type == gjson.Null
}

func (m *Metadata) quick(v gjson.Result) bool {
	if v.Type == gjson.Null {
		return true
	}
	out := make(map[string]string)
	ok := each(v, func(name string, v gjson.Result) bool {
		if v.Type != gjson.String {
			return false
		}
		out[strings.Clone(name)] = strings.Clone(v.Str)
		return true
	})
	*m = out
	return ok
}

func (n *ServiceName) field(name string, v gjson.Result) bool {
	switch name {
	case "namespace":
		return quickText(&n.Namespace, v)
	case "serviceName":
		return quickText(&n.ServiceName, v)
	case "groupName":
		return quickText(&n.GroupName, v)
	}
	return unlike(name, "namespace", "serviceName", "groupName")
}

func (i *Instance) field(name string, v gjson.Result) bool {
	switch name {
	case "instanceId":
		return i.InstanceID.quick(v)
	case "ip":
		return i.IP.quick(v)
	case "port":
		return i.Port.quick(v)
	case "weight":
		return i.Weight.quick(v)
	case "healthy":
		return i.Healthy.quick(v)
	case "enabled":
		return i.Enabled.quick(v)
	case "clusterName":
		return i.ClusterName.quick(v)
	case "metadata":
		return i.Metadata.quick(v)
	}
	return unlike(name, "instanceId", "ip", "port", "weight", "healthy", "enabled", "clusterName", "metadata")
}

// quickInstance reads an instance or null. It refuses a repeated key.
func quickInstance(to **Instance, v gjson.Result) bool {
	if v.Type == gjson.Null || *to != nil {
		return v.Type == gjson.Null && *to == nil
	}
	*to = new(Instance)
	return each(v, (*to).field)
}

func (q *AnyRequest) quick(name string, v gjson.Result) bool { return q.field(name, v) }

func (q *InstanceRequest) quick(name string, v gjson.Result) bool {
	switch name {
	case "type":
		return q.Type.quick(v)
	case "instance":
		return quickInstance(&q.Instance, v)
	}
	return unlike(name, "type", "instance") && q.field(name, v)
}

func (q *BatchInstanceRequest) quick(name string, v gjson.Result) bool {
	switch name {
	case "type":
		return q.Type.quick(v)
	case "instances":
		if !v.IsArray() || q.Instances != nil {
			return false
		}
		list := []*Instance{}
		ok := true
		v.ForEach(func(_, v gjson.Result) bool {
			var i *Instance
			ok = quickInstance(&i, v)
			list = append(list, i)
			return ok
		})
		q.Instances = &list
		return ok
	}
	return unlike(name, "type", "instances") && q.field(name, v)
}

func (q *ServiceQueryRequest) quick(name string, v gjson.Result) bool {
	switch name {
	case "cluster":
		return q.Cluster.quick(v)
	case "healthyOnly":
		return q.HealthyOnly.quick(v)
	}
	return unlike(name, "cluster", "healthyOnly") && q.field(name, v)
}

func (q *SubscribeServiceRequest) quick(name string, v gjson.Result) bool {
	switch name {
	case "subscribe":
		return q.Subscribe.quick(v)
	case "clusters":
		return q.Clusters.quick(v)
	}
	return unlike(name, "subscribe", "clusters") && q.field(name, v)
}

func (a *Ack) quick(name string, v gjson.Result) bool {
	switch name {
	case "resultCode":
		return a.ResultCode.quick(v)
	case "requestId":
		return a.RequestID.quick(v)
	}
	return unlike(name, "resultCode", "requestId")
}

func (b *Beat) quick(name string, v gjson.Result) bool {
	switch name {
	case "cluster":
		return b.Cluster.quick(v)
	case "ephemeral":
		return b.Ephemeral.quick(v)
	case "serviceName":
		return b.ServiceName.quick(v)
	}
	return unlike(name, "cluster", "ephemeral", "serviceName") && b.field(name, v)
}

func (n *ConfigName) field(name string, v gjson.Result) bool {
	switch name {
	case "tenant":
		return quickText(&n.Tenant, v)
	case "group":
		return quickText(&n.Group, v)
	case "dataId":
		return quickText(&n.DataID, v)
	}
	return unlike(name, "tenant", "group", "dataId")
}

func (q *ConfigPublishRequest) quick(name string, v gjson.Result) bool {
	switch name {
	case "content":
		return quickText(&q.Content, v)
	case "casMd5":
		return q.CasMD5.quick(v)
	case "additionMap":
		return q.More.quick(v)
	}
	return unlike(name, "content", "casMd5", "additionMap") && q.field(name, v)
}

func (q *ConfigQueryRequest) quick(name string, v gjson.Result) bool {
	if name == "tag" {
		return q.Tag.quick(v)
	}
	return unlike(name, "tag") && q.field(name, v)
}

func (k *ConfigKnown) quick(name string, v gjson.Result) bool {
	if name == "md5" {
		return quickText(&k.MD5, v)
	}
	return unlike(name, "md5") && k.field(name, v)
}

func (q *ConfigListenRequest) quick(name string, v gjson.Result) bool {
	switch name {
	case "listen":
		return q.Listen.quick(v)
	case "configListenContexts":
		if !v.IsArray() || q.Contexts != nil {
			return false
		}
		q.Contexts = []ConfigKnown{}
		ok := true
		v.ForEach(func(_, v gjson.Result) bool {
			var known ConfigKnown
			ok = each(v, known.quick)
			q.Contexts = append(q.Contexts, known)
			return ok
		})
		return ok
	}
	return unlike(name, "listen", "configListenContexts")
}

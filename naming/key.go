package naming

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Defaults for values that a client omits.
const (
	DefaultNamespace = "public"
	DefaultGroup     = "DEFAULT_GROUP"
	DefaultCluster   = "DEFAULT"
)

// Separator separates group and name in a grouped service name.
const Separator = "@@"

// ServiceKey identifies a service. It is comparable.
type ServiceKey struct {
	Namespace, Group, Name string
}

// Grouped returns "group@@name", the format of the protocols.
func (k ServiceKey) Grouped() string { return k.Group + Separator + k.Name }

// String returns "namespace##group@@name".
func (k ServiceKey) String() string { return k.Namespace + "##" + k.Grouped() }

// Compare orders keys by namespace, group and name.
func (k ServiceKey) Compare(o ServiceKey) int {
	if c := cmp.Compare(k.Namespace, o.Namespace); c != 0 {
		return c
	}
	if c := cmp.Compare(k.Group, o.Group); c != 0 {
		return c
	}
	return cmp.Compare(k.Name, o.Name)
}

// SplitGrouped splits "group@@name" at the first separator. ok reports whether there is one; group
// and name may be empty.
func SplitGrouped(s string) (group, name string, ok bool) {
	return strings.Cut(s, Separator)
}

// InstanceKey identifies an instance within a service. It is comparable.
type InstanceKey struct {
	Cluster, IP string
	Port        int
}

// Compare orders keys by cluster, ip (as text) and port.
func (k InstanceKey) Compare(o InstanceKey) int {
	if c := cmp.Compare(k.Cluster, o.Cluster); c != 0 {
		return c
	}
	if c := cmp.Compare(k.IP, o.IP); c != 0 {
		return c
	}
	return cmp.Compare(k.Port, o.Port)
}

// String returns "cluster ip port", which [ParseInstanceKey] reads.
func (k InstanceKey) String() string { return k.Cluster + " " + k.IP + " " + strconv.Itoa(k.Port) }

// ParseInstanceKey reads the text that [InstanceKey.String] returns.
func ParseInstanceKey(s string) (InstanceKey, error) {
	cluster, rest, _ := strings.Cut(s, " ")
	ip, number, ok := strings.Cut(rest, " ")
	if !ok {
		return InstanceKey{}, fmt.Errorf("%q is not the key of an instance", s)
	}
	port, err := strconv.Atoi(number)
	return InstanceKey{Cluster: cluster, IP: ip, Port: port}, err
}

// Address returns "ip:port". An IPv6 address has no brackets, as in the Nacos protocols.
func (k InstanceKey) Address() string { return Address(k.IP, k.Port) }

// Address returns "ip:port", which identifies a publisher that registers over HTTP.
func Address(ip string, port int) string { return ip + ":" + strconv.Itoa(port) }

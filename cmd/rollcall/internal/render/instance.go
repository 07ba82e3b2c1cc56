package render

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"rollcall/naming"
)

const (
	maxWeight     = 256 // of HAProxy
	lookupTimeout = 2 * time.Second
	maxLookups    = 16 // at once
)

// plainValue matches text that cannot end a directive, a quote or a line in any common format.
var plainValue = regexp.MustCompile(`^[A-Za-z0-9._:/-]*$`)

// Instance is an instance as templates see it.
type Instance struct {
	Port    int
	Weight  int // from 1 to 256
	Cluster string

	host      string
	weight    float64                 // as registered
	meta      func(key string) string // a function, so that no verb of printf shows the raw metadata
	isLocated *bool                   // the template has asked for the host; see list.dependencies
}

// IP returns the IP address or the host name.
func (i Instance) IP() string {
	*i.isLocated = true
	return i.host
}

// Address returns the IP address and the port, with IPv6 in brackets.
func (i Instance) Address() string { return net.JoinHostPort(i.IP(), strconv.Itoa(i.Port)) }

// Meta returns a value of the metadata; empty if there is none, or if it has unsafe characters.
func (i Instance) Meta(key string) string { return i.meta(key) }

// Name returns a name that is valid in HAProxy, and stays the same while other instances come and go.
func (i Instance) Name() string {
	name := i.IP() + ":" + strconv.Itoa(i.Port)
	if i.Cluster == naming.DefaultCluster { // an address can be in several clusters
		return name
	}
	return strings.ReplaceAll(i.Cluster, "/", "_") + "_" + name
}

// String returns the address.
func (i Instance) String() string { return i.Address() }

// MarshalJSON implements [json.Marshaler].
func (i Instance) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Address string `json:"address"`
		IP      string `json:"ip"`
		Port    int    `json:"port"`
		Weight  int    `json:"weight"`
		Cluster string `json:"cluster"`
	}{i.Address(), i.IP(), i.Port, i.Weight, i.Cluster})
}

// describe converts instances with valid addresses, and keeps their order.
func describe(instances []*naming.Instance, warn func(string)) []Instance {
	out := make([]Instance, len(instances))
	for n, i := range instances {
		host := naming.WithoutBrackets(i.IP)
		address := net.JoinHostPort(host, strconv.Itoa(i.Port))
		plain := func(name, value string) string {
			if plainValue.MatchString(value) {
				return value
			}
			warn(fmt.Sprintf("the %s of %s counts as absent: it may have only letters, digits and ._:/-", name, address))
			return ""
		}
		out[n] = Instance{
			Port: i.Port, Cluster: plain("cluster", i.Cluster), host: host, weight: i.Weight, isLocated: new(bool),
			meta: func(key string) string { return plain("metadata "+key, i.Metadata[key]) },
		}
	}
	return out
}

func setWeights(instances []Instance, scale float64) {
	for n, i := range instances {
		instances[n].Weight = max(1, int(math.Round(i.weight*scale)))
	}
}

// isDistorted reports whether rounding gives an instance a quarter more than its share of the calls.
func isDistorted(instances []Instance) bool {
	var registered, written float64
	for _, i := range instances {
		registered += i.weight
		written += float64(i.Weight)
	}
	const noticeable = 0.05 // the smallest weight is always too large beside one that is a thousand times larger
	return slices.ContainsFunc(instances, func(i Instance) bool {
		share := float64(i.Weight) / written
		return share > noticeable && share > 1.25*i.weight/registered
	})
}

// scaleOf returns the factor for some weights: 1 if proxies accept all of them as they are.
func scaleOf(instances []Instance) float64 {
	largest, whole := 0.0, true
	for _, i := range instances {
		largest = max(largest, i.weight)
		whole = whole && i.weight == math.Trunc(i.weight)
	}
	if whole && largest <= maxWeight {
		return 1
	}
	return maxWeight / largest
}

// withValidAddress returns the instances whose addresses a proxy accepts. Nacos stores any text as an IP address.
func withValidAddress(instances []*naming.Instance, warn func(string)) []*naming.Instance {
	return slices.DeleteFunc(slices.Clone(instances), func(i *naming.Instance) bool {
		hasZone := strings.Contains(i.IP, "%")
		valid := naming.CheckIP(i.IP) == nil && !hasZone && i.Port >= 1 && i.Port <= math.MaxUint16
		if !valid {
			warn(fmt.Sprintf("%q is left out: it needs an IP address without a zone or a host name, and a port from 1 to 65535",
				naming.Clip(i.Key().Address())))
		}
		return !valid
	})
}

// withoutUnknownHosts drops the instances whose host names do not exist. A proxy refuses a whole file with one such
// name. Other failures of DNS drop nothing, or an outage would empty the list.
func withoutUnknownHosts(ctx context.Context, instances []*naming.Instance, warn func(string)) (known []*naming.Instance) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	unknown := make([]bool, len(instances))
	var lookups errgroup.Group
	lookups.SetLimit(maxLookups)
	for n, i := range instances {
		if _, err := netip.ParseAddr(naming.WithoutBrackets(i.IP)); err == nil {
			continue
		}
		lookups.Go(func() error {
			_, err := net.DefaultResolver.LookupHost(ctx, i.IP)
			failure, _ := errors.AsType[*net.DNSError](err)
			unknown[n] = failure != nil && failure.IsNotFound
			return nil
		})
	}
	_ = lookups.Wait() // none returns an error
	for n, i := range instances {
		if unknown[n] {
			warn(i.Key().Address() + " is left out: its host name does not exist in DNS")
			continue
		}
		known = append(known, i)
	}
	return known
}

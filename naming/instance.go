package naming

import (
	"maps"
	"strconv"
	"strings"
	"time"
)

// Metadata keys that the registry evaluates (http.md 5.6).
const (
	MetaBeatInterval  = "preserved.heart.beat.interval"
	MetaBeatTimeout   = "preserved.heart.beat.timeout"
	MetaDeleteTimeout = "preserved.ip.delete.timeout"
	MetaIDGenerator   = "preserved.instance.id.generator"
	MetaClientBeat    = "enableClientBeat"
	MetaProtection    = "rollcall.protection"
)

// Defaults of the heartbeat times in an instance's metadata, and their minimum.
const (
	DefaultBeatInterval  = 5 * time.Second
	DefaultBeatTimeout   = 15 * time.Second
	DefaultDeleteTimeout = 30 * time.Second
	MinBeatTime          = 500 * time.Millisecond
)

// Instance is one registered ip:port. It is immutable once registered; [Instance.With] returns a
// changed copy.
type Instance struct {
	// ID is empty unless the client set one or requested a generated number, see
	// [Instance.InstanceID].
	ID        string
	IP        string
	Cluster   string
	Metadata  map[string]string // nil: none
	Weight    float64
	Port      int
	Healthy   bool
	Enabled   bool
	Ephemeral bool
	// SelfRegistered is set if an ephemeral instance was registered from its own IP address, so that nodes may probe
	// it. Unreachable is set if it is unhealthy because of those probes. Clients see neither, and Equal ignores them.
	SelfRegistered, Unreachable bool `json:"-"`
	// Starting is set until the process of an ephemeral instance has passed the check of its cluster for the first time.
	// In a publication it says that there is such a check. No list of a client has it.
	Starting bool `json:"-"`
}

// NewInstance returns an instance with the defaults of the protocol: weight 1,
// healthy, enabled, ephemeral, cluster DEFAULT.
func NewInstance(ip string, port int) Instance {
	return Instance{
		IP: ip, Port: port, Cluster: DefaultCluster, Weight: 1,
		Healthy: true, Enabled: true, Ephemeral: true,
	}
}

// Key returns the key of the instance within its service.
func (i *Instance) Key() InstanceKey { return InstanceKey{Cluster: i.Cluster, IP: i.IP, Port: i.Port} }

// InstanceID returns the ID, or ip#port#cluster#group@@service if it is empty.
func (i *Instance) InstanceID(svc ServiceKey) string {
	if i.ID != "" {
		return i.ID
	}
	return i.IP + "#" + strconv.Itoa(i.Port) + "#" + i.Cluster + "#" + svc.Grouped()
}

// CopySuffix ends the ID of an instance that a link has copied from another registry.
const CopySuffix = "#copy"

// IsCopy reports whether a link has copied the instance from the registry where it is registered.
func (i *Instance) IsCopy() bool { return i.Ephemeral && strings.HasSuffix(i.ID, CopySuffix) }

// With returns a changed copy. change must replace Metadata instead of changing the map.
func (i *Instance) With(change func(*Instance)) *Instance {
	c := *i
	change(&c)
	return &c
}

// Equal reports whether two instances are equal for every client.
func (i *Instance) Equal(o *Instance) bool {
	return i == o || i.ID == o.ID && i.IP == o.IP && i.Port == o.Port && i.Cluster == o.Cluster &&
		i.Weight == o.Weight && i.Healthy == o.Healthy && i.Enabled == o.Enabled &&
		i.Ephemeral == o.Ephemeral && i.Starting == o.Starting && maps.Equal(i.Metadata, o.Metadata)
}

// BeatInterval returns the time between two heartbeats from the metadata, or def if it is missing
// or not a number.
func (i *Instance) BeatInterval(def time.Duration) time.Duration {
	return i.duration(MetaBeatInterval, def)
}

// BeatTimeout returns the time without a heartbeat after which the instance is unhealthy. The
// registry applies [MinBeatTime] as well.
func (i *Instance) BeatTimeout() time.Duration {
	return i.duration(MetaBeatTimeout, DefaultBeatTimeout)
}

// DeleteTimeout returns the time without a heartbeat after which the instance expires. The
// registry applies [MinBeatTime] as well.
func (i *Instance) DeleteTimeout() time.Duration {
	return i.duration(MetaDeleteTimeout, DefaultDeleteTimeout)
}

// BeatsChecked reports whether the instance needs heartbeats. The metadata can disable them
// (enableClientBeat=true).
func (i *Instance) BeatsChecked() bool { return i.Metadata[MetaClientBeat] != "true" }

// IgnoredTime returns the key of a heartbeat time in the metadata that is no number of milliseconds, or
// "" if there is none.
func (i *Instance) IgnoredTime() string {
	for _, key := range [...]string{MetaBeatInterval, MetaBeatTimeout, MetaDeleteTimeout} {
		if _, ok := i.Metadata[key]; ok && i.duration(key, -1) < 0 {
			return key
		}
	}
	return ""
}

func (i *Instance) duration(key string, def time.Duration) time.Duration {
	text, ok := i.Metadata[key]
	if !ok {
		return def
	}
	for _, c := range []byte(text) {
		if c < '0' || c > '9' {
			return def
		}
	}
	ms, err := strconv.ParseInt(text, 10, 64)
	if err != nil || ms > int64(1<<53) {
		return def
	}
	return time.Duration(min(ms, int64(maxBeatTime/time.Millisecond))) * time.Millisecond
}

// maxBeatTime keeps a time from the metadata within the range of a time.Duration.
const maxBeatTime = 10 * 365 * 24 * time.Hour

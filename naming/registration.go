package naming

import (
	"strconv"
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

// Registration is an [Instance] as nodes keep it: with compact metadata, and with what they know about its health. It
// is immutable once it is in a store; [Registration.With] returns a changed copy.
type Registration struct {
	// ID is empty unless the client set one or requested a generated number, see
	// [Registration.InstanceID].
	ID        string
	IP        string
	Cluster   string
	Metadata  Metadata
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

// NewRegistration returns a registration with the defaults of [NewInstance].
func NewRegistration(ip string, port int) Registration { return *new(NewInstance(ip, port)).Pack() }

// Unpack returns the instance as applications have it. Its metadata is nil if there is none.
func (i *Registration) Unpack() *Instance {
	return &Instance{
		ID: i.ID, IP: i.IP, Cluster: i.Cluster, Metadata: i.Metadata.Map(), Weight: i.Weight, Port: i.Port,
		Healthy: i.Healthy, Enabled: i.Enabled, Ephemeral: i.Ephemeral,
	}
}

// Key returns the key of the instance within its service.
func (i *Registration) Key() InstanceKey {
	return InstanceKey{Cluster: i.Cluster, IP: i.IP, Port: i.Port}
}

// InstanceID returns the ID, or ip#port#cluster#group@@service if it is empty.
func (i *Registration) InstanceID(svc ServiceKey) string { return instanceID(i.ID, i.Key(), svc) }

// IsCopy reports whether a link has copied the instance from the registry where it is registered.
func (i *Registration) IsCopy() bool { return isCopy(i.ID, i.Ephemeral) }

// With returns a changed copy.
func (i *Registration) With(change func(*Registration)) *Registration {
	c := *i
	change(&c)
	return &c
}

// Equal reports whether two instances are equal for every client.
func (i *Registration) Equal(o *Registration) bool {
	if i == o {
		return true
	}
	return i.ID == o.ID && i.IP == o.IP && i.Port == o.Port && i.Cluster == o.Cluster &&
		i.Weight == o.Weight && i.Healthy == o.Healthy && i.Enabled == o.Enabled &&
		i.Ephemeral == o.Ephemeral && i.Starting == o.Starting && i.Metadata.Equal(o.Metadata)
}

// BeatInterval returns the time between two heartbeats from the metadata, or def if it is missing
// or not a number.
func (i *Registration) BeatInterval(def time.Duration) time.Duration {
	return i.duration(MetaBeatInterval, def)
}

// BeatTimeout returns the time without a heartbeat after which the instance is unhealthy. The
// registry applies [MinBeatTime] as well.
func (i *Registration) BeatTimeout() time.Duration {
	return i.duration(MetaBeatTimeout, DefaultBeatTimeout)
}

// DeleteTimeout returns the time without a heartbeat after which the instance expires. The
// registry applies [MinBeatTime] as well.
func (i *Registration) DeleteTimeout() time.Duration {
	return i.duration(MetaDeleteTimeout, DefaultDeleteTimeout)
}

// BeatsChecked reports whether the instance needs heartbeats. The metadata can disable them
// (enableClientBeat=true).
func (i *Registration) BeatsChecked() bool { return i.Metadata.Get(MetaClientBeat) != "true" }

// IgnoredTime returns the key of a heartbeat time in the metadata that is no number of milliseconds, or
// "" if there is none.
func (i *Registration) IgnoredTime() string {
	for _, key := range [...]string{MetaBeatInterval, MetaBeatTimeout, MetaDeleteTimeout} {
		if _, ok := i.Metadata.Lookup(key); ok && i.duration(key, -1) < 0 {
			return key
		}
	}
	return ""
}

func (i *Registration) duration(key string, def time.Duration) time.Duration {
	text, ok := i.Metadata.Lookup(key)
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

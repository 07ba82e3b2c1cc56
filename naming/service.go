package naming

import (
	"maps"
	"slices"
	"time"
)

// Kind is the kind of instances that a service accepts.
type Kind uint8

// The kinds of a service. An empty service has none unless it was created explicitly.
const (
	KindNone Kind = iota
	KindEphemeral
	KindPersistent
)

// KindOf returns the kind for the Ephemeral flag of an instance.
func KindOf(ephemeral bool) Kind {
	if ephemeral {
		return KindEphemeral
	}
	return KindPersistent
}

// Settings are an operator's settings of a service. Most services have none. Immutable once stored.
type Settings struct {
	Kind             Kind              `json:"kind,omitzero"` // set once, when the settings are created
	ProtectThreshold float64           `json:"protectThreshold"`
	Metadata         map[string]string `json:"metadata"`
	Selector         Selector          `json:"selector"`
	// NoThreshold turns protection off: the settings were created for another purpose, such as
	// metadata, and no operator has set a threshold since.
	NoThreshold bool `json:"-"`
	// Unprotected is set if an operator has turned protection off, so that a check does not turn it on again.
	Unprotected bool `json:"unprotected,omitempty"`
}

// Selector filters instances by labels of a CMDB. Rollcall has no CMDB, so every selector matches
// all instances.
type Selector struct {
	Type       string   `json:"type"` // "none" or "label"
	Expression string   `json:"expression,omitempty"`
	Labels     []string `json:"labels,omitempty"`
}

// Cluster holds an operator's settings of one cluster of a service. Most clusters have none. Immutable once
// stored.
type Cluster struct {
	CheckPort       int               `json:"checkPort"` // that is probed unless UseInstancePort
	UseInstancePort bool              `json:"useInstancePort"`
	Checker         Checker           `json:"checker"`
	Metadata        map[string]string `json:"metadata,omitzero"` // nil: none; in an update: unchanged
	// Ephemeral applies the checker to ephemeral instances too. The Nacos endpoints never set it, because Nacos stores a
	// TCP checker with any setting of a cluster.
	Ephemeral bool `json:"ephemeral,omitempty"`
}

// Checks reports whether the nodes probe the ephemeral or the persistent instances of the cluster.
func (c *Cluster) Checks(ephemeral bool) bool {
	return c.Checker.Type != CheckNone && (c.Ephemeral || !ephemeral)
}

// DefaultCheckPort is the default port of a cluster's checker (http.md 9.4).
const DefaultCheckPort = 80

// DefaultClusterSettings returns the settings of a cluster without settings of its own: TCP checks
// on the ports of the instances.
func DefaultClusterSettings() *Cluster {
	return &Cluster{CheckPort: DefaultCheckPort, UseInstancePort: true, Checker: Checker{Type: CheckTCP}}
}

// The types of health checks in the protocol.
const (
	CheckNone  = "NONE" // operators set the health
	CheckTCP   = "TCP"
	CheckHTTP  = "HTTP"
	CheckGRPC  = "GRPC"
	CheckMySQL = "MYSQL"
)

// HiddenPassword is shown in place of a checker's credentials. In an update it keeps the stored one.
const HiddenPassword = "******"

// Checker configures the health checks for the instances of a cluster. Nacos lacks the
// type GRPC and all fields that begin with TLS. Comparable.
type Checker struct {
	Type string `json:"type"` // such as CheckTCP

	Path         string `json:"path,omitempty"`         // of HTTP; may hold a query
	Headers      string `json:"headers,omitempty"`      // of HTTP: "name:value" pairs joined by |
	ExpectedCode int    `json:"expectedCode,omitempty"` // of HTTP

	User     string `json:"user,omitempty"` // of MYSQL, like the following
	Password string `json:"password,omitempty"`
	Command  string `json:"command,omitempty"`

	// Encrypted is set in a stored checker with credentials. It has the ciphertext of Path, Headers and Password, which
	// are masked then. Such a checker cannot probe.
	Encrypted string `json:"credentials,omitempty"`

	Service string `json:"service,omitempty"` // of GRPC, which the server is asked for

	TLS        bool   `json:"tls,omitempty"`        // of all types, like the following
	ServerName string `json:"serverName,omitempty"` // for TLS, and the authority of HTTP and GRPC
	Verify     bool   `json:"verify,omitempty"`     // the certificate

	// Zero values mean the defaults, which the switches of Nacos change.
	Interval time.Duration `json:"interval,omitempty"`
	Timeout  time.Duration `json:"timeout,omitempty"`
	Rise     int           `json:"rise,omitempty"`   // passed probes in a row that make an instance healthy
	Fall     int           `json:"fall,omitempty"`   // others in a row that make it unhealthy
	Strict   bool          `json:"strict,omitempty"` // silence counts also if no node has ever reached the instance
}

// Verdict is the health of an instance as checks or an operator found it. It replaces the registered health of a
// persistent instance. An ephemeral instance is healthy only if both are. Immutable once stored.
type Verdict struct {
	Healthy  bool   `json:"healthy"`
	SinceMs  int64  `json:"since"`              // milliseconds since 1970
	Reason   string `json:"reason,omitempty"`   // why it is unhealthy
	Nodes    string `json:"nodes,omitempty"`    // that found it, separated by blanks
	Operator bool   `json:"operator,omitempty"` // an operator set it; it counts while there are no checks
	// RegisteredMs is the last registration since the instance was found unhealthy: it deserves a
	// look at once.
	RegisteredMs int64 `json:"registered,omitempty"`
	// Process is the only process to which the verdict applies; see [Life.Process].
	Process string `json:"process,omitempty"`
}

// HealthWord returns "healthy" or "unhealthy", for logs.
func HealthWord(healthy bool) string {
	if healthy {
		return "healthy"
	}
	return "unhealthy"
}

// Override is the sum of the changes that operators made to a published instance. A field
// that nobody set is nil: the published value counts. Metadata entries replace published
// ones of the same key and cannot remove others. Immutable once stored.
type Override Change

// Apply returns the instance with the override applied.
func (o *Override) Apply(i *Registration) *Registration {
	return i.With(func(c *Registration) {
		if o.Weight != nil {
			c.Weight = *o.Weight
		}
		if o.Enabled != nil {
			c.Enabled = *o.Enabled
		}
		if len(o.Metadata) > 0 {
			c.Metadata = i.Metadata.With(o.Metadata)
		}
	})
}

// Service is the state of one service. Instances are without overrides; [Service.Effective]
// applies them.
type Service struct {
	Key       ServiceKey
	Settings  *Settings                 // nil: none
	Clusters  map[string]*Cluster       // by name; may be nil
	Instances []*Registration           // sorted by key, without duplicates; shared, do not change
	Lives     []Life                    // of Instances, as the ephemeral store has them; otherwise nil
	Overrides map[InstanceKey]*Override // may be nil, and may have keys without an instance
	// Verdicts is like Overrides. It omits a passed check unless the instance is registered as
	// unhealthy, and then has only its field Healthy. It has none about earlier processes of listed instances.
	Verdicts map[InstanceKey]*Verdict
}

// ClusterOf returns the settings of a cluster, or the defaults.
func (s *Service) ClusterOf(name string) *Cluster {
	if c := s.Clusters[name]; c != nil {
		return c
	}
	return DefaultClusterSettings()
}

// ClusterNames returns the sorted names of the clusters that have instances or settings.
func (s *Service) ClusterNames() (names []string) {
	for _, i := range s.Instances { // sorted by cluster
		if len(names) == 0 || names[len(names)-1] != i.Cluster {
			names = append(names, i.Cluster)
		}
	}
	names = slices.AppendSeq(names, maps.Keys(s.Clusters))
	slices.Sort(names)
	return slices.Compact(names)
}

// LifeAt returns the life of the instance at an index.
func (s *Service) LifeAt(n int) Life {
	if s.Lives == nil {
		return Life{}
	}
	return s.Lives[n]
}

// Effective returns the instances with overrides and verdicts applied, in the order of Instances. A starting one is not
// healthy. The slice may be shared: do not change it.
func (s *Service) Effective() []*Registration {
	if len(s.Overrides) == 0 && len(s.Verdicts) == 0 && !slices.ContainsFunc(s.Instances, isStarting) {
		return s.Instances
	}
	out := slices.Clone(s.Instances)
	for n, i := range out {
		out[n] = s.effective(i)
	}
	return out
}

func (s *Service) effective(i *Registration) *Registration {
	if o := s.OverrideOf(i); o != nil {
		i = o.Apply(i)
	}
	if i.Starting {
		return i.With(func(c *Registration) {
			c.Starting = s.ClusterOf(i.Cluster).Checks(true) // its node may be lost, and miss the end of the check
			c.Healthy = c.Healthy && !c.Starting
		})
	}
	v := s.Verdicts[i.Key()]
	if v == nil || v.Healthy == i.Healthy || !v.decides(i, s.ClusterOf(i.Cluster)) {
		return i
	}
	return i.With(func(c *Registration) { c.Healthy = v.Healthy })
}

func isStarting(i *Registration) bool { return i.Starting }

// decides reports whether a verdict sets the health of an instance. A passed check does not make up for missing heartbeats.
func (v *Verdict) decides(i *Registration, c *Cluster) bool {
	if i.Ephemeral {
		return v.Process != "" && !v.Healthy && c.Checks(true)
	}
	return v.Process == "" && v.Operator != c.Checks(false)
}

// FailsItsCheck reports whether the health check has failed every enabled instance, and there is one.
// The check is then as likely to be wrong as the instances.
func (s *Service) FailsItsCheck() bool {
	failed := false
	for _, i := range s.Effective() {
		if !i.Enabled || i.Starting {
			continue
		}
		v := s.Verdicts[i.Key()]
		if v == nil || v.Healthy || v.Operator || !v.decides(i, s.ClusterOf(i.Cluster)) {
			return false
		}
		failed = true
	}
	return failed
}

// Index returns the position of the instance with a key, and whether there is one.
func (s *Service) Index(k InstanceKey) (n int, found bool) {
	return slices.BinarySearchFunc(s.Instances, k, func(i *Registration, k InstanceKey) int { return i.Key().Compare(k) })
}

// Find returns the effective instance with a key, or nil.
func (s *Service) Find(k InstanceKey) *Registration {
	n, ok := s.Index(k)
	if !ok {
		return nil
	}
	return s.effective(s.Instances[n])
}

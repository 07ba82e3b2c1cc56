package server

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"time"

	"rollcall/internal/setting"
	"rollcall/internal/text/address"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/dnsapi"
	"rollcall/server/internal/frontend/web"
)

// Config is the configuration of a node. The doc tags are the help texts of the flags and of
// docs/reference/settings.md. The koanf tags name flags, environment variables and YAML keys.
//
// A setting is a string, a bool, a signed integer or a duration, and a struct is a group of
// settings. Further tags say how people may write a value. A string needs kind or words:
//
//   - kind:"text": as written.
//   - kind:"list": also as a YAML sequence or a repeated flag; the field has commas.
//   - kind:"path": with ~ for the home directory.
//   - kind:"paths": a list of PATH or NAME=PATH.
//   - kind:"listen": host:port, or :port for the address of Bind.
//   - words:"a b": these words in any letter case. For a duration, never is math.MaxInt64.
//   - unit:"MB": a size in B, KB, MB or GB, also with another one of these units.
type Config struct {
	Node    string `koanf:"node" kind:"text" doc:"name of this node, unique in the cluster; empty: the host name"`
	DataDir string `koanf:"data-dir" kind:"path" doc:"directory for persistent data, created if it does not exist"`

	AwaitRestore bool `koanf:"await-restore" doc:"treat an empty data directory as lost data: a new cluster serves no logins, configurations or empty lists until rollcall snapshot restore; no effect if this node or its cluster has data"`

	BackupDir string `koanf:"backup-dir" kind:"path" doc:"existing directory in which this node saves a snapshot within an hour of each change, and keeps those of seven days; empty: backups in the data directory"`

	WebhooksFile string `koanf:"webhooks-file" kind:"path" doc:"YAML file with the chats and other receivers of changes and problems, equal on all nodes and read again when it changes; empty: none"`

	Bind      string `koanf:"bind" kind:"text" doc:"IP address to listen on"`
	Advertise string `koanf:"advertise" kind:"text" doc:"IP address of this node for clients and other nodes; empty: bind, or the first address of the host"`
	Port      int    `koanf:"port" doc:"port for HTTP and UDP; the defaults of the other ports depend on it"`
	GRPCPort  int    `koanf:"grpc-port" doc:"port for gRPC clients; 0: port + 1000"`
	PeerPort  int    `koanf:"peer-port" doc:"port for gRPC between nodes; 0: port + 1001"`
	RaftPort  int    `koanf:"raft-port" doc:"port for Raft; 0: port - 1000"`

	ContextPath string `koanf:"context-path" kind:"text" doc:"path of the Nacos HTTP API, as contextPath in the clients, such as / or /registry; /nacos is always served too"`

	Console string `koanf:"console" kind:"listen" words:"on off" doc:"web console: on (at /console/ of the HTTP port), off, or host:port of a separate listener, which also serves /rollcall/v1; :port uses the address of bind"`

	DNS           string        `koanf:"dns" kind:"listen" doc:"ip:port for DNS over UDP and TCP, or :port for the address of bind; empty: disabled"`
	DNSNamespaces string        `koanf:"dns-namespaces" kind:"list" doc:"namespaces whose services DNS shows to everybody, without credentials, separated by commas; required with dns"`
	DNSTTL        time.Duration `koanf:"dns-ttl" doc:"time for which resolvers may cache an answer, in whole seconds up to 1h"`

	Join            string `koanf:"join" kind:"list" doc:"gossip addresses of other nodes, host:port, separated by commas; names are resolved again for each attempt"`
	BootstrapExpect int    `koanf:"bootstrap-expect" doc:"number of new nodes that form a new cluster together; 0: join the cluster of the nodes in join, or without join run a standalone node"`
	ReplicasFile    string `koanf:"replicas-file" kind:"path" doc:"for a pod of a StatefulSet: file with the number of pods. Stopped nodes beyond it are removed, and a shutdown waits while it would cost the quorum; empty: neither"` //nolint:lll // a tag has one line
	Cluster         string `koanf:"cluster" kind:"text" doc:"name of the cluster, equal on all nodes"`
	GossipPort      int    `koanf:"gossip-port" doc:"port for gossip over TCP and UDP; 0: port - 1001"`
	SecretFile      string `koanf:"secret-file" kind:"path" doc:"file with the secret of the cluster, equal on all nodes; made by rollcall secret new. Of several lines the first is used and all are accepted; the file is read again when it changes"`
	InsecurePeers   bool   `koanf:"insecure-peers" doc:"run a cluster without a secret: any host that can connect to the ports between nodes can read, change and delete all data"`

	Auth          string        `koanf:"auth" words:"enforce observe-clients observe" doc:"enforce; observe-clients: serve the calls of clients, and report those without credentials or permission; observe: the same for every request, also for administration"`
	Anonymous     string        `koanf:"anonymous" words:"auto none read write" doc:"what callers without credentials may do with services and configurations of applications: none, read or write; auto: write until the first user or provider exists, then none"`
	AnonymousFrom string        `koanf:"anonymous-from" kind:"list" doc:"addresses of callers that anonymous applies to, separated by commas"`
	TokenTTL      time.Duration `koanf:"token-ttl" doc:"lifetime of the token that a client gets for its login; clients renew it"`
	ProvidersFile string        `koanf:"providers-file" kind:"path" doc:"YAML file with identity providers (OpenID Connect, LDAP, JWTs of workloads), equal on all nodes and read at the start; empty: only local users"`
	AuditLog      string        `koanf:"audit-log" kind:"path" doc:"file for a log of logins, refused requests and what operators do, as lines of JSON; -: standard output; empty: none"`

	TrustedProxies      string `koanf:"trusted-proxies" kind:"list" doc:"addresses and networks of proxies that may name the address of a client, in an HTTP header or by the PROXY protocol, separated by commas; empty: none"`
	ClientAddressHeader string `koanf:"client-address-header" kind:"text" doc:"the one HTTP header in which trusted proxies give the address of a client, such as X-Forwarded-For; empty: X-Forwarded-For, then X-Real-IP, and no anonymous permissions if they disagree"`
	ProxyProtocol       string `koanf:"proxy-protocol" words:"optional require-grpc require" doc:"whether trusted proxies must use the PROXY protocol: optional, require-grpc (on the gRPC port) or require (on the HTTP ports too, where no header then gives the address of a client)"`

	TLS     string `koanf:"tls" words:"optional require off" doc:"encryption between clients and this node: optional, require (plain text only from this machine) or off"`
	TLSCert string `koanf:"tls-cert" kind:"path" doc:"PEM file with the certificate for clients, read again when it changes; empty: the cluster's CA issues one, see rollcall ca"`
	TLSKey  string `koanf:"tls-key" kind:"path" doc:"PEM file with the key of tls-cert"`

	TLSClientCA string `koanf:"tls-client-ca" kind:"path" doc:"PEM file with the CAs of the certificates that clients must present, read again when it changes; implies tls require; empty: clients need no certificate"`

	LogLevel  string `koanf:"log-level" words:"debug info warn error" doc:"debug, info, warn or error"`
	LogFormat string `koanf:"log-format" words:"text json" doc:"text or json"`

	Pprof string `koanf:"pprof" kind:"listen" doc:"host:port for profiles of this process at /debug/pprof/, without access control: use 127.0.0.1; :port uses the address of bind; empty: disabled"`

	BeatInterval        time.Duration `koanf:"beat-interval" doc:"heartbeat interval for HTTP clients, unless the instance's metadata sets another one"`
	CacheTime           time.Duration `koanf:"cache-time" doc:"time for which clients may cache a list (cacheMillis)"`
	Linger              time.Duration `koanf:"linger" doc:"grace period after the loss of a gRPC connection: the client's instances stay listed, so that it can reconnect"`
	MoveLinger          time.Duration `koanf:"move-linger" doc:"grace period for clients that this node has moved or disconnected for another reason than a timeout; the Python SDK needs up to 43s"`
	Grace               time.Duration `koanf:"grace" doc:"grace period after a node has stopped or died: the instances of its gRPC clients stay listed, so that the clients can reconnect; a node that only does not answer may be partitioned, and gets 3m, or six times this value if it is set"`
	Idle                time.Duration `koanf:"idle" doc:"idle time of a gRPC connection after which this node sends a health check; unless it is set, 20s for clients other than the tested SDKs"`
	Detect              time.Duration `koanf:"detect" doc:"timeout of the health check, after which the gRPC connection is closed; six times as long if the host of the client still answers"`
	SetupWait           time.Duration `koanf:"setup-wait" doc:"time for which a gRPC call waits for the setup of its connection"`
	EmptyServiceExpiry  time.Duration `koanf:"empty-service-expiry" doc:"time without instances after which a service is removed, unless somebody has created or configured it"`
	OverrideExpiry      time.Duration `koanf:"override-expiry" doc:"time without the instance after which an operator's override is removed"`
	KeepOverrides       bool          `koanf:"keep-overrides" doc:"keep an override after a deregistration until it expires, as in Nacos"`
	MetadataLimit       int           `koanf:"metadata-limit" doc:"maximum length of all keys and values in an instance's metadata, in characters"`
	MaxConnections      int           `koanf:"max-connections" doc:"maximum number of gRPC clients on this node; 0: unlimited"`
	MaxConnectionsPerIP int           `koanf:"max-connections-per-ip" doc:"maximum number of gRPC clients with the same IP address; 0: unlimited"`
	FuzzyPatterns       int           `koanf:"fuzzy-patterns" doc:"maximum number of different fuzzy watch patterns on this node, for services and for configurations each"`
	FuzzyMatches        int           `koanf:"fuzzy-matches" doc:"maximum number of services or configurations that one fuzzy watch reports"`
	ShutdownTimeout     time.Duration `koanf:"shutdown-timeout" doc:"time limit for a graceful shutdown, including the move of clients to other nodes"`
	LeaveOnStop         bool          `koanf:"leave-on-stop" doc:"leave the cluster permanently on shutdown"`
	MoveRate            int           `koanf:"move-rate" doc:"maximum number of gRPC clients per second that this node asks to reconnect elsewhere when it rebalances; 0: no rebalancing"`

	CheckRate     int    `koanf:"check-rate" doc:"maximum number of health checks that this node makes in a second; more instances are checked less often"`
	CheckInFlight int    `koanf:"check-in-flight" doc:"maximum number of health checks that this node makes at once, and never more than half of the files that it may open"`
	CheckAllow    string `koanf:"check-allow" kind:"list" doc:"networks whose addresses are checked, separated by commas; empty: all but those that are never checked, such as 169.254.0.0/16"`
	CheckDeny     string `koanf:"check-deny" kind:"list" doc:"networks whose addresses are not checked, separated by commas"`

	CheckEphemeral bool `koanf:"check-ephemeral" doc:"in a cluster, open a TCP connection to each ephemeral instance that registers its own address, and again when a node is lost, so that dead instances leave traffic within seconds"`

	AppConfigLimit      int           `koanf:"appconfig-limit" unit:"MB" doc:"maximum size of all configurations that applications store here, in MB; the newest five previous versions of each may exceed it"`
	AppConfigVersions   int           `koanf:"appconfig-versions" doc:"maximum number of previous versions of each configuration; 0: 100, and always the newest five of the main content"`
	AppConfigVersionAge time.Duration `koanf:"appconfig-version-age" words:"never" doc:"time after its replacement at which a previous version of a configuration is dropped, or never; 0: 30 days, but the newest five of the main content are kept"`
	AppConfigSeed       string        `koanf:"appconfig-seed" kind:"paths" doc:"directory, zip or MySQL dump with configurations that the first start of a cluster loads into the namespace public, or NAMESPACE=PATH; several are separated by commas"`

	// IdleSet applies Idle to all clients even if it has its default value. It is not a setting.
	IdleSet bool `koanf:"-"`
	// GraceSet derives the longer grace periods from Grace even if it has its default value. It is not a setting.
	GraceSet bool `koanf:"-"`

	Limit Limits `koanf:"limit"`

	Push push.Config `koanf:"push"`
}

// Values of Config.Auth.
const (
	authEnforce = "enforce"
	authObserve = "observe"

	authObserveClients = "observe-clients"
)

// minTokenTTL is the shortest lifetime of a token that all clients can renew (protocol/security.md 1).
const minTokenTTL = time.Minute

// portOffset is the difference between the main port and the ports of gRPC (above) and Raft
// (below). SDKs expect the gRPC port there.
const portOffset = 1000

// maxMetadataLimit keeps an instance below the size limit of a persistent write, in any
// alphabet.
const maxMetadataLimit = 256 << 10

// maxClusterName is the maximum length of a cluster's name, which each connection between
// nodes begins with.
const maxClusterName = 64

// defaultGrace is the time in which the slowest known SDK registers again after its connection has closed.
const defaultGrace = 45 * time.Second

// DefaultConfig returns the configuration of a standalone node with the ports of Nacos.
func DefaultConfig() Config {
	return Config{
		DataDir: "./rollcall-data",
		Bind:    "0.0.0.0", Port: 8848, ContextPath: "/nacos", Console: consoleOn, ProxyProtocol: proxyOptional,
		DNSTTL:  dnsapi.DefaultTTL,
		Cluster: "rollcall",
		Auth:    authEnforce, Anonymous: access.AnonymousAuto, AnonymousFrom: "127.0.0.0/8,::1", TokenTTL: 5 * time.Hour, TLS: access.TLSOptional,
		LogLevel: "info", LogFormat: "text",
		BeatInterval: naming.DefaultBeatInterval, CacheTime: 10 * time.Second,
		Linger: 500 * time.Millisecond, MoveLinger: defaultGrace, Grace: defaultGrace, Idle: 6 * time.Second, Detect: 3 * time.Second,
		SetupWait:          100 * time.Millisecond,
		EmptyServiceExpiry: time.Minute, OverrideExpiry: time.Minute,
		MetadataLimit: naming.DefaultMetadataLimit,
		FuzzyPatterns: 20, FuzzyMatches: 500,
		ShutdownTimeout: 10 * time.Second,
		MoveRate:        100,
		CheckRate:       5000, CheckInFlight: 4096, CheckEphemeral: true,
		AppConfigLimit: int(appconfig.DefaultLimits().Bytes >> 20),
		Limit:          defaultLimits(),
		Push:           push.DefaultConfig(),
	}
}

// withDerived sets the ports that derive from the main port, and the hosts that derive from
// Bind. With port 0 the system chooses every port.
func (c Config) withDerived() Config {
	for _, address := range []*string{&c.Console, &c.DNS, &c.Pprof} {
		port, hostless := strings.CutPrefix(*address, ":")
		if _, _, valid := hostAndPort(*address); valid && hostless && net.ParseIP(c.Bind) != nil {
			*address = net.JoinHostPort(c.Bind, port)
		}
	}
	if c.GRPCPort == 0 && c.Port != 0 {
		c.GRPCPort = c.Port + portOffset
	}
	if c.RaftPort == 0 && c.Port != 0 {
		c.RaftPort = c.Port - portOffset
	}
	if c.PeerPort == 0 && c.Port != 0 {
		c.PeerPort = c.Port + portOffset + 1
	}
	if c.GossipPort == 0 && c.Port != 0 {
		c.GossipPort = c.Port - portOffset - 1
	}
	return c
}

// contextPath returns ContextPath of a valid configuration.
func (c Config) contextPath() web.ContextPath {
	p, _ := web.ParseContextPath(c.ContextPath)
	return p
}

// clustered reports whether the node has others.
func (c Config) clustered() bool { return c.Join != "" || c.BootstrapExpect > 1 }

// joins returns the addresses in Join.
func (c Config) joins() []string { return splitList(c.Join) }

// splitList returns the items of a setting of the kind list.
func splitList(list string) []string {
	var out []string
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item != "" {
			out = append(out, item)
		}
	}
	return out
}

// hostAndPort splits host:port.
func hostAndPort(address string) (host string, port int, ok bool) {
	host, text, err := net.SplitHostPort(address)
	if err == nil {
		port, err = net.DefaultResolver.LookupPort(context.Background(), "tcp", text)
	}
	return host, port, err == nil
}

// onThisMachine reports whether the node talks only to others on the same machine.
func (c Config) onThisMachine() bool {
	hosts := []string{c.Bind, cmp.Or(c.Advertise, c.Bind)}
	for _, address := range c.joins() {
		host, _, _ := net.SplitHostPort(address)
		hosts = append(hosts, host)
	}
	return !slices.ContainsFunc(hosts, func(host string) bool { return host != "localhost" && !net.ParseIP(host).IsLoopback() })
}

// Validate returns an error that names every invalid value.
func (c Config) Validate() error {
	given := c
	c = c.withDerived()
	var errs []error
	bad := func(names, format string, args ...any) { errs = append(errs, setting.Errorf(names, format, args...)) }
	if c.DataDir == "" {
		bad("data-dir", "data-dir is empty: name a directory for persistent data")
	}
	if net.ParseIP(c.Bind) == nil {
		bad("bind", "bind is %q: it must be an IP address, such as 0.0.0.0 or 127.0.0.1", c.Bind)
	}
	if c.Advertise != "" && net.ParseIP(c.Advertise) == nil {
		bad("advertise", "advertise is %q: it must be an IP address or empty", c.Advertise)
	}
	if alone := (Config{Bind: "localhost", Join: c.Join}); net.ParseIP(c.Advertise).IsUnspecified() && !alone.onThisMachine() {
		bad("advertise join", "advertise is %q: it must be an address at which the other nodes reach this one, or empty",
			c.Advertise)
	}
	type named struct {
		name     string
		port     int
		settings string // that decide the port
	}
	// Unless it is set, a further port follows from the main one.
	further := func(name string, set, port int) named {
		if set == 0 {
			return named{name, port, name + " port"}
		}
		return named{name, port, name}
	}
	ports := []named{{"port", c.Port, "port"}, further("grpc-port", given.GRPCPort, c.GRPCPort)}
	if c.clustered() {
		ports = append(ports, further("raft-port", given.RaftPort, c.RaftPort),
			further("peer-port", given.PeerPort, c.PeerPort), further("gossip-port", given.GossipPort, c.GossipPort))
	}
	if _, port, ok := hostAndPort(c.Console); ok && !strings.HasSuffix(c.Console, ":") {
		ports = append(ports, named{"console", port, "console"})
	} else if c.consoleOnOwnPort() {
		bad("console", "console is %q: it must be on, off or host:port, such as 127.0.0.1:8080", c.Console)
	}
	if _, port, ok := hostAndPort(c.DNS); ok {
		ports = append(ports, named{"dns", port, "dns"})
	}
	errs = append(errs, c.dns().Validate())
	for n, p := range ports {
		if same := slices.IndexFunc(ports[:n], func(o named) bool { return o.port == p.port }); same >= 0 && p.port != 0 {
			bad(ports[same].settings+" "+p.settings, "%s and %s are both %d: each needs its own port",
				ports[same].name, p.name, p.port)
		}
		if p.port < 0 || p.port > 65535 {
			bad(p.settings, "%s is %d: it must be from 0 to 65535; set it, or choose another --port", p.name, p.port)
		}
	}
	if _, err := web.ParseContextPath(c.ContextPath); err != nil {
		bad("context-path", "context-path is %q: %w", c.ContextPath, err)
	}
	if c.BootstrapExpect < 0 || c.BootstrapExpect > 9 {
		bad("bootstrap-expect", "bootstrap-expect is %d: it must be from 0 to 9", c.BootstrapExpect)
	}
	if len(c.Cluster) > maxClusterName {
		bad("cluster", "cluster has %d bytes: it must have at most %d", len(c.Cluster), maxClusterName)
	}
	for _, address := range c.joins() {
		if host, port, ok := hostAndPort(address); !ok || host == "" || port == 0 {
			bad("join", "join has %q: it must be host:port with the gossip port of a node, which is 7847 by default", address)
		}
	}
	if c.clustered() && c.Port == 0 {
		bad("port join bootstrap-expect", "port is 0: a node with others needs ports that they can know")
	}
	if c.clustered() && c.SecretFile == "" && !c.InsecurePeers && !c.onThisMachine() {
		bad("secret-file insecure-peers join bootstrap-expect",
			"secret-file is empty, and this node has others on other machines: "+
				"make a secret with `rollcall secret new --file secret`, copy the file to every node, "+
				"and start each with --secret-file secret. "+
				"In a network that only the nodes can reach, --insecure-peers does without")
	}
	for _, d := range []struct {
		name string
		d    time.Duration
	}{
		{"beat-interval", c.BeatInterval},
		{"cache-time", c.CacheTime},
		{"grace", c.Grace},
		{"idle", c.Idle},
		{"detect", c.Detect},
		{"empty-service-expiry", c.EmptyServiceExpiry},
		{"override-expiry", c.OverrideExpiry},
		{"shutdown-timeout", c.ShutdownTimeout},
	} {
		if d.d <= 0 {
			bad(d.name, "%s is %v: it must be above zero", d.name, d.d)
		} else if d.d < time.Millisecond && (d.name == "beat-interval" || d.name == "cache-time") {
			bad(d.name, "%s is %v: it must be at least 1ms, because clients get it in milliseconds", d.name, d.d)
		}
	}
	if c.Auth != authEnforce && c.Auth != authObserve && c.Auth != authObserveClients {
		bad("auth", "auth is %q: it must be enforce, observe-clients or observe", c.Auth)
	}
	if !slices.Contains([]string{access.AnonymousAuto, access.AnonymousNone, access.AnonymousRead, access.AnonymousWrite}, c.Anonymous) {
		bad("anonymous", "anonymous is %q: it must be auto, none, read or write", c.Anonymous)
	}
	for _, list := range []struct{ name, value string }{{"anonymous-from", c.AnonymousFrom}, {"trusted-proxies", c.TrustedProxies}, {"check-allow", c.CheckAllow}, {"check-deny", c.CheckDeny}} {
		if _, err := address.ParsePrefixes(list.value); err != nil {
			bad(list.name, "%s: %w", list.name, err)
		}
	}
	errs = append(errs, c.validateProxies())
	for _, l := range c.Limit.flags() {
		if l.value < 0 || l.value > maxLimit {
			bad(l.name, "%s is %d: it must be 0 for no limit, or up to %d", l.name, l.value, maxLimit)
		}
	}
	if _, err := transfer.ParseSources(c.AppConfigSeed); err != nil {
		bad("appconfig-seed", "%v", err)
	}
	if c.AppConfigLimit <= 0 {
		bad("appconfig-limit", "appconfig-limit is %d: it must be above zero", c.AppConfigLimit)
	}
	if c.AppConfigVersions < 0 || c.AppConfigVersions > appconfig.MaxVersions {
		bad("appconfig-versions", "appconfig-versions is %d: it must be from 1 to %d",
			c.AppConfigVersions, appconfig.MaxVersions)
	}
	if c.AppConfigVersionAge < 0 {
		bad("appconfig-version-age", "appconfig-version-age is %s: it must be above zero, or never", c.AppConfigVersionAge)
	}
	if c.CheckRate <= 0 || c.CheckInFlight <= 0 {
		bad("check-rate check-in-flight", "check-rate is %d and check-in-flight is %d: they must be above zero; "+
			"the switch check turns health checks off", c.CheckRate, c.CheckInFlight)
	}
	if !slices.Contains([]string{access.TLSOptional, access.TLSRequire, access.TLSOff}, c.TLS) {
		bad("tls", "tls is %q: it must be optional, require or off", c.TLS)
	}
	if c.TLSClientCA != "" && c.TLS == access.TLSOff {
		bad("tls-client-ca tls", "tls-client-ca is %q and tls is off: client certificates need TLS; remove one of the two",
			c.TLSClientCA)
	}
	if (c.TLSCert == "") != (c.TLSKey == "") {
		bad("tls-cert tls-key", "tls-cert is %q and tls-key is %q: set both, or none", c.TLSCert, c.TLSKey)
	}
	if c.TokenTTL < minTokenTTL {
		bad("token-ttl", "token-ttl is %v: it must be at least %v, "+
			"because clients renew tokens some seconds before their end", c.TokenTTL, minTokenTTL)
	}
	if c.Linger < 0 || c.MoveLinger < 0 || c.SetupWait < 0 {
		bad("linger move-linger setup-wait", "linger is %v, move-linger is %v and setup-wait is %v: "+
			"they must not be negative", c.Linger, c.MoveLinger, c.SetupWait)
	}
	if c.MoveRate < 0 {
		bad("move-rate", "move-rate is %d: it must not be negative; 0 moves none", c.MoveRate)
	}
	if c.MaxConnections < 0 || c.MaxConnectionsPerIP < 0 {
		bad("max-connections max-connections-per-ip", "max-connections is %d and max-connections-per-ip is %d: "+
			"they must not be negative; 0 is no limit", c.MaxConnections, c.MaxConnectionsPerIP)
	}
	if c.FuzzyPatterns < 0 || c.FuzzyMatches <= 0 {
		bad("fuzzy-patterns fuzzy-matches", "fuzzy-patterns is %d and fuzzy-matches is %d: "+
			"the first must not be negative, the second must be above zero", c.FuzzyPatterns, c.FuzzyMatches)
	}
	if c.MetadataLimit <= 0 || c.MetadataLimit > maxMetadataLimit {
		bad("metadata-limit", "metadata-limit is %d: it must be from 1 to %d", c.MetadataLimit, maxMetadataLimit)
	}
	if _, _, ok := hostAndPort(c.Pprof); c.Pprof != "" && !ok {
		bad("pprof", "pprof is %q: it must be host:port, such as 127.0.0.1:6060", c.Pprof)
	}
	if err := c.Push.Validate(); err != nil {
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Limits stop one faulty application before it exhausts the memory of the nodes. They refuse only
// growth: renewals and removals always work. 0 means no limit.
type Limits struct {
	Namespaces int `koanf:"namespaces" doc:"maximum number of namespaces; 0: unlimited"`
	Services   int `koanf:"services" doc:"maximum number of services in a namespace; 0: unlimited"`
	Instances  int `koanf:"instances" doc:"maximum number of instances in a namespace; 0: unlimited"`
	MetadataMB int `koanf:"metadata-mb" unit:"MB" doc:"maximum size of the metadata of all instances and services in a namespace, in MB; 0: unlimited"`
	Batch      int `koanf:"batch" doc:"maximum number of instances in one request; 0: unlimited"`
}

// maxLimit keeps twice a limit, in bytes, within an int.
const maxLimit = 1 << 30

func defaultLimits() Limits {
	return Limits{Namespaces: 10_000, Services: 150_000, Instances: 1_500_000, MetadataMB: 256, Batch: 10_000}
}

type limitFlag struct {
	name  string
	value int
}

func (l Limits) flags() []limitFlag {
	return []limitFlag{
		{"limit-namespaces", l.Namespaces},
		{"limit-services", l.Services},
		{"limit-instances", l.Instances},
		{"limit-metadata-mb", l.MetadataMB},
		{"limit-batch", l.Batch},
	}
}

package server

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"rollcall/server/internal/cluster/secret"

	"rollcall/internal/text/address"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/distro"
	"rollcall/internal/system/neterr"
	"rollcall/internal/text/printable"
	"rollcall/push"
	"rollcall/raftstore"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/peers"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/grpcapi"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
)

// The configurations of the node's parts, derived from that of the node.

// ip returns the address at which clients and other nodes reach this one: the advertised
// one, the one it is bound to, or the first of the host.
func (c Config) ip() string {
	if c.Advertise != "" {
		return c.Advertise
	}
	if !net.ParseIP(c.Bind).IsUnspecified() {
		return c.Bind
	}
	addresses, err := net.InterfaceAddrs()
	if err == nil {
		for _, a := range addresses {
			if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() {
				return ip.IP.String()
			}
		}
	}
	return "127.0.0.1"
}

// address returns host:port of the node's HTTP.
func (c Config) address() string { return net.JoinHostPort(c.ip(), strconv.Itoa(c.Port)) }

// grpcAddress returns host:port of the node's gRPC for clients.
func (c Config) grpcAddress() string { return net.JoinHostPort(c.ip(), strconv.Itoa(c.GRPCPort)) }

func (c Config) raft(network *peernet.Network, metrics prometheus.Registerer) raftstore.Config {
	out := raftstore.DefaultConfig()
	out.Dir = filepath.Join(c.DataDir, "raft")
	out.Node = c.Node
	out.Advertise = net.JoinHostPort(c.ip(), strconv.Itoa(c.RaftPort))
	if c.clustered() {
		out.Bind, out.Expect = net.JoinHostPort(c.Bind, strconv.Itoa(c.RaftPort)), c.BootstrapExpect
		if out.Expect == 1 && exists(c.membersFile()) { // alone, it would found a second cluster beside its own
			out.Expect = 0
		}
	}
	out.Network, out.Metrics = network, metrics
	return out
}

func (c Config) members(network *peernet.Network, raftID, version string, boot uint64, metrics prometheus.Registerer) distro.MembersConfig {
	out := distro.DefaultMembersConfig()
	out.PeerFile = c.membersFile()
	out.Self = distro.Member{
		Name: c.Node, ID: raftID, Boot: boot, IP: c.ip(), Version: version, Voter: true,
		HTTPPort: c.Port, GRPCPort: c.GRPCPort, PeerPort: c.PeerPort, RaftPort: c.RaftPort,
	}
	out.Bind, out.Port, out.Join = c.Bind, c.GossipPort, c.joins()
	out.Network, out.Metrics = network, metrics
	return out
}

func (c Config) distro(network *peernet.Network, boot uint64, members *distro.Members, persistent *raftstore.Store, metrics prometheus.Registerer) distro.Config {
	return distro.Config{
		Node: c.Node, Boot: boot, Members: members, BootFile: c.bootFile(), File: filepath.Join(c.DataDir, "instances"),
		Grace: c.graceUnit(), StoppedGrace: c.Grace,
		Contact: func() bool { return peers.HasLeader(persistent) },
		Refused: func(ctx context.Context, m distro.Member) bool {
			conn, err := network.Dial(ctx, net.JoinHostPort(m.IP, strconv.Itoa(m.PeerPort)), m.ID)
			if err == nil {
				_ = conn.Close()
			}
			_, replaced := errors.AsType[*peernet.RefusedError](err)
			// A firewall that rejects also refuses connections, while the node keeps its clients.
			return replaced || (neterr.Is(err, syscall.ECONNREFUSED) && network.HasExited(m.ID))
		},
		Metrics: metrics,
	}
}

// silentGrace returns the grace period of a node that does not answer. Waits give a lost client the same time.
func (c Config) silentGrace() time.Duration { return distro.SilentGraces * c.graceUnit() }

func (c Config) push() push.Config {
	cfg := c.Push
	cfg.Grace = c.silentGrace()
	return cfg
}

// graceUnit returns the time of which the grace periods during a partition are multiples.
func (c Config) graceUnit() time.Duration {
	if c.GraceSet || c.Grace != defaultGrace {
		return c.Grace
	}
	return distro.DefaultGrace
}

func (c Config) membersFile() string { return filepath.Join(c.DataDir, "members.json") }

func (c Config) bootFile() string { return filepath.Join(c.DataDir, "boot") }

// access returns the configuration of the guard. The caller has to close the audit log.
func (c Config) access(operatorToken string, audit io.Writer, notes func(consistency.Author, consistency.Note)) access.Config {
	from, _ := address.ParsePrefixes(c.AnonymousFrom) // Validate has read it
	out := access.Config{
		Observe: c.Auth == authObserve, ObserveClients: c.Auth == authObserveClients,
		Anonymous: c.Anonymous, AnonymousFrom: from, TokenTTL: c.TokenTTL, OperatorToken: operatorToken,
	}
	out.Notes = notes
	if audit != nil {
		out.Audit = slog.New(slog.NewJSONHandler(printable.Writer(audit), nil)).With("node", c.Node)
	}
	return out
}

func (c Config) tls() access.TLSConfig {
	cfg := access.TLSConfig{Mode: c.TLS, Cert: c.TLSCert, Key: c.TLSKey, Hosts: []string{c.Node, c.ip()}}
	if c.TLSClientCA != "" {
		cfg.Mode, cfg.ClientCA = access.TLSRequire, c.TLSClientCA
	}
	return cfg
}

// checks returns the configuration of health checks. members is nil on a standalone node.
func (c Config) checks(members *distro.Members) checks.Config {
	allow, _ := address.ParsePrefixes(c.CheckAllow) // Validate has read them
	deny, _ := address.ParsePrefixes(c.CheckDeny)
	// Half of the files that this process may open are for clients.
	out := checks.Config{
		Node: c.Node, Rate: c.CheckRate, InFlight: int(min(uint64(c.CheckInFlight), access.MaxFiles()/2)), Allow: allow, Deny: deny, Loopback: net.ParseIP(c.Bind).IsLoopback(),
	}
	if members != nil {
		out.NodePort = func(a netip.AddrPort) bool {
			port := int(a.Port())
			return slices.ContainsFunc(members.Alive(), func(m distro.Member) bool {
				return (port == m.RaftPort || port == m.PeerPort || port == m.GossipPort) && m.IP == a.Addr().String()
			})
		}
	}
	return out
}

func (c Config) appConfig() appconfig.Limits {
	return appconfig.Limits{
		Bytes: int64(c.AppConfigLimit) << 20, Versions: c.AppConfigVersions, Age: c.AppConfigVersionAge,
		Grace: c.silentGrace(),
	}
}

func (c Config) presence() presence.Config {
	return presence.Config{Node: c.Node, Grace: c.Linger, MoveGrace: c.MoveLinger, Remember: c.OverrideExpiry}
}

func (c Config) registry() registry.Config {
	return registry.Config{
		Address: c.address(), BeatInterval: c.BeatInterval, CacheTime: c.CacheTime, EmptyServiceExpiry: c.EmptyServiceExpiry,
		OverrideExpiry: c.OverrideExpiry, KeepOverrides: c.KeepOverrides, MetadataLimit: c.MetadataLimit, Limits: registry.Limits(c.Limit),
		Node: c.Node, Grace: c.Grace,
	}
}

// moveTime is the time after which a client that is still connected has ignored a request to move.
const moveTime = 10 * time.Second

func (c Config) grpc(tls *access.TLS) grpcapi.Config {
	return grpcapi.Config{
		IP: c.ip(), Idle: c.Idle, Detect: c.Detect, SetupWait: c.SetupWait, MoveTime: min(c.MoveLinger, moveTime),
		TLS:     tls,
		Proxies: c.proxies(), RequireProxyProtocol: c.requiresProxyProtocol(),
		MaxConnections: c.MaxConnections, MaxConnectionsPerIP: c.MaxConnectionsPerIP,
		FuzzyPatterns: c.FuzzyPatterns, FuzzyMatches: c.FuzzyMatches,
		IdleTestedOnly: !c.IdleSet && c.Idle == DefaultConfig().Idle,
	}
}

func (c Config) secrets(network *peernet.Network, log *slog.Logger) *secret.Files {
	return secret.New(c.SecretFile, c.DataDir, !c.clustered(), network, log)
}

package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/naming"
)

// Mode is the protocol of a client.
type Mode uint8

// The modes.
const (
	// ModeGRPC is the protocol of servers from 2.0 on: one connection for calls and
	// pushes.
	ModeGRPC Mode = iota
	// ModeHTTP is the protocol of 1.x servers: calls, heartbeats and polls, with pushes
	// over UDP.
	ModeHTTP
)

// Config is the configuration of a [Client]. Start from [DefaultConfig].
type Config struct {
	// Servers are the registry's servers: [scheme://]host[:port][/context]. The
	// defaults are http, the main port 8848, and /nacos. The
	// client uses all addresses of a host name, and resolves it again whenever it looks
	// for a server. https selects TLS for HTTP calls.
	Servers []string
	Mode    Mode
	// Namespace is the id of the client's namespace.
	Namespace string
	// App is the name of the application, for operators of the server; may be empty.
	App string
	// Labels select gray releases of configurations. The label Vipserver-Tag is the client's tag, and
	// the only one that ModeHTTP can send.
	Labels map[string]string

	// Username and Password are the credentials for the login; both empty: no login.
	Username, Password string
	// Token is an access token, used instead of a login; empty: none.
	Token string
	// TokenFile is a file with the token as its only line, used instead of Token; empty: none. The client
	// reads it again when it changes, as the projected token of a Kubernetes service account does. It keeps
	// the last token while the file is missing or empty.
	TokenFile string
	// TLS configures TLS for gRPC, and for HTTP with https servers; nil: plain text for
	// gRPC, the system's certificates for https.
	TLS *tls.Config

	// Logger is the logger; nil: no logs.
	Logger *slog.Logger
	// Metrics registers the client's metrics until Close; nil: no metrics. Clients that
	// share a registerer need different labels, see prometheus.WrapRegistererWith.
	Metrics prometheus.Registerer
	// Lookup resolves a host name to addresses; nil: the system's resolver.
	Lookup func(ctx context.Context, host string) ([]string, error)

	// CacheDir is the folder of the disk cache and the failover files, in the format of
	// other SDKs (semantics.md 12.3, 12.4), and of the copies of configurations; empty: none of them.
	CacheDir string
	// LoadCacheAtStart uses the lists of the disk cache until a server has answered.
	LoadCacheAtStart bool
	// EmptyProtection keeps the current list when a server sends one without any
	// selectable instance.
	EmptyProtection bool

	// GRPCOffset is the difference between the gRPC port and the main port of a server.
	GRPCOffset int
	// ConnectWait is the time for which New waits for the first connection.
	ConnectWait time.Duration
	// ConnectTimeout bounds one attempt to connect to one server, and the resolution of one
	// host name.
	ConnectTimeout time.Duration
	// CallTimeout bounds one request to a server.
	CallTimeout time.Duration
	// HealthInterval is the idle time of a connection after which the client sends a
	// health check, and HealthTimeout the time limit of the check. The client disconnects
	// from an unresponsive server after both together. It also checks the failover switch
	// at HealthInterval.
	HealthInterval, HealthTimeout time.Duration
	// BackoffMin and BackoffMax are the shortest and the longest pause between two
	// attempts. Each pause is random, up to twice as long as the previous one.
	BackoffMin, BackoffMax time.Duration
	// GracePeriod is the time after a reconnect during which instances stay listed though
	// the server no longer has them: their providers are probably reconnecting as well.
	// The client asks the server again before it removes them. 0: none. Java providers of
	// 2.x take up to 3 s to reconnect.
	GracePeriod time.Duration
	// DrainWait is the time for which Drain waits if the server does not name the callers. 0 means
	// 12 s: 10 s between two polls of a caller, and 2 s for Nacos to pass a change on.
	DrainWait time.Duration
	// CloseTimeout bounds Close.
	CloseTimeout time.Duration
	// Calls is the number of concurrent calls for registrations and subscriptions.
	Calls int
	// Callbacks is the number of callbacks that run concurrently. A callback that blocks
	// reduces it.
	Callbacks int

	// BeatInterval is the time between two heartbeats (ModeHTTP), unless the server or the
	// metadata of the instance sets another one. PollInterval is the shortest time between
	// two polls of a service.
	BeatInterval, PollInterval time.Duration
	// BeatWorkers is the number of concurrent heartbeats and polls (ModeHTTP); 0: 4.
	BeatWorkers int
	// UDPPushes requests pushes over UDP (ModeHTTP). Only datagrams from Servers count.
	UDPPushes bool
	// UDPPort is the port for pushes; 0: any free one.
	UDPPort int
	// UDPAddress is the IP address to which servers push; empty: the own one towards the server.
	UDPAddress string
}

// DefaultConfig returns the configuration for one server on this machine.
func DefaultConfig() Config {
	return Config{
		Servers: []string{"127.0.0.1:8848"}, Namespace: naming.DefaultNamespace,
		GRPCOffset:  1000,
		ConnectWait: 3 * time.Second, ConnectTimeout: 3 * time.Second, CallTimeout: 3 * time.Second,
		HealthInterval: 5 * time.Second, HealthTimeout: 3 * time.Second,
		BackoffMin: 50 * time.Millisecond, BackoffMax: 2 * time.Second,
		GracePeriod: 2 * time.Second, CloseTimeout: 5 * time.Second,
		Calls: 16, Callbacks: 4,
		BeatInterval: naming.DefaultBeatInterval, PollInterval: time.Second, UDPPushes: true,
	}
}

func (c Config) logger() *slog.Logger {
	return cmp.Or(c.Logger, slog.New(slog.DiscardHandler)).With("component", "client", "namespace", c.Namespace)
}

// Validate returns an error that names each invalid value.
func (c Config) Validate() error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if len(c.Servers) == 0 {
		bad("Servers is empty: name at least one server as host:port")
	}
	for _, s := range c.Servers {
		if _, err := parseServer(s); err != nil {
			errs = append(errs, err)
		}
	}
	if c.Mode > ModeHTTP {
		bad("Mode is %d: it must be ModeGRPC or ModeHTTP", c.Mode)
	}
	if err := naming.CheckNamespace(c.Namespace); err != nil {
		bad("Namespace: %w; use a namespace id, such as public", err)
	}
	for name, value := range c.Labels {
		if name == "" || value == "" || c.Mode == ModeHTTP && name != tagLabel {
			bad("Labels has %q=%q: a label needs a name and a value, and ModeHTTP can send only %s", name, value, tagLabel)
		}
	}
	if (c.Username == "") != (c.Password == "") {
		bad("Username and Password must be set together; leave both empty to send none")
	}
	if c.Username != "" && c.Token != "" {
		bad("Token and Username are both set: set only one")
	}
	if c.TokenFile != "" && c.Token+c.Username != "" {
		bad("TokenFile is set together with Token or Username: set only one")
	}
	if c.GRPCOffset < -65535 || c.GRPCOffset > 65535 {
		bad("GRPCOffset is %d: it must be the difference between two ports, such as 1000", c.GRPCOffset)
	}
	for _, d := range []struct {
		name string
		d    time.Duration
	}{
		{"ConnectTimeout", c.ConnectTimeout},
		{"CallTimeout", c.CallTimeout},
		{"HealthInterval", c.HealthInterval},
		{"HealthTimeout", c.HealthTimeout},
		{"BackoffMin", c.BackoffMin},
		{"BackoffMax", c.BackoffMax},
		{"CloseTimeout", c.CloseTimeout},
		{"BeatInterval", c.BeatInterval},
		{"PollInterval", c.PollInterval},
	} {
		if d.d <= 0 {
			bad("%s is %v: it must be above zero; see DefaultConfig", d.name, d.d)
		}
	}
	if c.BackoffMax < c.BackoffMin {
		bad("BackoffMax is %v, below BackoffMin %v", c.BackoffMax, c.BackoffMin)
	}
	if c.GracePeriod < 0 || c.ConnectWait < 0 {
		bad("GracePeriod is %v and ConnectWait is %v: they must not be negative", c.GracePeriod, c.ConnectWait)
	}
	if c.DrainWait < 0 {
		bad("DrainWait is %v: it must not be negative; 0 selects the default", c.DrainWait)
	}
	if c.Calls < 1 || c.Calls > 1024 || c.Callbacks < 1 || c.Callbacks > 1024 {
		bad("Calls is %d and Callbacks is %d: they must be from 1 to 1024", c.Calls, c.Callbacks)
	}
	if c.BeatWorkers < 0 || c.BeatWorkers > 1024 {
		bad("BeatWorkers is %d: it must be from 1 to 1024, or 0 for the default", c.BeatWorkers)
	}
	if c.UDPPort < 0 || c.UDPPort > 65535 {
		bad("UDPPort is %d: it must be from 1 to 65535, or 0 for any free port", c.UDPPort)
	}
	if ip := net.ParseIP(c.UDPAddress); c.UDPAddress != "" && !ip.IsGlobalUnicast() && !ip.IsLoopback() {
		bad("UDPAddress is %q: it must be an IP address that servers can reach, without a port, or empty", c.UDPAddress)
	}
	if c.LoadCacheAtStart && c.CacheDir == "" {
		bad("LoadCacheAtStart needs CacheDir: set it to the directory of the cache")
	}
	return errors.Join(errs...)
}

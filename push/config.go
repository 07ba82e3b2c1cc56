package push

import (
	"time"

	"rollcall/internal/setting"
)

// Config holds the timing of pushes.
type Config struct {
	// CPU is the share of the node's processors for pushing changes, in percent.
	CPU int `koanf:"cpu" doc:"percentage of the node's CPUs that pushing changes may use; beyond it, more changes are merged into one push"`
	// First is the delay of the first push of a new subscription, which lets the client store its answer first.
	// It does not apply to [Subscriber.PushFirst].
	First time.Duration `koanf:"first" doc:"delay of the first push after a new subscription, except for the tested Nacos SDKs for Java, Go and Python over gRPC"`
	// Ack is the acknowledgement timeout over gRPC.
	Ack time.Duration `koanf:"ack" doc:"a push over gRPC has failed if the client does not acknowledge it within this time"`
	// Retry is the delay before a failed push over gRPC is repeated with the newest state.
	Retry time.Duration `koanf:"retry" doc:"delay before a failed push over gRPC is repeated, with the newest data"`
	// UDPAck is the acknowledgement timeout over UDP. After the first timeout the datagram
	// is sent once more, after the second one the push has failed.
	UDPAck time.Duration `koanf:"udp-ack" doc:"a datagram is sent once more if the client does not acknowledge it within this time"`
	// UDPLease is the time after which a UDP client that sends no query loses its
	// subscriptions. Clients of 1.x ask for an empty service every 60 s.
	UDPLease time.Duration `koanf:"udp-lease" doc:"a UDP subscriber expires after this time without a query (Go SDK: or an acknowledgement), but not before 1.2 times cache-time"`
	// Grace is how long the engine remembers a client that has left. It is not a setting.
	Grace time.Duration `koanf:"-"`
}

// DefaultConfig returns the recommended timing.
func DefaultConfig() Config {
	return Config{
		CPU: 25, First: 30 * time.Millisecond,
		Ack: 5 * time.Second, Retry: time.Second,
		UDPAck: 10 * time.Second, UDPLease: 70 * time.Second,
		Grace: 3 * time.Minute,
	}
}

// Validate returns an error if a duration is not positive or CPU is not a percentage.
func (c Config) Validate() error {
	for _, f := range []struct {
		name string
		d    time.Duration
	}{
		{"first", c.First},
		{"ack", c.Ack},
		{"retry", c.Retry},
		{"udp-ack", c.UDPAck},
		{"udp-lease", c.UDPLease},
	} {
		if f.d <= 0 {
			return setting.Errorf("push-"+f.name, "push.%s is %v: it must be above zero", f.name, f.d)
		}
	}
	if c.CPU < 1 || c.CPU > 100 {
		return setting.Errorf("push-cpu", "push.cpu is %d: it must be a percentage from 1 to 100", c.CPU)
	}
	return nil
}

// Package clienthook gives the commands link and render access to parts of the SDK that are not public API. The hooks
// travel in the context of client.New, as those of net/http/httptrace do. The package also names the messages that only
// the SDK and the nodes exchange.
package clienthook

import (
	"context"
	"net/url"
	"time"

	"rollcall/internal/protocol/applied"
	"rollcall/naming"
)

// Withheld is the type of the message that a link gets from a node in place of a push that it may not read. Its body
// is the naming.ServiceKey.
const Withheld = "RollcallPushWithheld"

// LogConnected is the message that the SDK logs for each new connection.
const LogConnected = "connected"

// Hooks connects one client to its owner.
type Hooks struct {
	// Abilities are added to the setup of each gRPC connection.
	Abilities map[string]bool
	// Admit gets the abilities of the server of each new gRPC connection. After an error the client tries
	// the next server. It must not block.
	Admit func(abilities map[string]bool) error
	// Address is what the client reports as its IP address over gRPC; empty: that of its socket.
	Address string
	// Role tells apart the programs at one address that have the same name. It stays the same after a restart.
	Role string
	// QuietTime is the time without a push after which the client asks for a list again.
	QuietTime time.Duration
	// GraceForUnseenOnly limits the grace period to the instances that the server has not listed since the reconnect.
	GraceForUnseenOnly bool
	// Deferred makes the client confirm a list or a configuration only when its owner has applied it; see
	// [Client.Applied] and [Client.AppliedConfig]. It needs gRPC.
	Deferred bool
	// TokenOf is a client with the same servers and credentials, whose token the new one shares; nil: none.
	TokenOf Client
	// NewToken returns the replacement for a token that a server has refused; nil: there is none.
	NewToken func(context.Context) (string, error)

	// Client is set by client.New.
	Client Client
}

// Client has the additional methods of a client.
type Client interface {
	// Get calls an HTTP endpoint below the context path of the current server, with the client's credentials.
	Get(ctx context.Context, path string, query url.Values) ([]byte, error)
	// Call sends a gRPC request with the client's credentials, and decodes the answer unless into is nil. It returns
	// [errors.ErrUnsupported] if the current server lacks the ability.
	Call(ctx context.Context, ability, requestType string, body, into any) error
	// Outdated returns nil if the client is connected and has received all its lists over that connection.
	// Otherwise it returns the reason.
	Outdated() error
	// Answered returns the time of the last message over the current connection; zero: there is none.
	Answered() time.Time
	// Stale returns the reason why a subscribed list may have instances that the server no longer has, or nil.
	Stale(svc naming.ServiceKey) error
	// Expire removes those instances from the list, and notifies its subscriptions.
	Expire(svc naming.ServiceKey)
	// Abandon forgets the registration in a service, and closes the connection so that the server removes it.
	// The client reconnects. No call for that service may be waiting.
	Abandon(svc naming.ServiceKey)
	// PassedOn sets the instances of a subscribed service that others may still get from the owner, sorted by key.
	// A drain of one of them waits. It does not block.
	PassedOn(svc naming.ServiceKey, list []*naming.Instance)
	// Applied confirms a list of a subscription, with its lastRefTime. Until the first call, a drain of any instance of
	// the service waits. It does not block.
	Applied(svc naming.ServiceKey, list []*naming.Instance, listMs int64)
	// Unapplied withdraws the last confirmation, so that a drain of any instance of the service waits. It does not block.
	Unapplied(svc naming.ServiceKey)
	// Selected sets the parts of a subscribed list that a drain must not empty. It does not block.
	Selected(svc naming.ServiceKey, selections []applied.Selection)
	// AppliedConfig sets the checksum with which the client listens to a watched configuration; empty: the content
	// in use is unknown. It does not block.
	AppliedConfig(key naming.ServiceKey, md5 string)
	// Flush waits until the server has answered all calls, such as those that end subscriptions, or ctx ends.
	Flush(ctx context.Context)
}

type key struct{}

// With returns a context for client.New.
func With(ctx context.Context, h *Hooks) context.Context { return context.WithValue(ctx, key{}, h) }

// From returns the hooks of a context, or empty ones.
func From(ctx context.Context) *Hooks {
	if h, ok := ctx.Value(key{}).(*Hooks); ok {
		return h
	}
	return new(Hooks)
}

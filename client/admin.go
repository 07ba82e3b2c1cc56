package client

import (
	"context"
	"crypto/tls"
	"io"
	"iter"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/httpcall"
)

// Admin makes single calls to one Rollcall node over HTTP. It is safe for concurrent use. A refusal of the node
// wraps an [*api.Error], and a request without a response a [*NoAnswerError].
type Admin struct{ calls *admin.Client }

// NoAnswerError is returned for an HTTP request without a response. Its field Host is the server, and Err the cause.
// A change may have been made, unless Err is an error of dialing.
type NoAnswerError = httpcall.NoAnswerError

// Identity is what a server has proved about itself. It is empty unless the server is a Rollcall node.
//
//   - Cluster is the public key that all nodes of the cluster share. A cluster has none until a caller with
//     credentials has asked.
//   - Node is the address at which the node accepted the connection.
//   - Direct is set if that is the address that was called. Otherwise a proxy or a mapped port is in between, or a
//     stranger that passes on the proof of a node.
type Identity = admin.Identity

var (
	// ErrNotRollcall is returned by [Admin] if another program answers, such as Nacos, or a proxy that does not
	// forward the request.
	ErrNotRollcall = admin.ErrNotRollcall
	// ErrInterrupted says that the connection of [Admin.Stream] was lost. The stream continues.
	ErrInterrupted = admin.ErrInterrupted
)

// NewAdmin returns an Admin for a server, given as in [Config.Servers]. For a URL without a port it tries the port
// of the scheme, then 8848. The token authenticates the caller; it may be empty. version is for the User-Agent.
func NewAdmin(server, token, version string) (*Admin, error) {
	calls, err := admin.New(server, token, version)
	if err != nil {
		return nil, err
	}
	return &Admin{calls}, nil
}

// WithTLS returns an Admin that uses this configuration for https.
func (a *Admin) WithTLS(cfg *tls.Config) *Admin { return &Admin{a.calls.WithTLS(cfg)} }

// ExportConfigs writes configurations to w as a zip that Nacos can import too. It blocks until the zip is
// complete. After an error the written data is incomplete.
func (a *Admin) ExportConfigs(ctx context.Context, s api.ConfigSelection, w io.Writer) error {
	return a.calls.ExportConfigs(ctx, s, w)
}

// ImportConfigs publishes the configurations of a zip or a MySQL dump. The node checks all of them before it writes
// one. If it refuses some or stops in the middle, the error comes with a result that lists the written configurations.
// If it refuses [api.ImportOptions.Plan], the result is the present plan.
func (a *Admin) ImportConfigs(ctx context.Context, q api.ImportQuery, zip io.Reader) (api.Imported, error) {
	return a.calls.ImportConfigs(ctx, q, zip)
}

// CloneConfigs copies configurations into another namespace. See [Admin.ImportConfigs] for errors.
func (a *Admin) CloneConfigs(ctx context.Context, q api.CloneQuery) (api.Imported, error) {
	return a.calls.CloneConfigs(ctx, q)
}

// Identify lets the server prove which cluster it belongs to. It needs no token, so an Admin without one can decide
// whether the server may see it. It fails only if the server does not answer.
func (a *Admin) Identify(ctx context.Context) (Identity, error) { return a.calls.Identify(ctx) }

// Stream yields the changes of some topics, see [api.TopicServices], until the context ends.
//
// After a lost connection it yields one error that is [ErrInterrupted], and reconnects. Each topic then
// begins again with an update that has Reset set. Any other error is the last value: a refusal, the
// failure of the first connection, or the error of the context.
func (a *Admin) Stream(ctx context.Context, topics ...string) iter.Seq2[api.Update, error] {
	return a.calls.Stream(ctx, topics...)
}

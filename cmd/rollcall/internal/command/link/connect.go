package link

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/nacos"
	"rollcall/internal/text/address"
)

var errItself = errors.New("a cluster cannot be linked to itself; name the other registry as the argument, and this cluster with --server")

// connect completes the sides of the configuration, and returns a client of each with its credentials. It fails
// if a side does not answer, refuses the password, or cannot be linked.
func (o *command) connect(c *cobra.Command) (admins [2]*admin.Client, err error) {
	ctx, t := c.Context(), o.tool
	here, there := &o.cfg.Sides[link.Here], &o.cfg.Sides[link.There]
	var ids [2]admin.Identity

	anonymous, err := t.Anonymous()
	if err != nil {
		return admins, err
	}
	here.Servers = t.Servers
	here.Token, here.TokenFile, err = t.Token(ctx, anonymous)
	if err != nil {
		return admins, err
	}
	if strings.Contains(here.Token, api.ProvenToken) {
		here.NewToken = o.operatorToken(anonymous)
	}
	admins[link.Here], err = t.WithToken(anonymous, here.Token, here.TokenFile)
	if err != nil {
		return admins, err
	}
	if ids[link.Here], err = admins[link.Here].Identify(ctx); err != nil {
		return admins, err
	}
	if !ids[link.Here].Node.IsValid() {
		_, err := admins[link.Here].Call(ctx, endpoint.GetSession, nil, nil)
		if err != nil && !errors.Is(err, admin.ErrNotRollcall) {
			return admins, err
		}
		return admins, cli.WithNextStep(anonymous.NotRollcall("without a proof"), "Name the other registry as the argument.")
	}

	var server string
	for _, server = range there.Servers {
		if admins[link.There], err = t.Admin(server); err != nil {
			return admins, err
		}
		if ids[link.There], err = admins[link.There].Identify(ctx); err == nil {
			break
		}
	}
	if err != nil {
		return admins, err
	}
	there.Nacos = !ids[link.There].Node.IsValid()
	if there.Username = o.source.User; there.Username != "" {
		if there.Password, err = t.ReadPassword(c, o.source.PasswordFile, "password of "+there.Username+" at "+server+": "); err != nil {
			return admins, err
		}
		if admins[link.There], err = admins[link.There].WithNacosLogin(ctx, there.Username, there.Password); err != nil {
			return admins, err
		}
	}
	for _, r := range []*link.Registry{here, there} {
		if at, _ := address.Parse(r.Servers[0]); at.Scheme == "https" { // the addresses are valid
			if r.TLS, err = t.Trusted(); err != nil {
				return admins, err
			}
		}
	}
	if there.Nacos {
		return admins, o.adaptToVersion(ctx, admins[link.There], server)
	}
	if sameCluster(ctx, admins) {
		return admins, fmt.Errorf("%s and %s are one cluster: %w", t.Server, server, errItself)
	}
	return admins, nil
}

// operatorToken returns a function that reads the operator's token again, which a node replaces at each start.
// As at the start of the link, the node must first prove that it has the token.
func (o *command) operatorToken(node *admin.Client) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		token, _, err := o.tool.Token(ctx, node)
		if err == nil && token == "" {
			err = fmt.Errorf("%s is no longer the data directory of %s: restart the link", o.tool.DataDir, o.tool.Server)
		}
		return token, err
	}
}

// sameCluster reports whether two Rollcall nodes are members of one cluster. Neither sign suffices alone: a cluster
// that was restored from a backup has the key of another, and nodes in containers may have equal names and addresses.
func sameCluster(ctx context.Context, admins [2]*admin.Client) bool {
	var keys [2][]byte
	for side, admin := range admins {
		id, _ := admin.Identify(ctx) // a cluster makes its key for the first caller with credentials
		keys[side] = id.Cluster
	}
	known := len(keys[link.Here]) > 0 && len(keys[link.There]) > 0
	if known && !bytes.Equal(keys[link.Here], keys[link.There]) {
		return false
	}
	for _, admin := range admins { // a refused request would be a problem in rollcall status
		s, err := admin.Call(ctx, endpoint.GetSession, nil, nil)
		if err != nil || !slices.Contains(s.Permissions, "operator read") {
			return known
		}
	}
	here, hereErr := admins[link.Here].Nodes(ctx)
	there, thereErr := admins[link.There].Nodes(ctx)
	if hereErr != nil || thereErr != nil {
		return known
	}
	return slices.ContainsFunc(there, func(a api.NodeState) bool {
		return a.Self && slices.ContainsFunc(here, func(b api.NodeState) bool { return a.Name == b.Name && a.Address == b.Address })
	})
}

// adaptToVersion selects the protocol of a Nacos server, and refuses to write to one without batches.
func (o *command) adaptToVersion(ctx context.Context, admin *admin.Client, server string) error {
	state, _ := nacos.New(admin.CallNacos).State(ctx) // Nacos 3 does not tell
	o.cfg.Sides[link.There].Legacy = state.Before(2)
	if !o.cfg.OneWay && !o.check && state.LacksBatches() {
		return fmt.Errorf("%s is Nacos %s, which cannot take copies: add --one-way and move callers before their providers, or upgrade it to 2.2",
			server, state.Version)
	}
	return nil
}

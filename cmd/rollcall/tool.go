package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/itchyny/gojq"
	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/internal/textfile"
	"rollcall/naming"
	"rollcall/server"
)

// tool has the common options of the commands that call a server.
type tool struct {
	asOperator    bool // saved logins do not count
	writesConfigs bool // the next client checks the namespace

	command    *cobra.Command // that has the flags
	server     string         // after check: the one of servers that is called
	dataDir    string
	ca         string
	context    string
	output     string
	namespace  string
	group      string
	consistent bool
	jq         string
	yes        bool

	filter  *gojq.Code // compiled from jq
	servers []string   // nil before check
	origin  string     // where the servers were found, unless the user named them
	profile *profile   // the context, if its servers are called
	warned  bool       // about a server that was skipped
}

// flags adds the common options to a command and those below it. All are accepted everywhere; help lists those
// that [tool.readFlags], [tool.scopeFlags] and their like select.
func (t *tool) flags(c *cobra.Command) {
	t.command = c
	f := c.PersistentFlags()
	f.Var(&serverValue{t}, "server", "addresses of nodes, separated by commas: host, host:port or URL (ROLLCALL_SERVER; default: the node of --data-dir, or "+defaultServer+")")
	f.StringVar(&t.context, "context", "", "saved context to use instead of the current one (ROLLCALL_CONTEXT)")
	f.StringVar(&t.dataDir, "data-dir", server.DefaultConfig().DataDir, "data folder of a node on this machine; a command that can read it finds the node and needs no login (ROLLCALL_DATA_DIR)")
	f.StringVar(&t.ca, "ca", "", "PEM file with the authority that a server with https:// is trusted by, see rollcall ca (ROLLCALL_CA)")
	f.StringVarP(&t.output, "output", "o", "table", "table, wide, json, yaml or name")
	f.StringVar(&t.jq, "jq", "", "jq expression that filters the JSON output; strings are printed without quotes")
	f.BoolVarP(&t.yes, "yes", "y", false, "do not ask for confirmation")
	f.StringVarP(&t.namespace, "namespace", "n", naming.DefaultNamespace, "namespace id (ROLLCALL_NAMESPACE)")
	f.StringVar(&t.group, "group", naming.DefaultGroup, "group of configurations, and of services without a group in their name")
}

// check validates the options, and fills in those that come from variables and the context.
func (t *tool) check() error {
	if err := t.checkOutput(); err != nil {
		return err
	}
	if t.command == nil || t.servers != nil {
		return nil
	}
	return t.resolve()
}

// anonymous returns a client without a token. Of several servers it selects one that answers.
func (t *tool) anonymous() (*client.Admin, error) {
	return t.anonymousWithin(t.command.Root().Context())
}

func (t *tool) anonymousWithin(ctx context.Context) (*client.Admin, error) {
	if err := t.check(); err != nil {
		return nil, err
	}
	if len(t.servers) > 1 && slices.Contains(t.servers, t.server) {
		if err := t.selectServer(ctx); err != nil {
			return nil, err
		}
	}
	return t.admin(t.server)
}

// admin returns a client of one server, without a token.
func (t *tool) admin(address string) (*client.Admin, error) {
	cl, err := client.NewAdmin(address, "", versionText())
	if err != nil {
		return nil, usageError{err}
	}
	trusted, err := t.trusted()
	if err != nil {
		return nil, err
	}
	cl = cl.WithTLS(trusted)
	if t.consistent {
		cl = cl.Consistent()
	}
	return cl, nil
}

// client returns a client with the token that the server may see. It may call the server.
func (t *tool) client() (*client.Admin, error) { return t.clientWithin(t.command.Root().Context()) }

func (t *tool) clientWithin(ctx context.Context) (*client.Admin, error) {
	cl, err := t.anonymousWithin(ctx)
	if err != nil {
		return nil, err
	}
	token, err := t.token(ctx, cl)
	cl = cl.WithToken(token)
	if err == nil && t.writesConfigs {
		t.writesConfigs = false
		err = t.checkNamespaceID(ctx, cl, t.namespace)
	}
	return cl, err
}

// trusted returns which certificates of servers are trusted: those of --ca, or else of the system.
func (t *tool) trusted() (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if t.ca == "" {
		return cfg, nil
	}
	pem, err := textfile.PEM(t.ca)
	if err != nil {
		return nil, fmt.Errorf("ca: %w", err)
	}
	cfg.RootCAs = x509.NewCertPool()
	if !cfg.RootCAs.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("ca: %s has no certificate in PEM", t.ca)
	}
	return cfg, nil
}

// service parses a service name, with or without a group: group@@name.
func (t *tool) service(name string) (naming.ServiceKey, error) {
	if err := t.check(); err != nil { // the namespace may come from a variable or the context
		return naming.ServiceKey{}, err
	}
	k := naming.ServiceKey{Namespace: t.namespace, Group: t.group, Name: name}
	if group, plain, ok := naming.SplitGrouped(name); ok {
		k.Group, k.Name = group, plain
	}
	if err := naming.CheckKey(k); err != nil {
		return k, usagef("service %q in namespace %q: %w", k.Grouped(), k.Namespace, err)
	}
	return k, nil
}

func (t *tool) consistentFlag(c *cobra.Command) {
	c.Flags().BoolVar(&t.consistent, "consistent", false, "include every persistent write that any node has acknowledged before; needs a leader")
}

// reselect returns a client of any server that answers, or else cl. A command that runs for long calls it
// after a failure.
func (t *tool) reselect(ctx context.Context, cl *client.Admin) *client.Admin {
	if other, err := t.clientWithin(ctx); err == nil {
		return other
	}
	return cl
}

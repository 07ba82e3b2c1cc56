package main

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"

	"github.com/itchyny/gojq"
	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/internal/textfile"
	"rollcall/naming"
	"rollcall/server"
)

// defaultServer is the default of --server and ROLLCALL_SERVER.
const defaultServer = "127.0.0.1:8848"

// tool has the common options of the commands that call a server.
type tool struct {
	command    *cobra.Command // that has the flags
	server     string
	dataDir    string
	ca         string
	output     string
	namespace  string
	group      string
	consistent bool
	jq         string
	filter     *gojq.Code // compiled from jq
	yes        bool
}

// flags adds the common options to a command and those below it. All are accepted everywhere; help lists those
// that [tool.readFlags], [tool.scopeFlags] and their like select.
func (t *tool) flags(c *cobra.Command) {
	t.command = c
	f := c.PersistentFlags()
	f.StringVar(&t.server, "server", cmp.Or(os.Getenv("ROLLCALL_SERVER"), defaultServer), "address of a server: host, host:port or URL (environment: ROLLCALL_SERVER)")
	f.StringVar(&t.dataDir, "data-dir", cmp.Or(os.Getenv("ROLLCALL_DATA_DIR"), server.DefaultConfig().DataDir),
		"data folder of a server on this machine; commands that can read it need no login")
	f.StringVar(&t.ca, "ca", os.Getenv("ROLLCALL_CA"), "PEM file with the authority that a server with https:// is trusted by, see rollcall ca (environment: ROLLCALL_CA)")
	f.StringVarP(&t.output, "output", "o", "table", "table, wide, json, yaml or name")
	f.StringVar(&t.jq, "jq", "", "jq expression that filters the JSON output; strings are printed without quotes")
	f.BoolVarP(&t.yes, "yes", "y", false, "do not ask for confirmation")
	f.StringVarP(&t.namespace, "namespace", "n", naming.DefaultNamespace, "namespace id")
	f.StringVar(&t.group, "group", naming.DefaultGroup, "group of services without a group in their name")
}

// check validates the options.
func (t *tool) check() error {
	if err := t.checkOutput(); err != nil {
		return err
	}
	if pathExists(t.dataDir) {
		return nil
	}
	var err error
	if t.dataDir, err = expandHome(t.dataDir); err != nil { // as the server reads it
		return usagef("data-dir: %s", err.Error())
	}
	return nil
}

// anonymous returns a client without a token.
func (t *tool) anonymous() (*client.Admin, error) {
	if err := t.check(); err != nil {
		return nil, err
	}
	cl, err := client.NewAdmin(t.server, "", versionText())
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
func (t *tool) client() (*client.Admin, error) {
	cl, err := t.anonymous()
	if err != nil {
		return nil, err
	}
	token, err := t.token(t.command.Root().Context(), cl)
	return cl.WithToken(token), err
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

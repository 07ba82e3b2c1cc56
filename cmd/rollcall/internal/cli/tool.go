package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/itchyny/gojq"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server"
)

// Tool has the common options of the commands that call a server.
type Tool struct {
	*Env
	specs   map[*cobra.Command]*Spec
	options map[*pflag.Flag]Options

	AsOperator bool // saved logins do not count
	// Groups completes --group. It lists the groups of services, unless it is replaced before [Tool.Top].
	Groups          ListNames
	AllNamespaces   bool // see AllNamespacesFlag
	CreateNamespace bool // see CreateNamespaceFlag

	command     *cobra.Command // that has the flags
	Server      string         // after check: the one of servers that is called
	DataDir     string
	CA          string
	ClientCert  string
	ClientKey   string
	ContextName string
	Output      string
	Namespace   string
	Group       string
	consistent  bool
	JQ          string
	Yes         bool

	filter  *gojq.Code       // compiled from jq
	Servers []string         // nil before check
	origin  string           // where the servers were found, unless the user named them
	Profile *profile.Context // the context, if its servers are called
	Warned  bool             // about a server that was skipped

	certificateName string // verified instead of the host of Server; see ClientOf
}

// NewTool returns the tool for one top-level command.
func NewTool(env *Env) *Tool {
	t := &Tool{Env: env, specs: make(map[*cobra.Command]*Spec), options: make(map[*pflag.Flag]Options)}
	t.Groups = t.serviceGroups
	return t
}

// addFlags adds the common options to a command and those below it.
func (t *Tool) addFlags(c *cobra.Command) {
	t.command = c
	flags := c.PersistentFlags()
	add := func(option Options, kind input.Kind, into *string, name, shorthand, value, usage string) {
		flags.StringVarP(into, name, shorthand, value, usage)
		t.options[withKind(flags.Lookup(name), kind)] = option
	}
	// It is text and no list: a second --server must replace the first, which may be that of an alias for another cluster.
	servers := flags.VarPF(&serverValue{t}, "server", "", "addresses of nodes, separated by commas: host, host:port or URL "+
		"(ROLLCALL_SERVER; default: the node of --data-dir, or "+defaultServer+")")
	t.options[servers] = ServerAndCA
	add(contextName, input.Text, &t.ContextName, "context", "", "", "saved context to use instead of the current one (ROLLCALL_CONTEXT)")
	add(DataDir, input.Path, &t.DataDir, "data-dir", "", server.DefaultConfig().DataDir,
		"data directory of a node on this machine; a command that can read it finds the node and needs no credentials (ROLLCALL_DATA_DIR)")
	add(ServerAndCA, input.Path, &t.CA, "ca", "", "", "PEM file with the CA of a server with https://, see rollcall ca (ROLLCALL_CA)")
	add(ServerAndCA, input.Path, &t.ClientCert, "client-cert", "", "",
		"PEM file with a client certificate, for a server that requires one (ROLLCALL_CLIENT_CERT)")
	add(ServerAndCA, input.Path, &t.ClientKey, "client-key", "", "",
		"PEM file with the key of --client-cert, unless that file has it (ROLLCALL_CLIENT_KEY)")
	add(Output, input.Word, &t.Output, "output", "o", "table", "table, wide, json, yaml or name")
	add(Output, input.Text, &t.JQ, "jq", "", "", "jq expression that filters the JSON output; strings are printed without quotes")
	add(Namespace, input.Text, &t.Namespace, "namespace", "n", naming.DefaultNamespace, "namespace id (ROLLCALL_NAMESPACE)")
	add(GroupName, input.Text, &t.Group, "group", "", naming.DefaultGroup, "group of configurations, and of services without a group in their name")
	flags.BoolVarP(&t.Yes, "yes", "y", false, "do not ask for confirmation")
	t.options[flags.Lookup("yes")] = Yes

	CompleteFlag(c, "output", Words(outputFormats()...))
	CompleteFlag(c, "context", t.ContextArg().Complete)
	CompleteFlag(c, "namespace", t.NamespaceArg().Complete)
	CompleteFlag(c, "group", t.Completion(t.Groups))
}

// OutputFlag adds only -o, to a command that is not [Tool.Top].
func (t *Tool) OutputFlag(c *cobra.Command, usage string) {
	c.Flags().StringVarP(&t.Output, "output", "o", "table", usage)
	withKind(c.Flags().Lookup("output"), input.Word)
	CompleteFlag(c, "output", Words("table", "json", "yaml"))
}

// Check validates the options, and fills in those that come from variables and the context.
func (t *Tool) Check() error {
	if err := t.CheckOutput(); err != nil {
		return err
	}
	if t.command == nil || t.Servers != nil {
		return nil
	}
	return t.resolve()
}

// Anonymous returns a client without a token. Of several servers it selects one that answers.
func (t *Tool) Anonymous() (*admin.Client, error) {
	return t.anonymousWithin(t.command.Root().Context())
}

func (t *Tool) anonymousWithin(ctx context.Context) (*admin.Client, error) {
	if err := t.Check(); err != nil {
		return nil, err
	}
	if t.Profile != nil && t.Given("data-dir") && !t.Given("context") { // the user means a local node, and not the current context
		return nil, fmt.Errorf("--data-dir is %q: it has no running node, or you may not read it; correct it, "+
			"or leave it out to use the context %s", t.DataDir, t.ContextName)
	}
	if len(t.Servers) > 1 && slices.Contains(t.Servers, t.Server) {
		if err := t.selectServer(ctx); err != nil {
			return nil, err
		}
	}
	return t.Admin(t.Server)
}

// Admin returns a client of one server, without a token.
func (t *Tool) Admin(address string) (*admin.Client, error) {
	cl, err := admin.New(address, "", t.Version)
	if err != nil {
		return nil, Usage(err)
	}
	trusted, err := t.Trusted()
	if err != nil {
		return nil, err
	}
	cl = cl.WithTLS(trusted).ForPeople()
	if t.consistent {
		cl = cl.Consistent()
	}
	if t.CreateNamespace {
		cl = cl.WithNewNamespace(endpoint.NamespaceCreate)
	}
	return cl, nil
}

// Client returns a client with the token that the server may see. It may call the server.
func (t *Tool) Client() (*admin.Client, error) { return t.clientWithin(t.command.Root().Context()) }

func (t *Tool) clientWithin(ctx context.Context) (*admin.Client, error) {
	cl, err := t.anonymousWithin(ctx)
	if err != nil {
		return nil, err
	}
	token, file, err := t.Token(ctx, cl)
	if err != nil {
		return nil, err
	}
	return t.WithToken(cl, token, file)
}

// Service parses a service name, with or without a group: group@@name.
func (t *Tool) Service(name string) (naming.ServiceKey, error) {
	if err := t.Check(); err != nil { // the namespace may come from a variable or the context
		return naming.ServiceKey{}, err
	}
	k := naming.ServiceKey{Namespace: t.Namespace, Group: t.Group, Name: name}
	if group, plain, ok := naming.SplitGrouped(name); ok {
		k.Group, k.Name = group, plain
	}
	if err := naming.CheckKey(k); err != nil {
		return k, Usagef("service %q in namespace %q: %w", k.Grouped(), k.Namespace, err)
	}
	return k, nil
}

// ConsistentFlag adds --consistent, which applies to all clients of the tool.
func (t *Tool) ConsistentFlag(c *cobra.Command) {
	c.Flags().BoolVar(&t.consistent, "consistent", false, "include every persistent write that any node has acknowledged before; needs a leader")
}

// Reselect returns a client of any server that answers, or else cl. A command that runs for long calls it
// after a failure.
func (t *Tool) Reselect(ctx context.Context, cl *admin.Client) *admin.Client {
	if other, err := t.clientWithin(ctx); err == nil {
		return other
	}
	return cl
}

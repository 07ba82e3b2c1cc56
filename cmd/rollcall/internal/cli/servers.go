package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/cmd/rollcall/internal/settings"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/address"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server"
)

// activeProfile returns the context that is named, or else the current one, and sets t.context to its name.
// --context= selects none.
func (t *Tool) activeProfile() (profile.Context, error) {
	if t.Given("context") && t.ContextName == "" {
		return profile.Context{}, nil
	}
	all, err := t.Profiles.Contexts()
	if t.ContextName == "" {
		t.ContextName = all.Current
	}
	if err != nil || t.ContextName == "" {
		return profile.Context{}, err
	}
	p, err := all.Find(t.ContextName)
	if err != nil {
		return p, err
	}
	if _, err := SplitServers(p.Server); err != nil {
		return p, fmt.Errorf("context %s: %w\nReplace it with `rollcall context add %[1]s --server ADDRESS --force`", t.ContextName, err)
	}
	for _, path := range []*string{&p.CA, &p.ClientCert, &p.ClientKey, &p.TokenFile} {
		if *path, err = input.ExpandHome(*path); err != nil {
			return p, fmt.Errorf("context %s: %w", t.ContextName, err)
		}
	}
	return p, nil
}

// AddressOf returns the present server if that is the node, or else the address of the node with the same scheme.
func (t *Tool) AddressOf(n api.NodeState) string {
	if n.Self {
		return t.Server
	}
	if at, _ := address.Parse(t.Server); at.Scheme == "https" {
		return "https://" + n.Address
	}
	return n.Address
}

// ClientOf returns a client of a node that the present server has listed, without failover. If the node's certificate
// lacks its address, the client verifies the name that the server has reported for it.
func (t *Tool) ClientOf(ctx context.Context, n api.NodeState) (*admin.Client, error) {
	other := *t
	other.Server = t.AddressOf(n)
	other.Servers = []string{other.Server}
	if !n.Self {
		other.certificateName = n.CertificateName
	}
	return other.clientWithin(ctx)
}

const (
	// defaultServer is called if nothing names a server.
	defaultServer = "127.0.0.1:8848"
	// headStart is how long a server may stay silent before the next one is asked too.
	headStart = 500 * time.Millisecond
	// SelectTimeout limits the search for a server that answers.
	SelectTimeout = 5 * time.Second
)

// serverValue is the value of --server. It leads from a command to its tool.
type serverValue struct{ t *Tool }

func (v *serverValue) Set(text string) error {
	v.t.Server = text
	_, err := input.Text.Parse(text)
	return err
}

func (v *serverValue) String() string { return v.t.Server }

func (*serverValue) Type() string { return "string" }

// Given reports whether a common option is on the command line.
func (t *Tool) Given(flag string) bool { return t.command.PersistentFlags().Changed(flag) }

// GivenServer returns the flags of the command line that select the cluster, for the end of a suggested command.
func (t *Tool) GivenServer() (flags string) {
	for _, option := range [][2]string{
		{"context", t.ContextName},
		{"server", strings.Join(t.Servers, ",")},
		{"data-dir", t.DataDir},
		{"ca", t.CA},
		{"client-cert", t.ClientCert},
		{"client-key", t.ClientKey},
	} {
		if t.Given(option[0]) {
			flags += " --" + option[0] + " " + hint.Quote(option[1])
		}
	}
	return flags
}

// NamesNamespace reports whether a command that covers all namespaces is limited to one.
func (t *Tool) NamesNamespace() bool {
	inVariable := strings.TrimSpace(t.Variables[settings.EnvPrefix+"NAMESPACE"]) != ""
	return !t.AllNamespaces && (t.Given("namespace") || inVariable || t.Namespace != naming.DefaultNamespace)
}

// resolve takes each option from its flag, or else its variable, or else the context.
func (t *Tool) resolve() error {
	fill := func(flag string, option *string, values ...string) {
		if !t.Given(flag) {
			*option = cmp.Or(cmp.Or(values...), *option)
		}
	}
	variable := func(name string) string { return strings.TrimSpace(t.Variables[settings.EnvPrefix+name]) }
	fill("context", &t.ContextName, variable("CONTEXT"))
	p, err := t.activeProfile()
	if err != nil {
		return err
	}
	fill("data-dir", &t.DataDir, t.Variables["ROLLCALL_DATA_DIR"], settings.DataDir(t.Variables[settings.EnvPrefix+"CONFIG"]), t.packagedDataDir())
	if err := expandHome("data-dir", &t.DataDir); err != nil {
		return err
	}
	local := server.OperatorAddress(t.DataDir)
	if local != "" && t.Given("data-dir") && !t.Given("context") && !t.Given("server") && variable("SERVER") == "" {
		p.Server, p.CA, p.ClientCert, p.ClientKey = "", "", "", "" // they belong to another cluster
	}
	fill("ca", &t.CA, t.Variables["ROLLCALL_CA"], p.CA)
	fill("client-cert", &t.ClientCert, t.Variables["ROLLCALL_CLIENT_CERT"], p.ClientCert)
	if t.ClientCert != p.ClientCert { // the key belongs to another certificate
		p.ClientKey = ""
	}
	fill("client-key", &t.ClientKey, t.Variables["ROLLCALL_CLIENT_KEY"], p.ClientKey)
	for name, path := range map[string]*string{"ca": &t.CA, "client-cert": &t.ClientCert, "client-key": &t.ClientKey} {
		if err := expandHome(name, path); err != nil {
			return err
		}
	}
	fill("namespace", &t.Namespace, variable("NAMESPACE"), p.Namespace)
	if _, set := t.Variables[settings.EnvPrefix+"NAMESPACE"]; set && variable("NAMESPACE") == "" && !t.Given("namespace") && !t.Warned {
		t.command.PrintErrln("warning: ROLLCALL_NAMESPACE is empty, and is ignored")
	}

	switch {
	case t.Given("server"):
	case variable("SERVER") != "":
		t.Server, t.origin = variable("SERVER"), "ROLLCALL_SERVER"
		if t.Given("context") && t.Server != p.Server {
			t.warn("ROLLCALL_SERVER overrides the servers of the context %s: unset it to call them", t.ContextName)
		}
	case p.Server != "":
		t.Server, t.origin, t.Profile = p.Server, "the context "+t.ContextName, &p
	case local != "":
		t.Server, t.origin = local, "the data directory "+t.DataDir
	default:
		t.Server = defaultServer
	}
	if t.Servers, err = SplitServers(t.Server); err != nil {
		return Usage(err)
	}
	t.Server = t.Servers[0]
	return nil
}

// expandHome replaces the ~ with which the path of an option begins, as it may in a variable.
func expandHome(option string, path *string) (err error) {
	if input.PathExists(*path) {
		return nil
	}
	if *path, err = input.ExpandHome(*path); err != nil {
		return Usagef("%s: %s", option, err.Error())
	}
	return nil
}

// SplitServers reads addresses that are separated by commas. The result has one at least.
func SplitServers(text string) (servers []string, err error) {
	for one := range strings.SplitSeq(text, ",") {
		one = strings.TrimSpace(one)
		if _, err := address.Parse(one); err != nil {
			if strings.Contains(text, "@") { // the comma may be inside a password
				_, err = address.Parse(text)
			}
			return nil, fmt.Errorf("server is %w", err)
		}
		if !slices.Contains(servers, one) {
			servers = append(servers, one)
		}
	}
	return servers, nil
}

// NamesServer reports whether one of the servers is the same as text.
func NamesServer(servers []string, text string) bool {
	at, err := address.Parse(text)
	return err == nil && slices.ContainsFunc(servers, func(s string) bool { return profile.SameServer(s, at) })
}

// warn prints the first warning of a command about its servers.
func (t *Tool) warn(format string, values ...any) {
	if !t.Warned {
		t.Warned = true
		Printf(t.command.ErrOrStderr(), "warning: "+format+"\n", values...)
	}
}

// selectServer sets t.server to a ready server, or else to one that answers. It prefers the present one, and then
// goes by order. The failover happens before the calls of a command, so no write is ever sent twice.
func (t *Tool) selectServer(ctx context.Context) error {
	pause := headStart
	if deadline, ok := ctx.Deadline(); ok {
		pause = min(pause, time.Until(deadline)/time.Duration(2*len(t.Servers)))
	}
	ctx, cancel := context.WithTimeout(ctx, SelectTimeout)
	defer cancel()
	at := slices.Index(t.Servers, t.Server)
	order := slices.Concat(t.Servers[at:], t.Servers[:at])
	results := make([]error, len(order))
	type result struct {
		n   int
		err error
	}
	done := make(chan result, len(order))
	use := func(n int) {
		t.Server = order[n]
		if n > 0 {
			t.warn("%s; using %s", skipReason(order[0], results[0]), t.Server)
		}
	}
	for started, ended := 0, 0; ended < len(order); {
		var next <-chan time.Time
		if started < len(order) {
			cl, err := t.Admin(order[started])
			if err != nil {
				return err
			}
			go func(n int) { done <- result{n, cl.DoForm(ctx, endpoint.Readyz, nil)} }(started)
			results[started] = context.DeadlineExceeded
			started, next = started+1, time.After(pause)
		}
		select {
		case <-next:
		case r := <-done:
			results[r.n] = r.err
			if r.err == nil {
				use(r.n)
				return nil
			}
			ended++
		}
	}
	// Nacos has no /readyz, and a node that is not ready can tell why.
	if n := slices.IndexFunc(results, func(err error) bool { return !IsTransportError(err) }); n >= 0 {
		use(n)
		return nil
	}
	var silent []string
	for n, err := range results {
		if admin.Silence(err) == "" {
			return err // such as a certificate that is not trusted
		}
		silent = append(silent, fmt.Sprintf("%s (%s)", order[n], admin.Silence(err)))
	}
	err := fmt.Errorf("no answer from %s. Are the nodes up?%s", strings.Join(silent, ", "), t.originNote())
	return Reword(&api.Error{Code: api.CodeUnavailable}, err)
}

// IsTransportError reports whether a request got no HTTP response.
func IsTransportError(err error) bool {
	_, ok := errors.AsType[*url.Error](err)
	return ok
}

func skipReason(server string, err error) string {
	if why := admin.Silence(err); why != "" {
		return fmt.Sprintf("no answer from %s (%s)", server, why)
	}
	return err.Error()
}

func (t *Tool) originNote() string {
	if t.origin == "" {
		return ""
	}
	return " The address is from " + t.origin + "."
}

// packagedDataDir returns the data directory of the package's node; empty: there is none, or the default one exists.
func (t *Tool) packagedDataDir() string {
	if input.PathExists(t.DataDir) {
		return ""
	}
	return settings.DataDir(t.PackageConfig)
}

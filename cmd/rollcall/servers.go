package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"rollcall/internal/address"
	"rollcall/internal/neterr"
	"rollcall/naming"
	"rollcall/server"
)

const (
	// defaultServer is called if nothing names a server.
	defaultServer = "127.0.0.1:8848"
	// headStart is how long a server may stay silent before the next one is asked too.
	headStart = 500 * time.Millisecond
	// selectTimeout limits the search for a server that answers.
	selectTimeout = 5 * time.Second
)

// serverValue is the value of --server. It leads from a command to its tool.
type serverValue struct{ t *tool }

func (v *serverValue) Set(text string) error {
	v.t.server = text
	_, err := kindText.parse(text)
	return err
}

func (v *serverValue) String() string { return v.t.server }

func (*serverValue) Type() string { return "string" }

// toolOf returns the options of a command; nil: it has none of them.
func toolOf(c *cobra.Command) *tool {
	if f := c.Flag("server"); f != nil {
		if v, ok := f.Value.(*serverValue); ok {
			return v.t
		}
	}
	return nil
}

// given reports whether a common option is on the command line.
func (t *tool) given(flag string) bool { return t.command.PersistentFlags().Changed(flag) }

// namesNamespace reports whether a command that covers all namespaces is limited to one.
func (t *tool) namesNamespace() bool {
	return t.given("namespace") || t.namespace != naming.DefaultNamespace
}

// resolve takes each option from its flag, or else its variable, or else the context.
func (t *tool) resolve() error {
	fill := func(flag string, option *string, values ...string) {
		if !t.given(flag) {
			*option = cmp.Or(cmp.Or(values...), *option)
		}
	}
	variable := func(name string) string { return strings.TrimSpace(os.Getenv(envPrefix + name)) }
	fill("context", &t.context, variable("CONTEXT"))
	p, err := t.activeProfile()
	if err != nil {
		return err
	}
	fill("data-dir", &t.dataDir, os.Getenv("ROLLCALL_DATA_DIR"), configuredDataDir(os.Getenv(envPrefix+"CONFIG")), t.packagedDataDir())
	fill("ca", &t.ca, os.Getenv("ROLLCALL_CA"), p.CA)
	for name, path := range map[string]*string{"data-dir": &t.dataDir, "ca": &t.ca} {
		if pathExists(*path) {
			continue
		}
		if *path, err = expandHome(*path); err != nil { // a variable may have ~
			return usagef("%s: %s", name, err.Error())
		}
	}
	fill("namespace", &t.namespace, variable("NAMESPACE"), p.Namespace)
	if _, set := os.LookupEnv(envPrefix + "NAMESPACE"); set && variable("NAMESPACE") == "" && !t.given("namespace") && !t.warned {
		t.command.PrintErrln("warning: ROLLCALL_NAMESPACE is empty, and is ignored")
	}

	switch local := server.OperatorAddress(t.dataDir); {
	case t.given("server"):
	case variable("SERVER") != "":
		t.server, t.origin = variable("SERVER"), "ROLLCALL_SERVER"
		if t.given("context") && t.server != p.Server {
			t.warn("ROLLCALL_SERVER overrides the servers of the context %s: unset it to call them", t.context)
		}
	case p.Server != "" && (local == "" || !t.given("data-dir") || t.given("context")):
		t.server, t.origin, t.profile = p.Server, "the context "+t.context, &p
	case local != "":
		t.server, t.origin = local, "the data folder "+t.dataDir
	default:
		t.server = defaultServer
	}
	if t.servers, err = splitServers(t.server); err != nil {
		return usageError{err}
	}
	t.server = t.servers[0]
	return nil
}

// configuredDataDir returns the data folder in a settings file; empty: there is none.
func configuredDataDir(file string) string {
	values, _ := fileValues(file) // the server reports the faults of its file
	dir, _ := values["data-dir"].(string)
	return dir
}

// splitServers reads addresses that are separated by commas. The result has one at least.
func splitServers(text string) (servers []string, err error) {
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

// namesServer reports whether one of the servers is the same as text.
func namesServer(servers []string, text string) bool {
	at, err := address.Parse(text)
	return err == nil && slices.ContainsFunc(servers, func(s string) bool { return sameServer(s, at) })
}

// pinFirst turns the failover off, for a command that concerns the node that it is sent to.
func (t *tool) pinFirst() error {
	if err := t.check(); err != nil {
		return err
	}
	t.servers = []string{t.server}
	return nil
}

// warn prints the first warning of a command about its servers.
func (t *tool) warn(format string, values ...any) {
	if !t.warned {
		t.warned = true
		printf(t.command.ErrOrStderr(), "warning: "+format+"\n", values...)
	}
}

// selectServer sets t.server to a ready server, or else to one that answers. It prefers the present one, and then
// goes by order. The failover happens before the calls of a command, so no write is ever sent twice.
func (t *tool) selectServer(ctx context.Context) error {
	pause := headStart
	if deadline, ok := ctx.Deadline(); ok {
		pause = min(pause, time.Until(deadline)/time.Duration(2*len(t.servers)))
	}
	ctx, cancel := context.WithTimeout(ctx, selectTimeout)
	defer cancel()
	at := slices.Index(t.servers, t.server)
	order := slices.Concat(t.servers[at:], t.servers[:at])
	results := make([]error, len(order))
	type result struct {
		n   int
		err error
	}
	done := make(chan result, len(order))
	use := func(n int) {
		if t.server = order[n]; n > 0 {
			t.warn("%s; using %s", skipReason(order[0], results[0]), t.server)
		}
	}
	for started, ended := 0, 0; ended < len(order); {
		var next <-chan time.Time
		if started < len(order) {
			cl, err := t.admin(order[started])
			if err != nil {
				return err
			}
			go func(n int) { done <- result{n, cl.Ready(ctx)} }(started)
			results[started] = context.DeadlineExceeded
			started, next = started+1, time.After(pause)
		}
		select {
		case <-next:
		case r := <-done:
			if results[r.n] = r.err; r.err == nil {
				use(r.n)
				return nil
			}
			ended++
		}
	}
	// Nacos has no /readyz, and a node that is not ready can tell why.
	if n := slices.IndexFunc(results, func(err error) bool { return !isTransportError(err) }); n >= 0 {
		use(n)
		return nil
	}
	var silent []string
	for n, err := range results {
		if silence(err) == "" {
			return err // such as a certificate that is not trusted
		}
		silent = append(silent, fmt.Sprintf("%s (%s)", order[n], silence(err)))
	}
	return fmt.Errorf("no answer from %s. Are the nodes up?%s", strings.Join(silent, ", "), t.originNote())
}

func isTransportError(err error) bool {
	_, ok := errors.AsType[*url.Error](err)
	return ok
}

func skipReason(server string, err error) string {
	if why := silence(err); why != "" {
		return fmt.Sprintf("no answer from %s (%s)", server, why)
	}
	return err.Error()
}

// silence returns in a word or two why a server gave no answer; empty: that is not the error.
func silence(err error) string {
	_, unresolved := errors.AsType[*net.DNSError](err)
	timeout, ok := errors.AsType[net.Error](err)
	switch {
	case unresolved:
		return "unknown host"
	case neterr.Is(err, syscall.ECONNREFUSED):
		return "refused"
	case neterr.Is(err, syscall.ENETUNREACH, syscall.EHOSTUNREACH):
		return "no route"
	case ok && timeout.Timeout():
		return "timeout"
	}
	return ""
}

func (t *tool) originNote() string {
	if t.origin == "" {
		return ""
	}
	return " The address is from " + t.origin + "."
}

// explainSilence replaces the text of an unanswered request by its cause and the next step.
func explainSilence(c *cobra.Command, err error) error {
	request, ok := errors.AsType[*url.Error](err)
	t := toolOf(c)
	if !ok || t == nil || silence(request) == "" {
		return err
	}
	u, invalid := url.Parse(request.URL)
	if invalid != nil {
		return err
	}
	text := fmt.Sprintf("no answer from %s (%s).", u.Host, silence(request))
	if op, ok := errors.AsType[*net.OpError](request); (!ok || op.Op != "dial") && !strings.EqualFold(request.Op, http.MethodGet) {
		text += " The change may have been made: look before you repeat it."
	}
	switch at, _ := address.Parse(t.server); {
	case u.Host != at.HostPort() && (!at.Web || u.Hostname() != at.Host):
		text += " Is that server up?"
	case concernsOneNode(c):
		text += " Is the node up? This command asks no other node." + t.originNote()
	default:
		text += " Is the node up?" + t.originNote() + " Name other nodes with --server HOST:PORT,HOST:PORT"
	}
	whole := strings.Replace(err.Error(), "ask "+u.Host+": "+request.Error(), request.Error(), 1)
	return errors.New(strings.Replace(whole, request.Error(), text, 1))
}

func concernsOneNode(c *cobra.Command) bool {
	return c.Name() == "healthcheck" || strings.HasSuffix(c.Use, "[NODE]") && c.Parent().Name() == "node"
}

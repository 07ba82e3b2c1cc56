package cli

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// completionTimeout limits the calls of one completion, so that the shell answers within 300 ms.
const completionTimeout = 250 * time.Millisecond

// ListNames returns the names that an argument may have. args are the arguments before it.
type ListNames func(ctx context.Context, cl *admin.Client, args []string, prefix string) ([]string, error)

// Completion returns a completion from the names on the server. It offers nothing, silently, if that does not answer.
func (t *Tool) Completion(list ListNames) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(c.Root().Context(), completionTimeout)
		defer cancel()
		t.Warned = true // a warning would garble the line of the shell
		var names []string
		if cl, err := t.clientWithin(ctx); err == nil {
			names, _ = list(ctx, cl, args, prefix)
		}
		return offer(names, prefix)
	}
}

// Words returns a completion from fixed words.
func Words(words ...string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return offer(slices.Clone(words), prefix)
	}
}

// CompleteFlag sets the completion of a flag. It panics if the flag is unknown or has one.
func CompleteFlag(c *cobra.Command, name string, complete cobra.CompletionFunc) {
	if err := c.RegisterFlagCompletionFunc(name, complete); err != nil {
		panic(err)
	}
}

// ServiceArg returns the argument SERVICE.
func (t *Tool) ServiceArg() Arg {
	return Arg{Name: "SERVICE", Complete: t.Completion(t.serviceNames), InUse: t.InUse(t.readService)}
}

func (t *Tool) readService(ctx context.Context, cl *admin.Client, name string) error {
	svc, err := t.Service(name)
	if err == nil {
		_, err = cl.Call(ctx, endpoint.GetService, api.ServiceNameOf(svc), nil)
	}
	return err
}

// AddressArg returns the argument IP:PORT, for an instance of the service in the first argument.
func (t *Tool) AddressArg() Arg { return Arg{Name: "IP:PORT", Complete: t.Completion(t.addresses)} }

// NamespaceArg returns the argument ID, for a namespace that exists.
func (t *Tool) NamespaceArg() Arg { return Arg{Name: "ID", Complete: t.Completion(namespaceIDs)} }

// ContextArg returns the argument CONTEXT, for a saved context.
func (t *Tool) ContextArg() Arg {
	return Arg{Name: "CONTEXT", Complete: func(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		all, _ := t.Profiles.Contexts() // a completion is silent
		return offer(all.Names(), prefix)
	}}
}

func (t *Tool) serviceNames(ctx context.Context, cl *admin.Client, _ []string, prefix string) ([]string, error) {
	found, err := cl.FindServices(ctx, api.ServicesQuery{Namespace: t.Namespace, Search: prefix}, api.MaxPageSize)
	if errors.Is(err, admin.ErrNotRollcall) { // for watch, which works with Nacos
		names, _, err := cl.Services(ctx, t.Namespace, t.Group, 1, api.MaxPageSize)
		return names, err
	}
	return NamesOf(found.Items, func(s api.ServiceRow) string {
		if s.Group == t.Group && strings.HasPrefix(s.Service, prefix) {
			return s.Service
		}
		return s.Group + naming.Separator + s.Service
	}), err
}

func (t *Tool) serviceGroups(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
	found, err := cl.FindServices(ctx, api.ServicesQuery{Namespace: t.Namespace}, 1)
	return found.Groups, err
}

func (t *Tool) addresses(ctx context.Context, cl *admin.Client, args []string, _ string) ([]string, error) {
	svc, err := t.Service(args[0])
	if err != nil {
		return nil, err
	}
	found, err := cl.FindInstances(ctx, api.InstanceFilter{ServiceName: api.ServiceNameOf(svc)})
	addresses := NamesOf(found.Items, func(i api.Instance) string { return HostPort(i.IP, i.Port) })
	return slices.DeleteFunc(addresses, func(address string) bool { return slices.Contains(args, address) }), err
}

func namespaceIDs(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
	all, err := cl.All(ctx, endpoint.ListNamespaces, api.Page{})
	if errors.Is(err, admin.ErrNotRollcall) {
		return cl.NacosNamespaces(ctx)
	}
	return NamesOf(all.Items, func(n api.Namespace) string { return n.ID }), err
}

// offer returns the names that begin with prefix. Clients choose names, so it leaves out those that could
// control the terminal or forge a line for the shell.
func offer(names []string, prefix string) ([]string, cobra.ShellCompDirective) {
	return slices.DeleteFunc(names, func(name string) bool {
		return !strings.HasPrefix(name, prefix) || printable.Text(name) != name
	}), cobra.ShellCompDirectiveNoFileComp
}

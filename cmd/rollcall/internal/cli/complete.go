package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/printable"
	"rollcall/naming"
)

// completionTimeout limits the calls of one completion, so that the shell answers within 300 ms.
const completionTimeout = 250 * time.Millisecond

// Complete offers the names that begin with prefix. It offers nothing, silently, if the server does not answer.
func (t *Tool) Complete(c *cobra.Command, prefix string, list func(context.Context, *client.Admin) ([]string, error)) ([]string, cobra.ShellCompDirective) {
	ctx, cancel := context.WithTimeout(c.Root().Context(), completionTimeout)
	defer cancel()
	t.Warned = true // a warning would garble the line of the shell
	var names []string
	if cl, err := t.clientWithin(ctx); err == nil {
		names, _ = list(ctx, cl)
	}
	return offer(names, prefix)
}

// CompleteServices is the ValidArgsFunction of a command whose only argument is a service.
func (t *Tool) CompleteServices(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return t.Complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		q := api.ServicesQuery{Namespace: t.Namespace, Search: prefix}
		found, err := cl.FindServices(ctx, q, api.MaxPageSize)
		if err != nil { // Nacos or an earlier release
			names, _, err := cl.Services(ctx, t.Namespace, t.Group, 1, api.MaxPageSize)
			return names, err
		}
		return NamesOf(found.Items, func(s api.ServiceRow) string {
			if s.Group == t.Group && strings.HasPrefix(s.Service, prefix) {
				return s.Service
			}
			return s.Group + naming.Separator + s.Service
		}), nil
	})
}

// CompleteAddresses is the ValidArgsFunction of a command with the arguments SERVICE IP:PORT...
func (t *Tool) CompleteAddresses(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return t.CompleteServices(c, args, prefix)
	}
	return t.Complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		svc, err := t.Service(args[0])
		if err != nil {
			return nil, err
		}
		found, err := cl.FindInstances(ctx, api.InstanceFilter{ServiceName: api.ServiceNameOf(svc)})
		addresses := NamesOf(found.Items, func(i api.Instance) string { return HostPort(i.IP, i.Port) })
		if err != nil { // Nacos or an earlier release
			var list client.Listing
			list, err = cl.Instances(ctx, svc, "", false)
			addresses = NamesOf(list.Hosts, func(i client.ListedInstance) string { return HostPort(i.IP, i.Port) })
		}
		return slices.DeleteFunc(addresses, func(address string) bool { return slices.Contains(args, address) }), err
	})
}

func (t *Tool) CompleteNamespaces(c *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	return t.Complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		all, err := cl.Namespaces(ctx)
		if err != nil {
			return cl.NacosNamespaces(ctx)
		}
		return NamesOf(all.Items, func(n api.Namespace) string { return n.ID }), nil
	})
}

// offer returns the names that begin with prefix. Clients choose names, so it leaves out those that could
// control the terminal or forge a line for the shell.
func offer(names []string, prefix string) ([]string, cobra.ShellCompDirective) {
	return slices.DeleteFunc(names, func(name string) bool {
		return !strings.HasPrefix(name, prefix) || printable.Text(name) != name
	}), cobra.ShellCompDirectiveNoFileComp
}

// CompleteContexts offers the names of the saved contexts.
func (t *Tool) CompleteContexts(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	all, _ := t.Profiles.Contexts() // a completion is silent
	return offer(all.Names(), prefix)
}

// Completion returns a completion from the names that list finds on the server. args are the arguments before this one.
func (t *Tool) Completion(list func(ctx context.Context, cl *client.Admin, args []string, prefix string) ([]string, error)) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return t.Complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) { return list(ctx, cl, args, prefix) })
	}
}

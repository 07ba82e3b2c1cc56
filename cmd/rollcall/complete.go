package main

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

// complete offers the names that begin with prefix. It offers nothing, silently, if the server does not answer.
func (t *tool) complete(c *cobra.Command, prefix string, list func(context.Context, *client.Admin) ([]string, error)) ([]string, cobra.ShellCompDirective) {
	ctx, cancel := context.WithTimeout(c.Root().Context(), completionTimeout)
	defer cancel()
	t.warned = true // a warning would garble the line of the shell
	var names []string
	if cl, err := t.clientWithin(ctx); err == nil {
		names, _ = list(ctx, cl)
	}
	return offer(names, prefix)
}

// completeServices is the ValidArgsFunction of a command whose only argument is a service.
func (t *tool) completeServices(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return t.complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		q := api.ServicesQuery{Namespace: t.namespace, Search: prefix}
		found, err := cl.FindServices(ctx, q, api.MaxPageSize)
		if err != nil { // Nacos or an earlier release
			names, _, err := cl.Services(ctx, t.namespace, t.group, 1, api.MaxPageSize)
			return names, err
		}
		return namesOf(found.Items, func(s api.ServiceRow) string {
			if s.Group == t.group && strings.HasPrefix(s.Service, prefix) {
				return s.Service
			}
			return s.Group + naming.Separator + s.Service
		}), nil
	})
}

// completeAddresses is the ValidArgsFunction of a command with the arguments SERVICE IP:PORT...
func (t *tool) completeAddresses(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return t.completeServices(c, args, prefix)
	}
	return t.complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		svc, err := t.service(args[0])
		if err != nil {
			return nil, err
		}
		found, err := cl.FindInstances(ctx, api.InstanceFilter{ServiceName: api.ServiceNameOf(svc)})
		addresses := namesOf(found.Items, func(i api.Instance) string { return hostPort(i.IP, i.Port) })
		if err != nil { // Nacos or an earlier release
			var list client.Listing
			list, err = cl.Instances(ctx, svc, "", false)
			addresses = namesOf(list.Hosts, func(i client.ListedInstance) string { return hostPort(i.IP, i.Port) })
		}
		return slices.DeleteFunc(addresses, func(address string) bool { return slices.Contains(args, address) }), err
	})
}

// completeArguments gives each command of the tree the completion that the names of its arguments and its
// options call for, unless it has its own.
func completeArguments(c *cobra.Command) {
	for _, sub := range c.Commands() {
		completeArguments(sub)
	}
	t := toolOf(c)
	if t == nil {
		return
	}
	if t.command == c { // the only error is a function that is registered already
		_ = c.RegisterFlagCompletionFunc("output", func(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
			return offer(outputFormats(), prefix)
		})
		_ = c.RegisterFlagCompletionFunc("context", completeContexts)
		_ = c.RegisterFlagCompletionFunc("namespace", t.completeNamespaces)
	}
	words := strings.Fields(strings.NewReplacer("[", "", "]", "", "...", "").Replace(c.Use))[1:]
	if c.ValidArgsFunction != nil || len(words) == 0 {
		return
	}
	switch {
	case words[0] == "SERVICE" && len(words) > 1 && words[1] == "IP:PORT":
		c.ValidArgsFunction = t.completeAddresses
	case strings.HasPrefix(words[0], "SERVICE"):
		c.ValidArgsFunction = t.completeServices
	case words[0] == "DATAID":
		c.ValidArgsFunction = func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 { // such as the file of appconfig set
				return nil, cobra.ShellCompDirectiveDefault
			}
			return t.completeConfigs(c, args, prefix)
		}
	case words[0] == "NODE":
		c.ValidArgsFunction = firstArgument(t.completeNodes)
	case words[0] == "CONTEXT":
		c.ValidArgsFunction = firstArgument(completeContexts)
	}
}

func firstArgument(complete cobra.CompletionFunc) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return complete(c, args, prefix)
	}
}

func (t *tool) completeNodes(c *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	return t.complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		nodes, err := cl.Nodes(ctx)
		return namesOf(nodes, nodeName), err
	})
}

func (t *tool) completeNamespaces(c *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	return t.complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		all, err := cl.Namespaces(ctx)
		if err != nil {
			return cl.NacosNamespaces(ctx)
		}
		return namesOf(all.Items, func(n api.Namespace) string { return n.ID }), nil
	})
}

func completeContexts(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	all, _ := loadProfiles() // a completion is silent
	return offer(all.names(), prefix)
}

// offer returns the names that begin with prefix. Clients choose names, so it leaves out those that could
// control the terminal or forge a line for the shell.
func offer(names []string, prefix string) ([]string, cobra.ShellCompDirective) {
	return slices.DeleteFunc(names, func(name string) bool {
		return !strings.HasPrefix(name, prefix) || printable.Text(name) != name
	}), cobra.ShellCompDirectiveNoFileComp
}

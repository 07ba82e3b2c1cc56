package main

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/client"
)

// completionTimeout limits the calls of one completion, so that the shell answers within 300 ms.
const completionTimeout = 250 * time.Millisecond

// complete offers the names that begin with prefix. It offers nothing, silently, if the server does not answer.
func (t *tool) complete(c *cobra.Command, prefix string, list func(context.Context, *client.Admin) ([]string, error)) ([]string, cobra.ShellCompDirective) {
	ctx, cancel := context.WithTimeout(c.Root().Context(), completionTimeout)
	defer cancel()
	c.Root().SetContext(ctx)
	var names []string
	if cl, err := t.client(); err == nil {
		names, _ = list(ctx, cl)
	}
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, prefix) }), cobra.ShellCompDirectiveNoFileComp
}

// completeServices is the ValidArgsFunction of a command whose only argument is a service.
func (t *tool) completeServices(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return t.complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		names, _, err := cl.Services(ctx, t.namespace, t.group, 1, 1000)
		return names, err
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
		list, err := cl.Instances(ctx, svc, "", false)
		return namesOf(list.Hosts, func(i client.ListedInstance) string { return hostPort(i.IP, i.Port) }), err
	})
}

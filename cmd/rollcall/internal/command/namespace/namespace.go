package namespace

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use:   "namespace",
		Short: "List namespaces with their usage, create and delete them",
		Example: `  rollcall namespace list
  rollcall namespace create shop`,
	}
	t.Flags(c)
	t.ReadFlags(c)
	create := namespaceWrite(t, "created", (*client.Admin).CreateNamespace, &cobra.Command{
		Use:   "create ID",
		Short: "Create a namespace",
		Long:  "Create a namespace, so that consoles offer it. Clients can use any id without that.",
		Example: `  rollcall namespace create shop
  rollcall namespace create shop-test --name "Shop (test)" --description "reset every night"`,
	})
	set := namespaceWrite(t, "changed", (*client.Admin).ChangeNamespace, &cobra.Command{
		Use:   "set ID",
		Short: "Change the name or the description of a namespace",
		Example: `  rollcall namespace set shop --name Shop
  rollcall namespace set shop --description ""`,
		ValidArgsFunction: completeNamespaceArgument(t),
	})
	set.MarkFlagsOneRequired("name", "description")
	c.AddCommand(newNamespaceList(t), create, set, newNamespaceDelete(t))
	return c
}

func newNamespaceList(t *cli.Tool) *cobra.Command {
	c := &cobra.Command{
		Use:   "list",
		Short: "List namespaces with their services, instances and configurations",
		Example: `  rollcall namespace list
  rollcall namespace list --jq '.items[] | select(.limitUsed > 0.8) | .id'`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			list, err := cl.Namespaces(c.Context())
			if err != nil {
				return err
			}
			ids := cli.NamesOf(list.Items, func(n api.Namespace) string { return n.ID })
			return t.PrintList(c, list, ids, func(w io.Writer) { namespaceTable(t, w, list.Items) })
		},
	}
	t.Watchable(c, "services")
	return c
}

func namespaceTable(t *cli.Tool, w io.Writer, list []api.Namespace) {
	cli.Printf(w, "ID\tNAME\tSERVICES\tINSTANCES\tCONFIGURATIONS\tNEAREST LIMIT")
	if t.Wide() {
		cli.Printf(w, "\tMETADATA\tDESCRIPTION")
	}
	for _, n := range list {
		name, limit := n.Name, "-"
		if !n.Created {
			name = "(not created)"
		}
		if n.Limit != "" {
			limit = fmt.Sprintf("%.0f%% of --%s", 100*n.LimitUsed, n.Limit)
		}
		cli.Printf(w, "\n%s\t%s\t%d\t%d\t%d\t%s", n.ID, name, n.Services, n.Instances, n.Configurations, limit)
		if t.Wide() {
			cli.Printf(w, "\t%d KB\t%s", (n.MetadataBytes+1023)>>10, n.Description)
		}
	}
	cli.Printf(w, "\n")
}

// namespaceWrite completes a command that sends the texts of a namespace. done is the verb of its answer.
func namespaceWrite(t *cli.Tool, done string, write func(*client.Admin, context.Context, string, api.NamespaceChange) (api.Namespace, error), c *cobra.Command) *cobra.Command {
	name := c.Flags().String("name", "", "name that consoles show; that of a new namespace is its id by default")
	description := c.Flags().String("description", "", "what the namespace is for")
	c.Args = namespaceArgument
	c.RunE = func(c *cobra.Command, args []string) error {
		var texts api.NamespaceChange
		if c.Flags().Changed("name") {
			texts.Name = name
		}
		if c.Flags().Changed("description") {
			texts.Description = description
		}
		cl, err := t.Client()
		if err != nil {
			return err
		}
		before, _ := cl.Namespaces(c.Context()) // only for the verb: the caller may lack the right to read
		n, err := write(cl, c.Context(), args[0], texts)
		if err != nil {
			return err
		}
		verb := done
		if done == "changed" && slices.ContainsFunc(before.Items, func(b api.Namespace) bool {
			return b.ID == n.ID && b.Name == n.Name && b.Description == n.Description
		}) {
			verb = "unchanged"
		}
		return t.PrintList(c, n, []string{n.ID}, func(w io.Writer) { cli.Printf(w, "%s namespace %s\n", verb, n.ID) })
	}
	return c
}

func newNamespaceDelete(t *cli.Tool) *cobra.Command {
	c := &cobra.Command{
		Use:   "delete ID",
		Short: "Delete a namespace that has no services and no configurations",
		Example: `  rollcall namespace delete shop-test
  rollcall namespace delete shop-test --yes`,
		Args:              namespaceArgument,
		ValidArgsFunction: completeNamespaceArgument(t),
		RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			if !t.Yes { // a mistyped id needs no question
				list, err := cl.Namespaces(c.Context())
				if err != nil {
					return err
				}
				if !slices.ContainsFunc(list.Items, func(n api.Namespace) bool { return n.ID == args[0] }) {
					return fmt.Errorf("there is no namespace %s; rollcall namespace list shows the ids", args[0])
				}
			}
			if err := t.ConfirmFirst(c, "This deletes the namespace "+args[0]+" with its name and description"); err != nil {
				return err
			}
			if err := cl.DeleteNamespace(c.Context(), args[0]); err != nil {
				return err
			}
			return t.Confirm(c, "deleted namespace "+args[0], nil)
		},
	}
	t.YesFlag(c)
	return c
}

// namespaceArgument accepts one valid id.
func namespaceArgument(c *cobra.Command, args []string) error {
	if err := cobra.ExactArgs(1)(c, args); err != nil {
		return err
	}
	if naming.CheckNamespace(args[0]) != nil || args[0] == "" {
		return cli.Usagef("the id is %q: it must have 1 to 64 letters, digits, _ or -", naming.Clip(args[0]))
	}
	return nil
}

func completeNamespaceArgument(t *cli.Tool) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return t.Complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
			list, err := cl.Namespaces(ctx)
			return cli.NamesOf(list.Items, func(n api.Namespace) string { return n.ID }), err
		})
	}
}

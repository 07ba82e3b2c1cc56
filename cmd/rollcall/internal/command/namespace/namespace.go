package namespace

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// Command returns the command namespace.
func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "namespace",
		Short: "List namespaces with their usage, add and remove them",
		Example: `  rollcall namespace list
  rollcall namespace add shop`,
		Options:  cli.Output,
		Commands: []*cobra.Command{newList(t), newAdd(t), newSet(t), newRemove(t)},
	})
}

func newList(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List namespaces with their services, instances and configurations",
		Example: `  rollcall namespace list
  rollcall namespace list --jq '.items[] | select(.limitUsed > 0.8) | .id'`,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			list, err := cl.All(c.Context(), endpoint.ListNamespaces, api.Page{})
			if err != nil {
				return err
			}
			return table(list.Items).Print(t, c, list, list.Items, idOf)
		},
	})
	t.Watchable(c, "services")
	return c
}

func table(rows []api.Namespace) cli.Table[api.Namespace] {
	approval := slices.ContainsFunc(rows, func(n api.Namespace) bool { return n.Approvers != "" })
	marks := slices.ContainsFunc(rows, func(n api.Namespace) bool { return n.Production != nil })
	return cli.Table[api.Namespace]{
		{Header: "ID", Cell: func(n api.Namespace) any { return n.ID }},
		{Header: "NAME", Cell: func(n api.Namespace) any {
			if !n.Created {
				return "(not created)"
			}
			return n.Name
		}},
		{Header: "SERVICES", Cell: func(n api.Namespace) any { return n.Services }},
		{Header: "INSTANCES", Cell: func(n api.Namespace) any { return n.Instances }},
		{Header: "CONFIGURATIONS", Cell: func(n api.Namespace) any { return n.Configurations }},
		{Header: "NEAREST LIMIT", Cell: func(n api.Namespace) any {
			if n.Limit == "" {
				return "-"
			}
			return fmt.Sprintf("%.0f%% of --%s", 100*n.LimitUsed, n.Limit)
		}},
		{Header: "APPROVERS", Omit: !approval, Cell: func(n api.Namespace) any { return cmp.Or(n.Approvers+exceptText(n), "-") }},
		{Header: "METADATA", Wide: true, Cell: func(n api.Namespace) any { return fmt.Sprintf("%d KB", (n.MetadataBytes+1023)>>10) }},
		{Header: "PRODUCTION", Omit: !marks, Cell: func(n api.Namespace) any { return markOf(n) }},
		{Header: "DESCRIPTION", Wide: true, Cell: func(n api.Namespace) any { return n.Description }},
	}
}

// markOf returns the production mark of a namespace: true, false or "-".
func markOf(n api.Namespace) string {
	if n.Production == nil {
		return "-"
	}
	return strconv.FormatBool(*n.Production)
}

// exceptText follows the approvers of a namespace with the groups that need no approval.
func exceptText(n api.Namespace) string {
	if n.ApprovalExcept == "" {
		return ""
	}
	return " (except for " + n.ApprovalExcept + ")"
}

func newAdd(t *cli.Tool) *cobra.Command {
	var flags changeFlags
	c := t.Command(cli.Spec{
		Name:  "add",
		Args:  []cli.Arg{{Name: "ID"}},
		Short: "Add a namespace",
		Long:  "Add a namespace, so that commands and consoles accept it. Nacos clients can use any id without that.",
		Example: `  rollcall namespace add shop
  rollcall namespace add shop-test --name "Shop (test)" --description "reset every night"`,
		Check: checkID,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			n, err := cl.Call(c.Context(), endpoint.CreateNamespace, api.NamespaceQuery{Namespace: args[0]}, flags.change(c))
			if err != nil {
				return err
			}
			return printChange(t, c, "created", n)
		},
	})
	flags.addTo(t, c)
	return c
}

func newSet(t *cli.Tool) *cobra.Command {
	var flags changeFlags
	c := t.Command(cli.Spec{
		Name:  "set",
		Args:  []cli.Arg{t.NamespaceArg()},
		Short: "Change the name or the description of a namespace, mark it as production, or require approval",
		Long: `Change the name or the description of a namespace, mark it as production, or require approval.

--production=false turns the problems of the namespace into notices: they no longer fail rollcall status, fire alerts
or reach webhooks. --production makes the console highlight the namespace, and ask for its id before a bulk removal.
A namespace without a mark alerts as production does. No mark affects another namespace.

With --approvers, a change of its configurations must be proposed, and is published when another member of that role
approves it: see rollcall proposal. This applies to administrators and applications too.`,
		Example: `  rollcall namespace set shop --name Shop
  rollcall namespace set shop --description ""
  rollcall namespace set public --production
  rollcall namespace set dev --production=false
  rollcall namespace set prod --approvers ops --approval-except SENTINEL_GROUP`,
		Check: checkID,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			// Only for the verb: the caller may lack permission to read.
			before, _ := cl.All(c.Context(), endpoint.ListNamespaces, api.Page{})
			n, err := cl.Call(c.Context(), endpoint.ChangeNamespace, api.NamespaceQuery{Namespace: args[0]}, flags.change(c))
			if err != nil {
				return err
			}
			same := func(b api.Namespace) bool {
				return b.ID == n.ID && b.Name == n.Name && b.Description == n.Description && markOf(b) == markOf(n) &&
					b.Approvers == n.Approvers && b.ApprovalExcept == n.ApprovalExcept
			}
			if slices.ContainsFunc(before.Items, same) {
				return printChange(t, c, "unchanged", n)
			}
			return printChange(t, c, "changed", n)
		},
	})
	flags.addTo(t, c)
	c.Flags().BoolVar(&flags.unmark, "unmark", false, "remove the production mark")
	c.MarkFlagsMutuallyExclusive("production", "unmark")
	c.MarkFlagsOneRequired("name", "description", "production", "unmark", "approvers", "approval-except")
	return c
}

// changeFlags are the flags of add and set.
type changeFlags struct {
	name, description  string
	production, unmark bool
	approvers, except  string
}

func (f *changeFlags) addTo(t *cli.Tool, c *cobra.Command) {
	c.Flags().StringVar(&f.name, "name", "", "name that consoles show; that of a new namespace is its id by default")
	c.Flags().StringVar(&f.description, "description", "", "what the namespace is for")
	c.Flags().BoolVar(&f.production, "production", false,
		"true: the console highlights it; false: its problems are only notices; without a mark it alerts")
	c.Flags().StringVar(&f.approvers, "approvers", "", "role whose members approve changes of configurations; empty: no approval")
	cli.CompleteFlag(c, "approvers", t.RoleArg().Complete)
	cli.StringFlag(c.Flags(), input.List, &f.except, "approval-except", "", "groups that need no approval, separated by commas; empty: none")
}

func (f *changeFlags) change(c *cobra.Command) api.NamespaceChange {
	return api.NamespaceChange{
		Name: cli.ChangedFlag(c, "name", f.name), Description: cli.ChangedFlag(c, "description", f.description),
		Production: cli.ChangedFlag(c, "production", f.production), Unmark: f.unmark,
		Approvers:      cli.ChangedFlag(c, "approvers", cli.RoleName(f.approvers)),
		ApprovalExcept: cli.ChangedFlag(c, "approval-except", f.except),
	}
}

func printChange(t *cli.Tool, c *cobra.Command, verb string, n api.Namespace) error {
	var approval string
	switch {
	case !c.Flags().Changed("approvers") && !c.Flags().Changed("approval-except"):
	case n.Approvers == "":
		approval = ": changes need no approval"
	default:
		approval = ": changes need approval by a member of " + n.Approvers + exceptText(n)
	}
	var quiet string
	if c.Flags().Changed("production") && markOf(n) == "false" {
		quiet = ", whose problems are only notices"
	}
	return t.PrintList(c, n, []string{n.ID}, func(w io.Writer) { cli.Printf(w, "%s namespace %s%s%s\n", verb, n.ID, quiet, approval) })
}

func newRemove(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "remove",
		Args:  []cli.Arg{t.NamespaceArg()},
		Short: "Remove a namespace that has no services and no configurations",
		Example: `  rollcall namespace remove shop-test
  rollcall namespace remove shop-test --yes`,
		Options: cli.Yes,
		Check:   checkID,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			if !t.Yes { // a mistyped id needs no confirmation
				list, err := cl.Consistent().All(c.Context(), endpoint.ListNamespaces, api.Page{})
				if err != nil {
					return err
				}
				if !slices.ContainsFunc(list.Items, func(n api.Namespace) bool { return n.ID == args[0] }) {
					const hint = "rollcall namespace list shows the ids"
					return &api.Error{Code: api.CodeNotFound, Text: "there is no namespace " + args[0], Hint: hint}
				}
			}
			if err := t.ConfirmFirst(c, "This deletes the namespace "+args[0]+" with its name, its description and its approvers"); err != nil {
				return err
			}
			if err := cl.Do(c.Context(), endpoint.DeleteNamespace, api.NamespaceQuery{Namespace: args[0]}, nil); err != nil {
				return err
			}
			return t.Confirm(c, "deleted namespace "+args[0], nil)
		},
	})
}

func checkID(_ *cobra.Command, args []string) error {
	if naming.CheckNamespace(args[0]) != nil {
		return cli.Usagef("the id is %q: it must have 1 to 64 letters, digits, _ or -", naming.Clip(args[0]))
	}
	return nil
}

func idOf(n api.Namespace) string { return n.ID }

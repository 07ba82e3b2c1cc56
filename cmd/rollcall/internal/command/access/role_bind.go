package access

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

func newRoleBind(t *cli.Tool) *cobra.Command {
	bind := func(c *cobra.Command, cl *admin.Client, role string, b api.Binding) error {
		err := cl.Do(c.Context(), endpoint.Bind, api.BindingQuery{Role: role, Binding: b}, nil)
		if err == nil {
			warnOfPattern(c, b)
			warnOfBareID(c, cl, b)
		}
		return err
	}
	return bindingCommand(t, bind, cli.Spec{
		Name:  "bind",
		Short: "Give a role to a group or to subjects of an identity provider",
		Long: `Give a role to a group or to subjects of an identity provider. Without a binding, an identity has no
permission. The change applies at once, also to present sessions. "rollcall auth test" shows the
subject and the groups of a login.`,
		Example: `  rollcall role bind shop-team --provider corp --group team-shop
  rollcall role bind writer --provider kubernetes --subject 'system:serviceaccount:shop:*'`,
	})
}

func newRoleUnbind(t *cli.Tool) *cobra.Command {
	unbind := func(c *cobra.Command, cl *admin.Client, role string, b api.Binding) error {
		return cl.Do(c.Context(), endpoint.Unbind, api.BindingQuery{Role: role, Binding: b}, nil)
	}
	return bindingCommand(t, unbind, cli.Spec{
		Name:  "unbind",
		Short: "Remove a binding from a role",
		Long: `Remove a binding from a role, given as "role list" shows it. The change applies at once, also to present
sessions. An identity keeps the role if another binding gives it.`,
		Example: `  rollcall role unbind shop-team --provider corp --group team-shop
  rollcall role unbind writer --provider kubernetes --subject 'system:serviceaccount:shop:*'`,
	})
}

// bindingCommand completes a command that applies change to the binding of its flags. Its --group hides
// the common option.
func bindingCommand(t *cli.Tool, change func(*cobra.Command, *admin.Client, string, api.Binding) error, s cli.Spec) *cobra.Command {
	var (
		provider         string
		groups, subjects []string // lists, so that a second value does not silently replace the first
	)
	s.Args, s.RequiredFlags = []cli.Arg{t.RoleArg()}, "--provider NAME"
	s.Check = func(c *cobra.Command, _ []string) error {
		switch {
		case provider == "":
			return cli.WithUsage(c, errors.New("--provider is missing"))
		case (len(groups) == 0) == (len(subjects) == 0):
			return cli.WithUsage(c, errors.New("a binding has either --group or --subject: give one of them"))
		case len(groups)+len(subjects) > 1:
			return cli.WithUsage(c, errors.New("--group or --subject is repeated: run one command for each binding"))
		}
		return nil
	}
	s.Call = func(c *cobra.Command, cl *admin.Client, args []string) error {
		b := api.Binding{Provider: provider, Group: cmp.Or(groups...), Subject: cmp.Or(subjects...)}
		return printChange(t, c, "changed "+args[0], change(c, cl, cli.RoleName(args[0]), b))
	}
	c := t.Command(s)
	c.Flags().StringVar(&provider, "provider", "", "name of the identity provider")
	c.Flags().StringArrayVar(&groups, "group", nil, "`name` of a group at the provider")
	c.Flags().StringArrayVar(&subjects, "subject", nil, "`subject` at the provider, in place of --group; * stands for any text")
	cli.CompleteFlag(c, "group", t.Completion(boundGroups))
	return c
}

// boundGroups lists the groups of providers that have a binding. The server knows no others.
func boundGroups(ctx context.Context, cl *admin.Client, _ []string, _ string) (groups []string, err error) {
	roles, err := cl.CallForm(ctx, endpoint.ListRoles, endpoint.AccountsQuery{})
	for _, r := range roles {
		for _, b := range r.Bindings {
			if b.Group != "" && !slices.Contains(groups, b.Group) {
				groups = append(groups, b.Group)
			}
		}
	}
	return groups, err
}

// writeBindings writes a further table if a role has bindings.
func writeBindings(w io.Writer, roles []api.Role) {
	var rows []api.BindingQuery
	for _, r := range roles {
		for _, b := range r.Bindings {
			rows = append(rows, api.BindingQuery{Role: r.Name, Binding: b})
		}
	}
	if len(rows) == 0 {
		return
	}
	cli.Printf(w, "\n")
	cli.Table[api.BindingQuery]{
		{Header: "ROLE", Cell: func(r api.BindingQuery) any { return r.Role }},
		{Header: "PROVIDER", Cell: func(r api.BindingQuery) any { return r.Provider }},
		{Header: "GROUP", Cell: func(r api.BindingQuery) any { return cmp.Or(r.Group, "-") }},
		{Header: "SUBJECT", Cell: func(r api.BindingQuery) any { return cmp.Or(r.Subject, "-") }},
	}.Write(w, false, rows)
}

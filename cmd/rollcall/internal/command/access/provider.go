package access

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// findProvider returns one of the providers that the node shows to this client.
func findProvider(ctx context.Context, cl *admin.Client, name string) (api.Provider, error) {
	list, err := cl.Call(ctx, endpoint.ListProviders, nil, nil)
	if err != nil {
		return api.Provider{}, err
	}
	all := list.Items
	if n := slices.IndexFunc(all, func(p api.Provider) bool { return p.Name == name }); n >= 0 {
		return all[n], nil
	}
	next := "Start the nodes with --providers-file"
	if len(all) > 0 {
		next = "Choose one of " + strings.Join(cli.NamesOf(all, func(p api.Provider) string { return p.Name }), ", ")
	}
	return api.Provider{}, unknownProviderError{fmt.Errorf("provider is %q: the node lists no such provider. %s", name, next)}
}

type unknownProviderError struct{ error }

// checkProviderArgs refuses a user and a password for a provider that takes none, and requires a user for a directory.
func checkProviderArgs(c *cobra.Command, p api.Provider, users []string) error {
	switch directory := p.Type == api.ProviderLDAP; {
	case directory && len(users) == 0:
		return cli.WithUsage(c, fmt.Errorf("USER is missing: %s is an LDAP directory", p.Name))
	case !directory && (len(users) > 0 || c.Flags().Changed("password-file")):
		return cli.WithUsage(c, fmt.Errorf("the provider %s has the type %s: leave out USER and --password-file", p.Name, p.Type))
	}
	return nil
}

// askForCallback lets a person log in at an OpenID Connect provider, and returns what finishes that login.
func askForCallback(t *cli.Tool, c *cobra.Command, cl *admin.Client, provider string) (api.Login, error) {
	pending, err := cl.Call(c.Context(), endpoint.StartLogin, nil, api.LoginStart{Provider: provider, Terminal: true})
	if err != nil {
		return api.Login{}, err
	}
	cli.Printf(c.ErrOrStderr(), "Open this address in a browser, on any machine:\n\n  %s\n\nAfter the login, the console shows a text.\n", pending.URL)
	callback, err := t.ReadLine(c, "Paste it here: ")
	if err == nil && callback == "" {
		err = errors.New("nothing was pasted: run the command again")
	}
	return api.Login{Provider: provider, Secret: pending.Secret, Callback: callback}, err
}

// writeIdentity writes the rows for the subject, the groups and the ID.
func writeIdentity(w io.Writer, id *api.ProviderIdentity) {
	groups := strings.Join(id.Groups, ", ")
	if id.GroupsOmitted {
		groups = "unknown: the provider left them out, because there are too many"
	} else if groups == "" {
		groups = "none"
	}
	cli.Printf(w, "subject:\t%s\ngroups:\t%s\n", id.Subject, groups)
	if id.ID != "" {
		cli.Printf(w, "id:\t%s\n", id.ID)
	}
}

package access

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

var (
	openOwner   = regexp.MustCompile(`^(repo:|project_path:)[^/]*\*|^\*.*[/:]`) // of GitHub and GitLab
	openName    = regexp.MustCompile(`[\pL\pN]\*|\*[\pL\pN]`)
	bareID      = regexp.MustCompile(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)
	openContext = regexp.MustCompile(`^repo:[^:]*:?\*+$`)
)

// hiddenMatches returns the subjects that a pattern matches although its author may not expect it; empty: none.
func hiddenMatches(pattern string) string {
	switch {
	case pattern != "" && strings.Trim(pattern, "*") == "":
		return "everybody who has an account at the provider: at a public one, bind a narrower pattern"
	case openOwner.MatchString(pattern):
		return "subjects of other owners: give the whole owner before the first *"
	case strings.HasPrefix(pattern, "system:serviceaccount:*"):
		return "the service accounts of all namespaces: give the namespace"
	case openContext.MatchString(pattern):
		return "the jobs of all branches and pull requests: end it with :ref:refs/heads/BRANCH or :environment:NAME"
	case openName.MatchString(pattern):
		return "longer names, as in " + strings.ReplaceAll(pattern, "*", "other") + ": put a separator next to the *"
	}
	return ""
}

// warnOfPattern prints a warning for a binding that is wider than it looks.
func warnOfPattern(c *cobra.Command, b api.Binding) {
	if matches := hiddenMatches(b.Subject); matches != "" {
		cli.Printf(c.ErrOrStderr(), "warning: the subject %q of %s matches %s\n", b.Subject, b.Provider, matches)
	}
}

// warnOfBareID prints a warning for a UUID that a directory takes as a name. Some directories do have such names.
func warnOfBareID(c *cobra.Command, cl *admin.Client, b api.Binding) {
	if !bareID.MatchString(b.Subject) {
		return
	}
	providers, _ := cl.Call(c.Context(), endpoint.ListProviders, nil, nil) // the binding is stored in any case
	if slices.Contains(providers.Items, api.Provider{Name: b.Provider, Type: api.ProviderLDAP}) {
		cli.Printf(c.ErrOrStderr(), "warning: this subject is a name: to bind an ID, write id:%s\n", b.Subject)
	}
}

package appconfig

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// replaceEmptyScope warns of an empty --namespace or --group, as from an unset variable, and uses the default.
func replaceEmptyScope(t *cli.Tool, c *cobra.Command) {
	if t.Namespace == "" {
		t.Namespace = naming.DefaultNamespace
		cli.Printf(c.ErrOrStderr(), "warning: --namespace is empty, so the namespace %s is used\n", t.Namespace)
	}
	if t.Group == "" {
		t.Group, c.Flag("group").Changed = naming.DefaultGroup, false
		cli.Printf(c.ErrOrStderr(), "warning: --group is empty, and is ignored\n")
	}
}

// keyOf returns the key of a configuration in --namespace and --group.
func keyOf(t *cli.Tool, dataID string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: t.Namespace, Group: t.Group, Name: dataID}
}

// namedGroup returns the value of --group, and "" for all groups if the flag is not given.
func namedGroup(t *cli.Tool) string {
	if t.Given("group") {
		return t.Group
	}
	return ""
}

// givenScope returns --namespace and --group as far as the command line has them, for the end of a suggested command.
func givenScope(t *cli.Tool) (flags string) {
	if t.Given("namespace") {
		flags = " -n " + t.Namespace
	}
	if t.Given("group") {
		flags += " --group " + t.Group
	}
	return flags
}

// callFunc is the Call of a [cli.Spec].
type callFunc = func(c *cobra.Command, cl *admin.Client, args []string) error

// checkingNamespace returns a call that first applies [checkNamespaceID] to --namespace, unless the user asks for a
// new namespace.
func checkingNamespace(t *cli.Tool, write callFunc) callFunc {
	return func(c *cobra.Command, cl *admin.Client, args []string) error {
		if t.CreateNamespace {
			return write(c, cl, args)
		}
		if err := checkNamespaceID(c, cl, t.Namespace); err != nil {
			return err
		}
		return write(c, cl, args)
	}
}

// checkNamespaceID refuses an id that would start a new namespace although it is the display name of another
// one, or differs from another id only in letter case. It only warns if the id may be in use already. It knows
// only the namespaces that the caller may list, and passes if the server lists none.
func checkNamespaceID(c *cobra.Command, cl *admin.Client, id string) error {
	if id == "" || id == naming.DefaultNamespace {
		return nil
	}
	list, err := cl.Consistent().All(c.Context(), endpoint.ListNamespaces, api.Page{})
	// The write reports other errors. Without a leader it would only wait a second time.
	if cli.HasCode(err, api.CodeUnavailable) {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	var used bool
	var doubts []string
	for _, n := range list.Items {
		switch {
		case n.ID == id && n.Created:
			return nil
		case n.ID == id:
			used = true
		case strings.EqualFold(n.ID, id):
			doubts = append(doubts, fmt.Sprintf("%s differs from the namespace %s only in letter case: use -n %[2]s", id, n.ID))
		case strings.EqualFold(n.Name, id):
			doubts = append(doubts, fmt.Sprintf("%s is the display name of the namespace %s, not its id: use -n %[2]s", id, n.ID))
		}
	}
	if len(doubts) == 0 {
		return nil
	}
	text := fmt.Sprintf("%s. If you mean a separate namespace, run rollcall namespace add %s", strings.Join(doubts, "; "), id)
	// The list lacks the namespaces in which the caller may only write.
	if !used {
		if _, err := cl.FindConfigs(c.Context(), api.ConfigsQuery{Namespace: id}); err == nil {
			return errors.New("nothing was changed, because " + text)
		}
	}
	cli.Printf(c.ErrOrStderr(), "warning: %s\n", text)
	return nil
}

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"rollcall/api"
	"rollcall/client"
	"rollcall/naming"
)

// CheckNamespaceID refuses an id that would start a new namespace although it is the display name of another
// one, or differs from another id only in letter case. It only warns if the id may be in use already. It knows
// only the namespaces that the caller may list, and passes if the server lists none.
func (t *Tool) CheckNamespaceID(ctx context.Context, cl *client.Admin, id string) error {
	if id == "" || id == naming.DefaultNamespace {
		return nil
	}
	list, _ := cl.Namespaces(ctx) // the write reports a server that fails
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
	text := fmt.Sprintf("%s. If you mean a separate namespace, run rollcall namespace create %s", strings.Join(doubts, "; "), id)
	// The list lacks the namespaces in which the caller may only write.
	if !used {
		if _, err := cl.FindConfigs(ctx, api.ConfigsQuery{Namespace: id}); err == nil {
			return errors.New("nothing was changed, because " + text)
		}
	}
	Printf(t.command.ErrOrStderr(), "warning: %s\n", text)
	return nil
}

// ScopeText names a namespace or [api.AllNamespaces], and a group unless that is empty.
func ScopeText(namespace, group string) string {
	text := "namespace " + cmp.Or(namespace, naming.DefaultNamespace)
	if namespace == api.AllNamespaces {
		text = "any namespace"
	}
	if group != "" {
		text = "group " + group + " of " + text
	}
	return text
}

// GivenScope returns --namespace and --group as far as the command line has them, for the end of a suggested command.
func (t *Tool) GivenScope() (flags string) {
	if t.Given("namespace") {
		flags = " -n " + t.Namespace
	}
	if t.Given("group") {
		flags += " --group " + t.Group
	}
	return flags
}

func (t *Tool) Ask(service string) (*client.Admin, naming.ServiceKey, error) {
	svc, err := t.Service(service)
	if err != nil {
		return nil, svc, err
	}
	cl, err := t.Client()
	return cl, svc, err
}

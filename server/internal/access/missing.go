package access

import (
	"cmp"
	"fmt"

	"rollcall/internal/account"
	"rollcall/internal/ai/layout"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// missingPermission returns errRights with the permission that an attempt lacks. asked is the key in the parameters
// of the request.
func missingPermission(c *Caller, a Attempt, asked naming.ServiceKey) error {
	refusal := *errRights
	refusal.Text += fmt.Sprintf(": ask an administrator for the permission %q%s", a.Permission, scopeText(c, a, asked))
	return &refusal
}

// scopeText names the resource of an attempt as a rule does. The key may come from stored data, so the text has only
// what the caller has sent or may read.
func scopeText(c *Caller, a Attempt, asked naming.ServiceKey) string {
	var kind string
	var read Permission
	switch a.Permission {
	case ReadService, WriteService, Publish:
		kind = account.KindNaming
		read = ReadService
	case ReadConfig, WriteConfig:
		kind = account.KindConfig
		read = ReadConfig
	default:
		return ""
	}
	shown := func(part string) string { return printable.Text(naming.Clip(cmp.Or(part, "*"))) }
	switch k := a.Service; {
	case k.Namespace == "":
	case k.Group == layout.Subjects: // the caller has sent the name
		return fmt.Sprintf(" on %s:*:%s/%s", shown(k.Namespace), account.KindAI, shown(k.Name))
	case k.Name != "" && (k == asked || c.May(read, k)):
		return fmt.Sprintf(" on %s:%s:%s/%s", shown(k.Namespace), shown(k.Group), kind, shown(k.Name))
	case k.Namespace == cmp.Or(asked.Namespace, naming.DefaultNamespace):
		return " in the namespace " + shown(k.Namespace)
	}
	return ""
}

package appconfig

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/config/bundle"
	"rollcall/naming"
)

// emptyScope returns the flag or variable that would select the scope but is empty, as from an unset variable.
func (a *applyCommand) emptyScope(c *cobra.Command) string {
	for _, flag := range []string{"namespace", "group"} {
		if f := c.Flag(flag); f.Changed && f.Value.String() == "" {
			return "--" + flag
		}
	}
	isEmpty := func(variable string) bool {
		value, set := a.Variables[variable]
		return set && strings.TrimSpace(value) == ""
	}
	switch {
	case !a.Given("server") && !a.Given("context") && !a.Given("data-dir") && isEmpty("ROLLCALL_SERVER"):
		return "ROLLCALL_SERVER"
	case a.Given("namespace"):
	case isEmpty("ROLLCALL_NAMESPACE"):
		return "ROLLCALL_NAMESPACE"
	case a.Given("server") || a.Variables["ROLLCALL_SERVER"] != "" || a.Variables["ROLLCALL_NAMESPACE"] != "":
	case a.Given("context") && a.ContextName == "":
		return "--context"
	case !a.Given("context") && isEmpty("ROLLCALL_CONTEXT"):
		return "ROLLCALL_CONTEXT"
	}
	return ""
}

// checkDumpNamespaces is [checkNamespaceID] for each namespace of a dump.
func (a *applyCommand) checkDumpNamespaces() error {
	ids := cli.NamesOf(a.files.Files, func(f bundle.File) string { return f.Namespace })
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if err := checkNamespaceID(a.command, a.server, id); err != nil {
			return fmt.Errorf("%w\nThe dump names that namespace in the column tenant_id, which -n does not change", err)
		}
	}
	return nil
}

// checkGroupDirectory refuses to prune a whole namespace by a directory that seems to be one of its groups.
func (a *applyCommand) checkGroupDirectory() error {
	path, err := filepath.Abs(a.source)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		return err
	}
	group := filepath.Base(path)
	hasGroups := slices.ContainsFunc(a.files.Files, func(f bundle.File) bool { return strings.Contains(f.Path, "/") })
	if a.query.Group != "" || hasGroups || group != naming.DefaultGroup && !hasGroup(a.Tool, a.command, a.server, group) {
		return nil
	}
	return fmt.Errorf("%s is named like a group, so it may have only a part of the namespace. Add --group %s", a.source, group)
}

//go:build unix

package render_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRender_FromAnUnknownNamespace_LeavesTheFile(t *testing.T) {
	f := start(t)
	f.OK("namespace", "add", "prod")
	command := "render " + f.write("template", addresses) + " " + f.write("file", "working") + " --once -n "
	shown := f.Expect(command+"prdo", 1, "file was not written: there is no namespace prdo")
	require.Contains(t, shown, "prod")
	require.Equal(t, "working", f.read("file"))

	f.Expect(command+"prod", 1, "rollcall service set orders -n prod --create")
	f.OK("service", "set", "orders", "-n", "prod", "--create")
	f.Expect(command+"prod", 0, "no instance")
	require.Empty(t, f.read("file"))
}

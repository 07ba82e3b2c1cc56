package client_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// An application that uses the SDK must not get the server, the protocol between nodes or their libraries.
func TestPackage_LinksOnlyNacosFormatsOfTheServer(t *testing.T) {
	t.Parallel()
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{.ImportPath}} {{.GoFiles}}", "rollcall/client").Output()
	require.NoError(t, err)
	require.Contains(t, string(out), "rollcall/internal/wire ")
	for line := range strings.Lines(string(out)) {
		path, files, _ := strings.Cut(line, " ")
		require.NotRegexp(t, `hashicorp|bbolt`, path)
		if strings.HasPrefix(path, "rollcall/") {
			require.Regexp(t, `^rollcall/(api|client|naming|internal/wire|(client/)?internal/.+)$`, path)
			require.NotContains(t, files, ".pb.go", "%s has generated messages, which only the protocols between nodes need", path)
		}
	}
}

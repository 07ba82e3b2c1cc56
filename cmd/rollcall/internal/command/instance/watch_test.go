package instance

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/protocol/namingform"
)

func TestWatch_OneInstanceIsSingular(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	c := new(cobra.Command)
	c.SetOut(&out)
	require.NoError(t, printService(&cli.Tool{Env: new(cli.Env), Output: "table"}, c, namingform.Listing{Hosts: make([]namingform.ListedInstance, 1)}))
	require.Contains(t, out.String(), "  1 instance\n")
}

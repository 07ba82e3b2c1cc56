package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"rollcall/client"
)

func TestWatch_OneInstanceIsSingular(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	c := new(cobra.Command)
	c.SetOut(&out)
	require.NoError(t, (&tool{output: "table"}).printService(c, client.Listing{Hosts: make([]client.ListedInstance, 1)}))
	require.Contains(t, out.String(), "  1 instance\n")
}

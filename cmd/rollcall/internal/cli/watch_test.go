package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

func TestShowList_PrintsAgain_ForAnyCellButAnAge(t *testing.T) {
	type item struct {
		interval string
		since    time.Time
	}
	table := Table[item]{
		{Header: "NAME", Cell: func(item) any { return "a" }},
		{Header: "AGE", Cell: func(i item) any { return Elapsed(i.since) }},
		{Header: "INTERVAL", Cell: func(i item) any { return i.interval }},
	}
	tool := NewTool(&Env{})
	tool.Output = "table"
	var out strings.Builder
	c := &cobra.Command{}
	c.SetOut(&out)
	var last listRun
	show := func(i item) string {
		out.Reset()
		now := captureList(c, func() error { return table.Print(tool, c, nil, []item{i}, func(item) string { return "" }) })
		last = tool.showList(c, last, now)
		return out.String()
	}
	ago := func(d time.Duration) time.Time { return time.Now().Add(-d) }

	require.Equal(t, "NAME  AGE  INTERVAL\na     -    5s\n", show(item{interval: "5s"}))
	require.Equal(t, "\nNAME  AGE  INTERVAL\na     3h   5s\n", show(item{"5s", ago(3 * time.Hour)}))
	require.Empty(t, show(item{"5s", ago(1000 * 24 * time.Hour)}), "a wider age moves the next column")
	require.Contains(t, show(item{"10s", ago(3 * time.Hour)}), "10s")
}

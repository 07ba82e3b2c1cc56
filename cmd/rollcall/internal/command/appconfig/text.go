package appconfig

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

// configText names a configuration with its group and its namespace.
func configText(k naming.ServiceKey) string {
	return k.Name + " in " + cli.ScopeText(k.Namespace, k.Group)
}

func countConfigs(n int) string { return cli.Counted(n, "configuration") }

func changedAt(s api.ConfigState) string {
	return time.UnixMilli(s.ModifiedMs).Format(time.DateTime)
}

func changedBy(s api.ConfigState) string { return strings.TrimSpace(s.User + " " + s.From) }

// numberCell shows a number, or a dash for 0.
func numberCell[N int | int64](n N) string {
	if n == 0 {
		return "-"
	}
	return fmt.Sprint(n)
}

// stateCell shows a mark if it applies, and whether the content is broken.
func stateCell(s api.ConfigState, mark string, applies bool) string {
	var marks []string
	if applies {
		marks = append(marks, mark)
	}
	if s.Broken {
		marks = append(marks, "broken")
	}
	return cmp.Or(strings.Join(marks, ","), "-")
}

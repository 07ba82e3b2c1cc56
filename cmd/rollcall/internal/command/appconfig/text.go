package appconfig

import (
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

func countConfigs(n int) string {
	if n == 1 {
		return "1 configuration"
	}
	return fmt.Sprint(n, " configurations")
}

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

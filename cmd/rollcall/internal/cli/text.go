package cli

import (
	"cmp"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

// LinkAdvice follows a link that logs in to the console.
const LinkAdvice = "The link works once, within ten minutes. On another machine, replace its host."

// EmptyListRisk ends the warnings about a service without an instance in traffic.
const EmptyListRisk = "SDKs that ignore an empty list keep calling the last one"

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

// Age formats a duration in its largest unit: 45s, 12m, 5h, 2d.
func Age(d time.Duration) string {
	d = max(d, 0)
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds", d/time.Second)
	case d < 2*time.Hour:
		return fmt.Sprintf("%dm", d/time.Minute)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return fmt.Sprintf("%dd", d/(24*time.Hour))
}

// Counted returns a number with its noun, which has a plural in s.
func Counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// AgeOrDash is [Age] since a time, or a dash if that is zero.
func AgeOrDash(at time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return Age(time.Since(at))
}

// HostPort returns the address of an instance, with an IPv6 address in brackets. Some clients register it with them.
func HostPort(ip string, port int) string {
	return net.JoinHostPort(strings.Trim(ip, "[]"), strconv.Itoa(port))
}

// ShortDuration formats 5m0s as 5m.
func ShortDuration(d time.Duration) string {
	if text := d.String(); strings.HasSuffix(text, "m0s") {
		return strings.TrimSuffix(text, "0s")
	}
	return d.String()
}

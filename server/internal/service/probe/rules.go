package probe

import (
	"net/url"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
)

// The ranges of the settings of a health check. The Nacos API and our own API share them, and word their errors differently.
const (
	MinInterval = 500 * time.Millisecond
	MaxInterval = 10 * time.Minute
	MinTimeout  = 100 * time.Millisecond
	MaxTimeout  = 30 * time.Second
	MinStatus   = 100
	MaxStatus   = 599
	// MaxTries is the largest number of equal results that a change of health can need.
	MaxTries = 100
)

// ValidPath reports whether a probe can send a path.
func ValidPath(path string) bool {
	_, err := url.Parse("http://host/" + strings.TrimPrefix(path, "/"))
	return err == nil && !strings.ContainsAny(path, "\r\n")
}

// ValidServerName reports whether a probe can send a server name, which may be empty.
func ValidServerName(name string) bool { return name == "" || authorityOf(name) != "" }

// InvalidHeader returns the position, from 1, of the first entry of "name:value|name:value" that a probe
// cannot send; 0 if there is none. An entry that is one word passes, as in Nacos.
func InvalidHeader(headers string) int {
	for n, entry := range strings.Split(headers, "|") {
		name, value, _ := strings.Cut(entry, ":")
		valid := strings.TrimSpace(entry) == "" || httpguts.ValidHeaderFieldName(strings.TrimSpace(name)) && httpguts.ValidHeaderFieldValue(value)
		if !valid || strings.ContainsAny(entry, "\r\n") {
			return n + 1
		}
	}
	return 0
}

package main

import (
	"fmt"
	"net"
	"regexp"
	"strings"
	"unicode"

	"rollcall/server"
	"rollcall/server/access"
)

// shellVariable matches a path up to the end of the first name in it that has a variable of a shell.
var shellVariable = regexp.MustCompile(`^(.*?)(?:\$[{(]?[A-Za-z_]|%[A-Za-z_]\w+%)[^/\\]*`)

// checkVariable refuses a path that begins with a variable, unless it exists: a node may have its data there.
// A variable further on gets a warning.
func checkVariable(key, path string) (warnings []string, err error) {
	m := shellVariable.FindStringSubmatch(path)
	switch {
	case m == nil:
		return nil, nil
	case m[1] == "" && !pathExists(m[0]):
		return nil, fmt.Errorf("%s is %q: variables are not replaced; write the whole path, or ~/ for the home folder", key, path)
	}
	return []string{fmt.Sprintf("%s is %q, which is used as written: variables are not replaced", key, path)}, nil
}

// doubtfulSettings returns warnings about values with which a node runs, but which are hardly meant.
func doubtfulSettings(cfg server.Config) (warnings []string) {
	if net.ParseIP(cfg.Advertise).IsUnspecified() {
		warnings = append(warnings, fmt.Sprintf("advertise is %q, at which no other machine reaches this node: name its address, or leave it empty", cfg.Advertise))
	}
	for _, name := range [][2]string{{"node", cfg.Node}, {"cluster", cfg.Cluster}} {
		if strings.ContainsFunc(name[1], unicode.IsControl) {
			warnings = append(warnings, fmt.Sprintf("%s is %q, with a control character that is part of the name: remove it before the first start", name[0], name[1]))
		}
	}
	if cfg.DNS == "" && cfg.DNSNamespaces != "" {
		warnings = append(warnings, fmt.Sprintf("dns-namespaces is %q, but dns is empty, so DNS is off: name its port, such as --dns :8600", cfg.DNSNamespaces))
	}
	proxies, _ := access.ParsePrefixes(cfg.TrustedProxies) // Validate reports the error
	for _, network := range proxies {
		if network.Bits() == 0 {
			warnings = append(warnings, fmt.Sprintf("trusted-proxies has %s, so every client can claim any address: name only the addresses of the proxies", network))
		}
	}
	return warnings
}

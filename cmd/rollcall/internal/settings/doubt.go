package settings

import (
	"fmt"
	"net"
	"os"
	"strings"
	"unicode"

	"rollcall/internal/text/address"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/server"
)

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
	proxies, _ := address.ParsePrefixes(cfg.TrustedProxies) // Validate reports the error
	for _, network := range proxies {
		if network.Bits() == 0 {
			warnings = append(warnings, fmt.Sprintf("trusted-proxies has %s, so every client can claim any address: name only the addresses of the proxies", network))
		}
	}
	return append(warnings, missingSeeds(cfg)...)
}

// missingSeeds returns a warning for each seed that does not exist, unless the node has run before and may not need it.
func missingSeeds(cfg server.Config) (warnings []string) {
	if stored, _ := os.ReadDir(cfg.DataDir); len(stored) > 0 { // Preflight reports the error
		return nil
	}
	for item := range strings.SplitSeq(cfg.AppConfigSeed, ",") {
		if _, path := input.SplitNamedPath(item); path != "" && !input.PathExists(path) {
			const text = "appconfig-seed has %q, which does not exist, so the first start of a cluster fails: correct the path"
			warnings = append(warnings, fmt.Sprintf(text, path))
		}
	}
	return warnings
}

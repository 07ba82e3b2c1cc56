package initialize

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"rollcall/cmd/rollcall/internal/cli"
)

// plan describes the new cluster to the templates. Its values are safe in a shell without quotes.
type plan struct {
	Name  string
	TLS   string // the setting
	Hosts []string
}

var (
	clusterName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,62}$`)
	dnsName     = regexp.MustCompile(`^\w[\w-]{0,62}(\.\w[\w-]{0,62})*$`)
	endsInDigit = regexp.MustCompile(`(^|\.)\d+$`) // no DNS name ends in a label of digits
)

func newPlan(name, tls string, hosts []string) (plan, error) {
	p := plan{Name: name, TLS: tls}
	if tls != "require" && tls != "optional" {
		return p, fmt.Errorf("tls is %q: it must be require, or optional for clients that use plain text", tls)
	}
	if !clusterName.MatchString(name) {
		return p, fmt.Errorf("cluster is %q: it must begin with a letter, and have at most 63 lower-case letters, "+
			"digits and hyphens, such as staging", name)
	}
	for _, typed := range hosts {
		host, err := parseHost(typed)
		if err != nil {
			if at := strings.LastIndex(typed, "@"); at >= 0 { // a URL may have a password
				typed = "…" + typed[at:]
			}
			return p, fmt.Errorf("HOST is %q: %w", typed, err)
		}
		if slices.Contains(p.Hosts, host) {
			return p, fmt.Errorf("HOST %s is listed twice: each node needs a machine of its own", host)
		}
		p.Hosts = append(p.Hosts, host)
	}
	return p, checkCount(len(p.Hosts))
}

// parseHost returns a DNS name or an IP address in its usual spelling.
func parseHost(text string) (string, error) {
	const notLocal = "it must be an address at which the other machines reach this one; " +
		"to try a cluster on one machine, run `rollcall demo`"
	if ip, err := netip.ParseAddr(text); err == nil {
		if ip = ip.Unmap(); !ip.IsGlobalUnicast() || ip.Zone() != "" {
			return "", errors.New(notLocal)
		}
		return ip.String(), nil
	}
	host := strings.ToLower(text)
	switch {
	case host == "localhost":
		return "", errors.New(notLocal)
	case strings.Contains(host, "@"):
		return "", errors.New("it must not contain a user; set the user for ssh in ~/.ssh/config")
	case strings.ContainsAny(host, ", "):
		return "", errors.New("it must be one machine; give each as an argument of its own, as in `rollcall init n1 n2 n3`")
	case strings.ContainsAny(host, ":/["):
		return "", errors.New("it must be a DNS name or an IP address without scheme, port or brackets, such as n1 or fd00::1")
	case !dnsName.MatchString(host) || endsInDigit.MatchString(host) || len(host) > 253:
		return "", errors.New("it must be a DNS name or an IP address, such as n1.example.com or 10.0.0.1")
	}
	return host, nil
}

func checkCount(n int) error {
	var reason string
	switch n {
	case 3, 5:
		return nil
	case 1:
		reason = "a single node needs no init, so start it with `sudo systemctl enable --now rollcall`"
	case 2:
		reason = "two nodes lose their quorum when either fails, so add a third"
	case 4:
		reason = "four nodes tolerate one failure, as three do, so add or leave out one"
	default:
		reason = "at most five nodes vote, so begin with five and add the others afterwards"
	}
	return fmt.Errorf("a new cluster needs 3 or 5 hosts, not %d: %s", n, reason)
}

// HTTP returns the addresses for clients.
func (p plan) HTTP() []string { return p.addresses("8848") }

// Gossip returns the addresses for the setting join.
func (p plan) Gossip() []string { return p.addresses("7847") }

func (p plan) addresses(port string) []string {
	return cli.NamesOf(p.Hosts, func(host string) string { return net.JoinHostPort(host, port) })
}

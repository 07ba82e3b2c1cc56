package overview

import (
	"fmt"

	"rollcall/naming"
)

// UnusedNamespaceFix is the fix for an [UnusedNamespace].
const UnusedNamespaceFix = "correct or remove the id in --dns-namespaces, or register a service there; `rollcall namespace list` shows the ids"

// DNSTroubles are the reasons why DNS names fail that are probably meant to work.
type DNSTroubles struct {
	Clashes []DNSClash
	Unused  []UnusedNamespace
}

// DNSClash is a pair of services with instances that share a DNS name.
type DNSClash struct{ Service, Other naming.ServiceKey }

// UnusedNamespace is a namespace that DNS serves and that has had no service since the start.
type UnusedNamespace struct {
	Namespace string
	Similar   string // a namespace that differs only in letter case; empty: none
}

func (u UnusedNamespace) String() string {
	text := fmt.Sprintf("--dns-namespaces has %s, which has had no service", u.Namespace)
	if u.Similar == "" {
		return text + " since the start"
	}
	return fmt.Sprintf("%s; %s differs only in letter case", text, u.Similar)
}

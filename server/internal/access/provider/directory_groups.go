package provider

import (
	"fmt"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// noAttributes asks a search for DNs only (RFC 4511, 4.5.1.8).
const noAttributes = "1.1"

// sidPlaceholder makes group-filter apply to each value of tokenGroups. There, Active Directory lists the security
// groups of a user, including the nested ones and the primary one.
const sidPlaceholder = "{sid}"

// groups returns the first value of the DN of each group.
func (d *directory) groups(conn *ldap.Conn, entry *ldap.Entry, name string, t *trace) (groups []string, err error) {
	var dns []string
	if d.GroupBase == "" {
		dns, err = memberOf(conn, entry)
		t.step("groups in the attribute memberOf: %d", len(dns))
	} else {
		filter := fillFilter(d.GroupFilter, name, entry.DN)
		dns, err = d.searchGroups(conn, entry, filter)
		t.step("groups in %s for %s: %d", d.GroupBase, filter, len(dns))
	}
	for _, text := range dns {
		if dn, err := ldap.ParseDN(text); err == nil && len(dn.RDNs) > 0 {
			groups = append(groups, dn.RDNs[0].Attributes[0].Value)
		}
	}
	return groups, err
}

// memberOf follows the ranges in which Active Directory returns many values. The last one ends with *.
func memberOf(conn *ldap.Conn, entry *ldap.Entry) (dns []string, err error) {
	for {
		n := slices.IndexFunc(entry.Attributes, func(a *ldap.EntryAttribute) bool {
			return strings.HasPrefix(strings.ToLower(a.Name), fmt.Sprintf("memberof;range=%d-", len(dns)))
		})
		if n < 0 {
			return append(dns, entry.GetEqualFoldAttributeValues("memberOf")...), nil
		}
		dns = append(dns, entry.Attributes[n].Values...)
		if strings.HasSuffix(entry.Attributes[n].Name, "*") {
			return dns, nil
		}
		entry, err = readAttribute(conn, entry.DN, fmt.Sprintf("memberOf;range=%d-*", len(dns)))
		if err != nil {
			return nil, err
		}
	}
}

func (d *directory) searchGroups(conn *ldap.Conn, entry *ldap.Entry, filter string) ([]string, error) {
	if strings.Contains(d.GroupFilter, sidPlaceholder) {
		computed, err := readAttribute(conn, entry.DN, "tokenGroups")
		if err != nil {
			return nil, err
		}
		var each []string
		for _, sid := range computed.GetEqualFoldAttributeValues("tokenGroups") {
			each = append(each, strings.ReplaceAll(filter, sidPlaceholder, ldap.EscapeFilter(sid)))
		}
		if len(each) == 0 { // every user has a primary group
			const text = "%w: bind-dn cannot read tokenGroups of %s: add it to the Windows Authorization Access Group"
			return nil, fmt.Errorf(text, ErrUnavailable, entry.DN)
		}
		filter = "(|" + strings.Join(each, "") + ")"
	}
	found, err := conn.SearchWithPaging(&ldap.SearchRequest{
		BaseDN: d.GroupBase, Scope: ldap.ScopeWholeSubtree, Filter: filter, Attributes: []string{noAttributes},
	}, 500)
	if err != nil {
		return nil, unavailable("search group-base", err)
	}
	return dnsOf(found), nil
}

func readAttribute(conn *ldap.Conn, dn, name string) (*ldap.Entry, error) {
	found, err := conn.Search(&ldap.SearchRequest{
		BaseDN: dn, Scope: ldap.ScopeBaseObject, Filter: "(objectClass=*)", Attributes: []string{name},
	})
	switch {
	case err != nil:
		return nil, unavailable("read "+name, err)
	case len(found.Entries) == 0:
		return nil, fmt.Errorf("%w: bind-dn cannot read %s of %s", ErrUnavailable, name, dn)
	}
	return found.Entries[0], nil
}

func dnsOf(found *ldap.SearchResult) (dns []string) {
	for _, entry := range found.Entries {
		dns = append(dns, entry.DN)
	}
	return dns
}

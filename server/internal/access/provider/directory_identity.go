package provider

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/go-ldap/ldap/v3"

	"rollcall/api"
)

// FoldName returns a name without the differences of letter case that both OpenLDAP and Samba ignore. Their tables
// are older than Go's, and keep letters such as ẞ apart from ß.
func FoldName(name string) string {
	return strings.Map(func(r rune) rune {
		lower := unicode.ToLower(r)
		in := func(first, last rune) bool { return first <= r && r <= last }
		latin := in('A', 'Ž') || r == 'Ə' || r == 'Ơ' || r == 'Ư' || in('Ǎ', 'Ǜ') || in('Ḁ', 'Ỹ')
		cyrillic := in('Ё', 'Ќ') || in('Ў', 'Я') || in('Ґ', 'Ҿ') || in('Ӑ', 'Ӫ')
		greek, armenian := in('Ά', 'Ϋ'), in('Ա', 'Ֆ')
		if (latin || greek || cyrillic || armenian || in('Ａ', 'Ｚ')) && unicode.ToUpper(lower) == r {
			return lower
		}
		return r
	}, name)
}

// identity has the name as the directory spells it.
func (d *directory) identity(conn *ldap.Conn, entry *ldap.Entry, t *trace) (id api.ProviderIdentity, _ error) {
	names := entry.GetEqualFoldAttributeValues(d.NameAttribute)
	if len(names) == 0 {
		return id, fmt.Errorf("the entry has no attribute %s: set name-attribute", d.NameAttribute)
	}
	name := slices.Min(names)
	shared, err := d.sharesName(conn, entry, name)
	if err != nil {
		return id, unavailable("search user-base", err)
	}
	member := name
	if shared {
		t.step("%s=%s does not find this entry alone, so no binding by name applies", d.NameAttribute, name)
		member = rand.Text() // a group that lists the name may mean the other entry
	}
	groups, err := d.groups(conn, entry, member, t)
	if err != nil {
		return id, err
	}
	id, err = newIdentity(d.Name, name, name, groups)
	id.ID, id.SubjectShared = entryID(entry), shared
	return id, err
}

// sharesName reports whether another entry may have a name, also in lowercase or outside user-filter.
func (d *directory) sharesName(conn *ldap.Conn, entry *ldap.Entry, name string) (bool, error) {
	var dns []string
	for _, spelling := range slices.Compact([]string{name, FoldName(name)}) {
		found, err := conn.Search(&ldap.SearchRequest{
			BaseDN: d.UserBase, Scope: ldap.ScopeWholeSubtree, SizeLimit: 2, Attributes: []string{noAttributes},
			Filter: "(" + d.NameAttribute + "=" + ldap.EscapeFilter(spelling) + ")",
		})
		if refusesSettings(err) { // such as the size limit
			return true, nil
		}
		if err != nil {
			return false, err
		}
		dns = append(dns, dnsOf(found)...)
	}
	return !slices.Equal(slices.Compact(dns), []string{entry.DN}), nil
}

// entryID returns the UUID that an entry keeps when it is renamed or moved; empty if the directory shows none.
func entryID(entry *ldap.Entry) string {
	id, guid := entry.GetEqualFoldAttributeValue("entryUUID"), []byte(entry.GetEqualFoldAttributeValue("objectGUID"))
	if id != "" || len(guid) != 16 {
		return strings.ToLower(id)
	}
	for _, littleEndian := range [][]byte{guid[:4], guid[4:6], guid[6:8]} {
		slices.Reverse(littleEndian)
	}
	return fmt.Sprintf("%x-%x-%x-%x-%x", guid[:4], guid[4:6], guid[6:8], guid[8:10], guid[10:])
}

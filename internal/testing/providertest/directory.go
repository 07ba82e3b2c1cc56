package providertest

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
	"github.com/stretchr/testify/require"
)

const serviceAccount = "cn=rollcall,dc=example"

// maxValues is the number of groups above which memberOf comes in ranges, as from Active Directory.
const maxValues = 1500

// Directory answers simple binds, and searches by equality in any letter case. It has no TLS.
type Directory struct {
	URL         string
	UserBinds   atomic.Int64
	FailedBinds atomic.Int64 // of users and of the service account
	Connections atomic.Int64
	Hangs       atomic.Bool // it reads requests, and answers none
	t           testing.TB

	mu      sync.Mutex
	changes int
	users   map[string]*user // by DN
}

type user struct {
	password   string
	refusal    string   // diagnostic message with which each bind fails
	groups     []string // DNs
	attributes map[string][]string
}

// NewDirectory starts a directory without users.
func NewDirectory(t testing.TB) *Directory {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, l.Close()) })
	d := &Directory{URL: "ldap://" + l.Addr().String(), t: t, users: make(map[string]*user)}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			d.Connections.Add(1)
			go d.serve(conn)
		}
	}()
	return d
}

// SetUser creates or replaces a user.
func (d *Directory) SetUser(name, password string, groups ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.changes++
	u := &user{password: password}
	u.attributes = map[string][]string{"uid": {name}, "modifyTimestamp": {fmt.Sprint(d.changes)}}
	for _, group := range groups {
		u.groups = append(u.groups, "cn="+ldap.EscapeDN(group)+",dc=example")
	}
	d.users[userDN(name)] = u
}

func userDN(name string) string { return "uid=" + ldap.EscapeDN(name) + ",dc=example" }

// SetAttribute replaces an attribute of a user, and keeps the modifyTimestamp.
func (d *Directory) SetAttribute(name, attribute string, values ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.users[userDN(name)].attributes[attribute] = values
}

// Refuse makes each bind of a user fail with a diagnostic message. An empty one ends that.
func (d *Directory) Refuse(name, message string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.users[userDN(name)].refusal = message
}

// Settings returns those of a provider that tries some other servers first. Further keys can be appended, indented by
// two spaces.
func (d *Directory) Settings(name string, before ...string) string {
	return fmt.Sprintf("%s:\n  type: ldap\n  servers: [%s]\n  plain-text: true\n  bind-dn: %s\n  bind-password-file: %q\n  user-base: dc=example\n",
		name, strings.Join(append(before, d.URL), ", "), serviceAccount, File(d.t, secret))
}

func (d *Directory) serve(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	for message, err := ber.ReadPacket(conn); err == nil; message, err = ber.ReadPacket(conn) {
		for _, response := range d.answer(message.Children[1]) {
			_, _ = conn.Write(sequence(ber.TagSequence, message.Children[0], response).Bytes()) // the next read fails too
		}
	}
}

func (d *Directory) answer(request *ber.Packet) (out []*ber.Packet) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.Hangs.Load():
	case request.Tag == ldap.ApplicationBindRequest:
		dn, password := request.Children[1].Data.String(), request.Children[2].Data.String()
		u := &user{password: secret}
		if dn != serviceAccount {
			u = cmp.Or(d.users[dn], new(user))
			d.UserBinds.Add(1)
		}
		if password == u.password && u.refusal == "" || password == "" { // the latter is an anonymous bind
			return append(out, result(ldap.ApplicationBindResponse, ldap.LDAPResultSuccess, ""))
		}
		d.FailedBinds.Add(1)
		return append(out, result(ldap.ApplicationBindResponse, ldap.LDAPResultInvalidCredentials, u.refusal))
	case request.Tag == ldap.ApplicationSearchRequest:
		base, filter, attributes := request.Children[0].Data.String(), request.Children[6], request.Children[7]
		first := 0
		_, _ = fmt.Sscanf(attributes.Children[0].Data.String(), "memberOf;range=%d-*", &first)
		for dn, u := range d.users {
			if strings.HasSuffix(dn, base) && u.matches(filter) {
				out = append(out, u.entry(dn, first))
			}
		}
		return append(out, result(ldap.ApplicationSearchResultDone, ldap.LDAPResultSuccess, ""))
	}
	return nil
}

func (u *user) matches(filter *ber.Packet) bool {
	switch filter.Tag {
	case ldap.FilterOr:
		return slices.ContainsFunc(filter.Children, u.matches)
	case ldap.FilterEqualityMatch:
		return slices.ContainsFunc(u.attributes[filter.Children[0].Data.String()], func(value string) bool {
			return strings.EqualFold(value, filter.Children[1].Data.String())
		})
	default: // a wildcard finds all
		return true
	}
}

// entry has the groups from the index first on.
func (u *user) entry(dn string, first int) *ber.Packet {
	memberOf, groups := "memberOf", u.groups[first:]
	if len(groups) > maxValues {
		memberOf, groups = fmt.Sprintf("memberOf;range=%d-%d", first, first+maxValues-1), groups[:maxValues]
	} else if first > 0 {
		memberOf = fmt.Sprintf("memberOf;range=%d-*", first)
	}
	all := sequence(ber.TagSequence, attribute(memberOf, groups))
	for name, values := range u.attributes {
		all.AppendChild(attribute(name, values))
	}
	return operation(ldap.ApplicationSearchResultEntry, text(dn), all)
}

func attribute(name string, values []string) *ber.Packet {
	set := sequence(ber.TagSet)
	for _, value := range values {
		set.AppendChild(text(value))
	}
	return sequence(ber.TagSequence, text(name), set)
}

func result(tag ber.Tag, code int, message string) *ber.Packet {
	number := ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, code, "")
	return operation(tag, number, text(""), text(message))
}

func text(s string) *ber.Packet {
	return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, s, "")
}

func sequence(tag ber.Tag, children ...*ber.Packet) *ber.Packet {
	p := ber.Encode(ber.ClassUniversal, ber.TypeConstructed, tag, nil, "")
	for _, c := range children {
		p.AppendChild(c)
	}
	return p
}

func operation(tag ber.Tag, children ...*ber.Packet) *ber.Packet {
	p := sequence(tag, children...)
	p.ClassType = ber.ClassApplication
	return p
}

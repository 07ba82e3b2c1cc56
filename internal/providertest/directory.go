package providertest

import (
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
	"github.com/stretchr/testify/require"
)

const serviceAccount = "cn=rollcall,dc=example"

// Directory answers simple binds, and searches for one uid in any letter case. It has no TLS.
type Directory struct {
	URL       string
	UserBinds atomic.Int64
	Hangs     atomic.Bool // it reads requests, and answers none
	t         testing.TB

	mu      sync.Mutex
	changes int
	users   map[string]user // by DN
}

type user struct {
	name, password string
	groups         []string
	modified       int
}

// NewDirectory starts a directory without users.
func NewDirectory(t testing.TB) *Directory {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, l.Close()) })
	d := &Directory{URL: "ldap://" + l.Addr().String(), t: t, users: make(map[string]user)}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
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
	d.users["uid="+ldap.EscapeDN(name)+",dc=example"] = user{name, password, groups, d.changes}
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
		right, code := secret, ldap.LDAPResultInvalidCredentials
		if dn != serviceAccount {
			right = d.users[dn].password
			d.UserBinds.Add(1)
		}
		if password == right || password == "" { // the latter is an anonymous bind
			code = ldap.LDAPResultSuccess
		}
		return append(out, result(ldap.ApplicationBindResponse, code))
	case request.Tag == ldap.ApplicationSearchRequest:
		filter := request.Children[6]
		for dn, u := range d.users {
			if filter.Tag != ldap.FilterEqualityMatch || strings.EqualFold(filter.Children[1].Data.String(), u.name) { // a wildcard finds all
				out = append(out, u.entry(dn))
			}
		}
		return append(out, result(ldap.ApplicationSearchResultDone, ldap.LDAPResultSuccess))
	}
	return nil
}

func (u user) entry(dn string) *ber.Packet {
	var groups []*ber.Packet
	for _, name := range u.groups {
		groups = append(groups, text("cn="+ldap.EscapeDN(name)+",dc=example"))
	}
	attribute := func(name string, values ...*ber.Packet) *ber.Packet {
		return sequence(ber.TagSequence, text(name), sequence(ber.TagSet, values...))
	}
	return operation(ldap.ApplicationSearchResultEntry, text(dn), sequence(ber.TagSequence,
		attribute("uid", text(u.name)), attribute("memberOf", groups...), attribute("modifyTimestamp", text(fmt.Sprint(u.modified)))))
}

func result(tag ber.Tag, code int) *ber.Packet {
	return operation(tag, ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, code, ""), text(""), text(""))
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

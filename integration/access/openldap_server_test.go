//go:build unix

package access

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// slapdSettings requires TLS, and accepts a name with an empty password as an anonymous bind, as Active Directory does.
const slapdSettings = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
moduleload ppolicy
TLSCertificateFile %s
TLSCertificateKeyFile %s
security tls=1
allow bind_anon_dn

database mdb
directory %s
dbnosync
suffix o=corp
rootdn cn=root,o=corp
rootpw root
access to attrs=userPassword by * auth
access to * by dn=cn=rollcall,o=corp read
overlay memberof
overlay ppolicy
ppolicy_default cn=policy,o=corp
`

// slapdEntries has a policy that locks an account after three failures.
const slapdEntries = `dn: o=corp
objectClass: organization

dn: ou=people,o=corp
objectClass: organizationalUnit

dn: ou=groups,o=corp
objectClass: organizationalUnit

dn: cn=policy,o=corp
objectClass: device
objectClass: pwdPolicy
pwdAttribute: userPassword
pwdLockout: TRUE
pwdMaxFailure: 3

dn: cn=rollcall,o=corp
objectClass: person
sn: service
userPassword: of the service
`

// openLDAP is a slapd on loopback. Its users have the password "right". All but ben are in the group Team-Shop, which
// their attribute memberOf shows. Only a search finds that Anna is also in auditors.
type openLDAP struct {
	urls    map[string]string // by the kind of TLS
	ca      string
	process *os.Process
	log     LogBuffer

	passwordFile string // of the service account
}

func startOpenLDAP(t *testing.T) *openLDAP {
	t.Helper()
	path := os.Getenv("ROLLCALL_TEST_SLAPD")
	if path == "" {
		t.Skip("SKIP: ROLLCALL_TEST_SLAPD=/usr/sbin/slapd runs this test")
	}
	port, err := FreePort()
	require.NoError(t, err)
	files := NewCertificate(t)
	d := &openLDAP{ca: files.CA, passwordFile: TextFile(t, "of the service"), urls: map[string]string{
		"ldaps": fmt.Sprint("ldaps://127.0.0.1:", port), "StartTLS": fmt.Sprint("ldap://127.0.0.1:", port+1000),
	}}
	settings := TextFile(t, fmt.Sprintf(slapdSettings, files.Cert, files.Key, t.TempDir()))
	cmd := exec.CommandContext(t.Context(), path, "-d", "stats", "-f", settings, "-h", d.urls["ldaps"]+" "+d.urls["StartTLS"])
	cmd.Stderr = &d.log
	cmd.SysProcAttr = ChildAttr()
	require.NoError(t, cmd.Start())
	d.process = cmd.Process
	t.Cleanup(func() {
		_ = cmd.Wait() // reports the signal
		if t.Failed() {
			t.Logf("output of slapd:\n%s", external.Tail(d.log.String()))
		}
	})
	Eventually(t, Secs(30), func() error { return d.apply(t, "") })

	var entries, members strings.Builder
	for _, name := range []string{"Anna", "ben", "a*", "x)(uid=*", "张伟"} {
		dn := "uid=" + strings.ReplaceAll(name, "=", `\3D`) + ",ou=people,o=corp"
		fmt.Fprintf(&entries, "\ndn: %s\nobjectClass: inetOrgPerson\ncn: user\nsn: user\nuserPassword: right\n", dn)
		if name != "ben" {
			fmt.Fprintf(&members, "member: %s\n", dn)
		}
	}
	require.NoError(t, d.apply(t, slapdEntries+entries.String()+`
dn: cn=auditors,ou=groups,o=corp
objectClass: groupOfUniqueNames
uniqueMember: uid=Anna,ou=people,o=corp

dn: cn=Team-Shop,ou=groups,o=corp
objectClass: groupOfNames
`+members.String()))
	return d
}

// apply makes the changes of an LDIF text as the administrator.
func (d *openLDAP) apply(t *testing.T, ldif string) error {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "ldapmodify", "-a", "-x", "-H", d.urls["ldaps"], "-D", "cn=root,o=corp", "-w", "root")
	cmd.Env, cmd.Stdin = []string{"LDAPTLS_CACERT=" + d.ca}, strings.NewReader(ldif)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// replace sets an attribute of an entry.
func (d *openLDAP) replace(t *testing.T, dn, attribute, value string) {
	t.Helper()
	require.NoError(t, d.apply(t, fmt.Sprintf("dn: %s\nchangetype: modify\nreplace: %s\n%[2]s: %s\n", dn, attribute, value)))
}

// startNode starts a node with the provider dir, whose group team-shop has the role writer. Each setting is a line of YAML.
func (d *openLDAP) startNode(t *testing.T, tls string, settings ...string) *Node {
	t.Helper()
	settings = append(settings, "type: ldap", "servers: "+d.urls[tls], "ca-file: "+d.ca, "user-base: ou=people,o=corp",
		"bind-dn: cn=rollcall,o=corp", "bind-password-file: "+d.passwordFile)
	n := StartNode(t, WithArgs("--providers-file", TextFile(t, "dir:\n  "+strings.Join(settings, "\n  "))))
	r := n.Query(t, "PUT", "/rollcall/v1/binding", Params{"role": "writer", "provider": "dir", "group": "team-shop"})
	require.Equal(t, 204, r.Status, r.Body)
	return n
}

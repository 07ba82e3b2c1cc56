package provider

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/providertest"
)

func TestReadFile_NamesEachFault(t *testing.T) {
	const workloads = "ci:\n  type: jwt\n  audience: a\n  issuer: https://127.0.0.1\n"
	secret := providertest.File(t, "s\n")
	directory := "dir:\n  type: ldap\n  servers: ldaps://127.0.0.1\n  bind-dn: cn=a\n  user-base: dc=a\n  bind-password-file: " + secret + "\n"
	people := "corp:\n  type: oidc\n  issuer: https://127.0.0.1\n  client-id: a\n  client-secret-file: " + secret + "\n"
	for text, want := range map[string]string{
		"":                               "must have the name of each provider as a key",
		"- type: jwt":                    "line 1: expected `key: value`",
		workloads + workloads:            "already defined at line 1",
		workloads + "---\n" + directory:  "second YAML document",
		"type: jwt":                      "line 1: expected `key: value`",
		"Corp/a: {type: jwt}":            "lowercase letters",
		"ci: {type: saml}":               `type is "saml": it must be oidc, jwt or ldap`,
		"ci: {type: jwt, issuer: a}":     "audience is missing",
		workloads + "  client-id: a":     "client-id has no effect in a provider of type jwt",
		workloads + "  name-claim: [a]":  "line 5: expected a single value",
		workloads + "  keys-file: /none": "keys-file: ",
		directory + "  timeout: 3":       "line 7: expected a duration with a unit",
		"ci: {tpye: jwt}":                `line 1: unknown key "tpye"`,
		"ci:\n\ttype: jwt":               "line 2: found character that cannot start any token",

		workloads + "  keys-file: " + secret:                           "is not a JSON Web Key Set",
		workloads + "  ca-file: " + secret:                             "ca-file: ",
		strings.Replace(workloads, "https", "http", 1):                 "use https, or set plain-text: true",
		people + "  console-url: https://127.0.0.1":                    "end with /console/",
		directory + "  user-filter: (uid=%s)":                          "an LDAP filter with {name}",
		directory + "  group-filter: (member={dn})":                    "no effect without group-base",
		strings.Replace(directory, "ldaps://", "", 1):                  "it must be ldaps://HOST or ldap://HOST",
		strings.Replace(directory, secret, providertest.File(t), 1):    "bind-password-file: ",
		strings.Replace(directory, "user-base: dc=", "user-base: ", 1): "it must be a distinguished name",
	} {
		_, err := ReadFile(providertest.File(t, text))
		require.ErrorContains(t, err, want, text)
	}

	configs, err := ReadFile(providertest.File(t, "\ufeff---\r\n", strings.ReplaceAll(directory+workloads, "\n", "\r\n"), "---\n"))
	require.NoError(t, err)
	require.Equal(t, []string{"ci", "dir", "(uid={name})"}, []string{configs[0].Name, configs[1].Name, configs[1].UserFilter})
	moved, other := configs[1], configs[1]
	moved.BindPasswordFile, other.UserBase = "elsewhere", "dc=b"
	require.Equal(t, configs[1].fingerprint(), moved.fingerprint())
	require.NotEqual(t, configs[1].fingerprint(), other.fingerprint())
}

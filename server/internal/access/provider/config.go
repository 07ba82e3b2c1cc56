package provider

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"rollcall/api"
	"rollcall/internal/text/textfile"
	"rollcall/internal/text/yamlfile"
)

// Config has the settings of one provider. The tag types lists the types that have a key, with ! where it is required.
// Paths may differ between nodes, so they have no JSON, from which the fingerprint is made.
type Config struct {
	Name      string        `yaml:"-"`
	Type      string        `yaml:"type" types:"oidc! jwt! ldap!"`
	CAFile    string        `yaml:"ca-file" types:"oidc jwt ldap" json:"-"`
	PlainText yamlfile.Bool `yaml:"plain-text" types:"oidc jwt ldap" json:",omitzero"`

	Issuer      string `yaml:"issuer" types:"oidc! jwt!" json:",omitzero"`
	NameClaim   string `yaml:"name-claim" types:"oidc jwt" json:",omitzero"`
	GroupsClaim string `yaml:"groups-claim" types:"oidc jwt" json:",omitzero"`

	ClientID         string        `yaml:"client-id" types:"oidc!" json:",omitzero"`
	ClientSecretFile string        `yaml:"client-secret-file" types:"oidc!" json:"-"`
	ConsoleURL       string        `yaml:"console-url" types:"oidc!" json:",omitzero"`
	Scopes           yamlfile.List `yaml:"scopes" types:"oidc" json:",omitzero"`

	Audience  string `yaml:"audience" types:"jwt!" json:",omitzero"`
	KeysFile  string `yaml:"keys-file" types:"jwt" json:"-"`
	TokenFile string `yaml:"token-file" types:"jwt" json:"-"`

	Servers          yamlfile.List `yaml:"servers" types:"ldap!" json:",omitzero"`
	BindDN           string        `yaml:"bind-dn" types:"ldap!" json:",omitzero"`
	BindPasswordFile string        `yaml:"bind-password-file" types:"ldap!" json:"-"`
	UserBase         string        `yaml:"user-base" types:"ldap!" json:",omitzero"`
	NameAttribute    string        `yaml:"name-attribute" types:"ldap" json:",omitzero"`
	UserFilter       string        `yaml:"user-filter" types:"ldap" json:",omitzero"`
	GroupBase        string        `yaml:"group-base" types:"ldap" json:",omitzero"`
	GroupFilter      string        `yaml:"group-filter" types:"ldap" json:",omitzero"`
	Timeout          time.Duration `yaml:"timeout" types:"oidc jwt ldap" json:",omitzero"`
}

func (c Config) withDefaults() Config {
	if c.Type == api.ProviderLDAP {
		c.Timeout = cmp.Or(c.Timeout, 3*time.Second)
		c.NameAttribute = cmp.Or(c.NameAttribute, "uid")
		c.UserFilter = cmp.Or(c.UserFilter, "("+c.NameAttribute+"={name})")
		c.GroupFilter = cmp.Or(c.GroupFilter, "(|(member={dn})(uniqueMember={dn})(memberUid={name}))")
		return c
	}
	c.Timeout = cmp.Or(c.Timeout, issuerTimeout)
	c.GroupsClaim = cmp.Or(c.GroupsClaim, "groups")
	if c.Type == api.ProviderOIDC && c.Scopes == nil {
		c.Scopes = []string{"profile", "email"}
	}
	return c
}

// fingerprint is equal on nodes that have the same settings.
func (c Config) fingerprint() string {
	if c.Type != api.ProviderLDAP && c.Timeout == issuerTimeout {
		c.Timeout = 3 * time.Second // nodes of 0.7.0 hash this value, so a mixed cluster must too
	}
	encoded, _ := json.Marshal(c) // plain values have no error
	return fmt.Sprintf("%.6x", sha256.Sum256(encoded))
}

var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,31}$`)

// faults returns the invalid values of a provider that has its required keys, and the files that cannot be read.
func (c Config) faults() (errs []error) {
	if c.Type == api.ProviderLDAP {
		errs = c.directoryFaults()
	} else {
		errs = c.issuerFaults()
	}
	if c.Timeout < time.Millisecond {
		errs = append(errs, fmt.Errorf("timeout is %v: it must be at least 1ms", c.Timeout))
	}
	if _, err := c.tls(); err != nil {
		errs = append(errs, err)
	}
	for _, f := range [][2]string{{"client-secret-file", c.ClientSecretFile}, {"bind-password-file", c.BindPasswordFile}, {"token-file", c.TokenFile}} {
		if f[1] == "" {
			continue
		}
		if _, err := textfile.Line(f[1]); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", f[0], err))
		}
	}
	return errs
}

func (c Config) issuerFaults() (errs []error) {
	if c.KeysFile != "" { // the issuer is then only a name
		if _, err := readKeysFile(c.KeysFile); err != nil {
			return []error{err}
		}
		return nil
	}
	switch u, ok := webURL(c.Issuer); {
	case !ok || strings.Contains(u.Path, "/.well-known/"):
		errs = append(errs, fmt.Errorf("issuer is %q: it must be the claim iss of the tokens, such as https://sso.example.com/realms/corp", c.Issuer))
	case u.Scheme == "http" && !bool(c.PlainText):
		errs = append(errs, fmt.Errorf("issuer is %q, without TLS: use https, or set plain-text: true", c.Issuer))
	}
	if u, ok := webURL(c.ConsoleURL); c.ConsoleURL != "" && (!ok || !strings.HasSuffix(u.Path, "/console/")) {
		const text = "console-url is %q: it must be the URL at which people open the console, and end with /console/, such as %s"
		errs = append(errs, fmt.Errorf(text, c.ConsoleURL, "https://rollcall.example.com/console/"))
	}
	return errs
}

// webURL parses an HTTP URL that ends with its path.
func webURL(text string) (*url.URL, bool) {
	u, err := url.Parse(text)
	return u, err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" && u.User == nil && !strings.ContainsAny(text, "?# ")
}

func (c Config) directoryFaults() (errs []error) {
	for _, server := range c.Servers {
		u, err := url.Parse(server)
		if err != nil || u.Scheme != "ldap" && u.Scheme != "ldaps" || u.Hostname() == "" || len(u.Path) > 1 || u.User != nil {
			errs = append(errs, fmt.Errorf("servers has %q: it must be ldaps://HOST or ldap://HOST, with an optional port and no path", server))
		}
	}
	for _, base := range [][2]string{{"user-base", c.UserBase}, {"group-base", c.GroupBase}} {
		if _, err := ldap.ParseDN(base[1]); err != nil {
			errs = append(errs, fmt.Errorf("%s is %q: it must be a distinguished name, such as ou=people,dc=example,dc=com", base[0], base[1]))
		}
	}
	filled := func(filter, name, dn string) bool {
		_, err := ldap.CompileFilter(fillFilter(filter, "a", "a"))
		return err == nil && fillFilter(filter, name, dn) != fillFilter(filter, "", "")
	}
	if !filled(c.UserFilter, "a", "") {
		errs = append(errs, fmt.Errorf("user-filter is %q: it must be an LDAP filter with {name}, such as (uid={name})", c.UserFilter))
	}
	if !filled(strings.ReplaceAll(c.GroupFilter, sidPlaceholder, "{dn}"), "a", "a") {
		const text = "group-filter is %q: it must be an LDAP filter with {dn}, {name} or {sid}, such as (member={dn})"
		errs = append(errs, fmt.Errorf(text, c.GroupFilter))
	}
	return errs
}

// tls reads the CA file, which replaces the CAs of the system.
func (c Config) tls() (*tls.Config, error) {
	out := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.CAFile == "" {
		return out, nil
	}
	certificates, err := textfile.PEM(c.CAFile)
	out.RootCAs = x509.NewCertPool()
	if err == nil && !out.RootCAs.AppendCertsFromPEM(certificates) {
		err = errors.New(c.CAFile + " has no certificate: name a PEM file with the CA of the provider")
	}
	if err != nil {
		return nil, fmt.Errorf("ca-file: %w", err)
	}
	return out, nil
}

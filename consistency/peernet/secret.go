package peernet

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// Secret proves that a node belongs to a cluster. Every node has it, and derives all keys from
// it. The zero value means no encryption and no authentication: any process that can connect to
// the ports can act as a node.
type Secret struct{ text string }

const (
	secretBytes = 32
	insecure    = "insecure" // the zero value in a file
)

// NewSecret returns a line for ParseSecrets.
func NewSecret() string {
	b := make([]byte, secretBytes)
	_, _ = rand.Read(b) // never fails
	return base64.StdEncoding.EncodeToString(b)
}

// NoSecret is the fingerprint of the zero value.
const NoSecret = "none"

// Fingerprint returns a name of the secret that reveals nothing about it: 16 hexadecimal digits.
func (s Secret) Fingerprint() string {
	if s == (Secret{}) {
		return NoSecret
	}
	return hex.EncodeToString(s.key("fingerprint")[:8])
}

// key derives the key for one use.
func (s Secret) key(use string) []byte {
	b, _ := hkdf.Key(sha256.New, []byte(s.text), nil, "rollcall "+use, secretBytes) // only fails for huge keys
	return b
}

// ParseSecrets reads a file with one secret in each line. Nodes use the first one and accept
// all, so that a secret can be replaced without an interruption.
func ParseSecrets(file []byte) ([]Secret, error) {
	var out []Secret
	number := 0
	for line := range strings.Lines(strings.TrimPrefix(string(file), "\uFEFF")) {
		number++
		line = strings.TrimSpace(line)
		switch b, err := base64.StdEncoding.DecodeString(line); {
		case line == "" || line[0] == '#':
		case line == insecure:
			out = append(out, Secret{})
		case err != nil || len(b) != secretBytes:
			return nil, fmt.Errorf("line %d is no secret: a secret is %d bytes in base64, as `rollcall secret new` prints it "+
				"(for a shorter gossip key, see docs/operate/upgrade.md)", number, secretBytes)
		default:
			out = append(out, Secret{line})
		}
	}
	if len(out) == 0 {
		return nil, errors.New("there is no secret: `rollcall secret new` prints one")
	}
	return out, nil
}

// keys are derived from a secret. They are nil for the zero value.
type keys struct {
	Secret
	authority *x509.Certificate // signs the certificates of nodes
	signer    ed25519.PrivateKey
	packets   cipher.AEAD
	stored    cipher.AEAD
}

// derive returns the keys of a secret.
func derive(s Secret) (*keys, error) {
	k := &keys{Secret: s}
	if s == (Secret{}) {
		return k, nil
	}
	encryption := func(use string) (cipher.AEAD, error) {
		block, err := aes.NewCipher(s.key(use))
		if err != nil {
			return nil, err
		}
		// Of 2^38 packets, which take years, two have the same nonce with a probability of 2^-21.
		return cipher.NewGCMWithRandomNonce(block)
	}
	var err error
	if k.packets, err = encryption("gossip"); err != nil {
		return nil, err
	}
	if k.stored, err = encryption("stored values"); err != nil {
		return nil, err
	}
	k.signer = ed25519.NewKeyFromSeed(s.key("authority of nodes"))
	template := certificate("authority of nodes")
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
	k.authority, err = sign(template, template, k.signer.Public(), k.signer)
	return k, err
}

// credentials are how this node and others prove that they belong to the cluster.
type credentials struct {
	keys   []*keys     // the first is used, all are accepted
	former []*keys     // for stored values only
	tls    *tls.Config // for both sides; nil: no secret
}

// Use sets the secrets of the cluster; see [ParseSecrets]. Connections of other secrets end. Former
// secrets are only accepted by Reveal.
func (n *Network) Use(secrets []Secret, former ...Secret) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := new(credentials)
	authorities := x509.NewCertPool()
	for _, s := range secrets {
		k, err := n.keysOf(s)
		if err != nil {
			return err
		}
		c.keys = append(c.keys, k)
		if k.authority == nil {
			continue
		}
		authorities.AddCert(k.authority)
		if c.tls == nil {
			own := sync.OnceValues(func() (*tls.Certificate, error) { return k.issue(n.identity()) })
			c.tls = &tls.Config{
				MinVersion: tls.VersionTLS13, Time: verifyTime, SessionTicketsDisabled: true,
				GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return own() },
				GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own() },
				RootCAs:              authorities, ServerName: NodeName,
				ClientCAs: authorities, ClientAuth: tls.RequireAndVerifyClientCert,
				VerifyConnection: func(s tls.ConnectionState) error { return s.PeerCertificates[0].VerifyHostname(NodeName) },
			}
		}
	}
	for _, s := range former {
		k, err := n.keysOf(s)
		if err != nil {
			return err
		}
		c.former = append(c.former, k)
	}
	n.credentials.Store(c)
	return nil
}

// keysOf returns the keys of a secret, the same ones as long as it is in use.
func (n *Network) keysOf(s Secret) (*keys, error) {
	if old := n.credentials.Load(); old != nil {
		if i := slices.IndexFunc(old.keys, func(k *keys) bool { return k.Secret == s }); i >= 0 {
			return old.keys[i], nil
		}
	}
	return derive(s)
}

// by returns the keys with an authority; nil if they are not accepted.
func (c *credentials) by(authority *x509.Certificate) *keys {
	for _, k := range c.keys {
		if k.authority.Equal(authority) {
			return k
		}
	}
	return nil
}

// ErrSecret means that two nodes could not agree on a secret.
var ErrSecret = errors.New("the nodes may have different secrets: all nodes of a cluster need the same --secret-file; " +
	"or the other node runs release 0.1.0: keep its data directory, and see docs/operate/upgrade.md")

// Fingerprints names the secrets that Reveal accepts. Protect uses the first one.
func (n *Network) Fingerprints() []string {
	credentials := n.credentials.Load()
	var out []string
	for _, k := range slices.Concat(credentials.keys, credentials.former) {
		if f := k.Fingerprint(); !slices.Contains(out, f) {
			out = append(out, f)
		}
	}
	return out
}

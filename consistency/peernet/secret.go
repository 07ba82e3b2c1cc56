package peernet

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"sync"
	"time"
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
				"(for a shorter gossip key, see docs/upgrade.md)", number, secretBytes)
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

// NodeName is a name that only the certificates of nodes have.
const NodeName = "node.rollcall.internal"

// anytime returns the time that all nodes use to verify certificates. So certificates never expire,
// and clocks may differ. An expiry would not improve security: a process with the secret can issue
// new certificates at any time.
func anytime() time.Time { return time.Unix(1<<30, 0) }

func certificate(name string) *x509.Certificate {
	return &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name},
		NotBefore: anytime().Add(-time.Hour), NotAfter: anytime().Add(time.Hour),
	}
}

func sign(template, authority *x509.Certificate, key any, signer ed25519.PrivateKey) (*x509.Certificate, error) {
	b, err := x509.CreateCertificate(rand.Reader, template, authority, key, signer)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(b)
}

// issue returns a certificate for a server. Its key never leaves the memory of this process.
func (k *keys) issue(server string) (*tls.Certificate, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	template := certificate(server)
	template.DNSNames = []string{NodeName}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	leaf, err := sign(template, k.authority, public, k.signer)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: private, Leaf: leaf}, nil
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
				MinVersion: tls.VersionTLS13, Time: anytime, SessionTicketsDisabled: true,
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
	"or the other node runs the first release: keep its data folder, and see docs/data-formats.md")

// label is what a packet without encryption begins with: a label as memberlist reads it, with the
// cluster of the sender. Without a cluster there is none.
func label(cluster []byte) []byte {
	if len(cluster) == 0 {
		return nil
	}
	return append([]byte{244, byte(len(cluster))}, cluster...)
}

// Seal returns a packet for another node of the cluster.
func (n *Network) Seal(packet []byte) []byte {
	cluster := []byte(n.Cluster())
	if k := n.credentials.Load().keys[0]; k.packets != nil {
		return k.packets.Seal(nil, nil, packet, cluster)
	}
	return append(label(cluster), packet...)
}

// Unseal returns the content of a packet that Seal has made on another node of the cluster.
func (n *Network) Unseal(packet []byte) ([]byte, bool) {
	cluster := []byte(n.Cluster())
	for _, k := range n.credentials.Load().keys {
		if k.packets != nil {
			if b, err := k.packets.Open(nil, nil, packet, cluster); err == nil {
				return b, true
			}
		} else if b, ok := bytes.CutPrefix(packet, label(cluster)); ok {
			return b, true
		}
	}
	return nil, false
}

// Protect encrypts a value that is stored, so that it cannot be read without the secret of the cluster.
// A cluster without a secret stores it as it is.
func (n *Network) Protect(value []byte) []byte {
	if k := n.credentials.Load().keys[0]; k.stored != nil {
		return k.stored.Seal(nil, nil, value, nil)
	}
	return append([]byte(insecure), value...)
}

// Plain reports whether a cluster without a secret has stored a value, so that any node can read it.
func Plain(protected []byte) bool { return bytes.HasPrefix(protected, []byte(insecure)) }

// Reveal returns a value that Protect has encrypted on any node. current is false if another secret
// than the present one did.
func (n *Network) Reveal(protected []byte) (value []byte, current, ok bool) {
	credentials := n.credentials.Load()
	if Plain(protected) {
		return protected[len(insecure):], credentials.keys[0].stored == nil, true
	}
	for i, k := range slices.Concat(credentials.keys, credentials.former) {
		if k.stored == nil {
			continue
		}
		if value, err := k.stored.Open(nil, nil, protected, nil); err == nil {
			return value, i == 0, true
		}
	}
	return nil, false, false
}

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

// Overhead is the most that Seal adds to a packet.
const Overhead = 2 + 36

package peernet

import (
	"bytes"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
)

// with returns the network of a node of the cluster "ours" that has these secrets.
func with(t *testing.T, server string, secrets ...string) *Network {
	t.Helper()
	n := member("a", server, ours)
	parsed, err := ParseSecrets([]byte(strings.Join(secrets, "\n")))
	require.NoError(t, err)
	require.NoError(t, n.Use(parsed))
	return n
}

func TestParseSecrets(t *testing.T) {
	a, b := NewSecret(), NewSecret()
	require.NotEqual(t, a, b)
	got, err := ParseSecrets([]byte("# new\r\n" + a + "\r\n\n  " + b + "\ninsecure"))
	require.NoError(t, err)
	require.Equal(t, []Secret{{a}, {b}, {}}, got)
	for text, says := range map[string]string{
		"":                      "there is no secret",
		"# " + a:                "there is no secret",
		a + "\n\npassword\n":    "line 3 is no secret",
		a + "\n" + a[:20] + "=": "line 2 is no secret",
	} {
		_, err := ParseSecrets([]byte(text))
		require.ErrorContains(t, err, says)
		require.NotContains(t, err.Error(), "password")
	}
}

// Each list works with the one before and after it, so a secret is replaced node by node.
func TestNetwork_SecretsAreReplacedNodeByNode(t *testing.T) {
	former, next := NewSecret(), NewSecret()
	for _, lists := range [][][]string{
		{{former}, {former, next}, {next, former}, {next}},
		{{insecure}, {insecure, next}, {next, insecure}, {next}},
	} {
		for n := range lists {
			for m := max(n-1, 0); m < min(n+2, len(lists)); m++ {
				from, to := with(t, there, lists[n]...), with(t, here, lists[m]...)
				got, dialErr, readErr := exchange(t, from, to, here)
				require.NoError(t, dialErr)
				require.NoError(t, readErr)
				require.Equal(t, "hello", got)
				packet := from.Seal([]byte("packet"))
				require.LessOrEqual(t, len(packet), len("packet")+Overhead)
				content, ok := to.Unseal(packet)
				require.True(t, ok)
				require.Equal(t, "packet", string(content))
			}
		}
	}
}

func TestNetwork_RefusesAnotherSecret(t *testing.T) {
	secret := NewSecret()
	for _, c := range [][2]string{{NewSecret(), secret}, {insecure, secret}, {secret, insecure}} {
		from, to := with(t, there, c[0]), with(t, here, c[1])
		got, dialErr, readErr := exchange(t, from, to, here)
		require.ErrorIs(t, dialErr, ErrSecret)
		require.Error(t, readErr)
		require.Empty(t, got)
		_, ok := to.Unseal(from.Seal([]byte("packet")))
		require.False(t, ok)
	}
	stranger := member("a", here, other)
	parsed, err := ParseSecrets([]byte(secret))
	require.NoError(t, err)
	require.NoError(t, stranger.Use(parsed))
	_, ok := stranger.Unseal(with(t, there, secret).Seal([]byte("packet")))
	require.False(t, ok, "a packet of another cluster with the same secret")
}

// The certificate must be one of a node, and of the node that the sender says it is.
func TestNetwork_RefusesOtherCertificates(t *testing.T) {
	secret := NewSecret()
	for _, c := range []struct {
		name   string
		change func(*tls.Certificate, *keys)
	}{
		{"none", func(c *tls.Certificate, _ *keys) { *c = tls.Certificate{} }},
		{"of another server", func(c *tls.Certificate, k *keys) {
			issued, err := k.issue("server-3")
			require.NoError(t, err)
			*c = *issued
		}},
		{"of a client", func(c *tls.Certificate, k *keys) {
			template := *c.Leaf
			template.DNSNames = []string{"client.rollcall.internal"}
			leaf, err := sign(&template, k.authority, c.Leaf.PublicKey, k.signer)
			require.NoError(t, err)
			c.Certificate, c.Leaf = [][]byte{leaf.Raw}, leaf
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			from, to := with(t, there, secret), with(t, here, secret)
			own := from.credentials.Load()
			certificate, err := own.keys[0].issue(there)
			require.NoError(t, err)
			c.change(certificate, own.keys[0])
			own.tls.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate, nil }
			got, dialErr, readErr := exchange(t, from, to, here)
			require.ErrorIs(t, dialErr, ErrSecret)
			require.Error(t, readErr)
			require.Empty(t, got)
		})
	}
}

// When a secret is no longer accepted, connections that were made with it end.
func TestNetwork_RemovedSecretEndsConnections(t *testing.T) {
	former, next := NewSecret(), NewSecret()
	from, to := with(t, there, former, next), with(t, here, former, next)
	l, err := to.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()
	acceptedCh := make(chan net.Conn, 1)
	go func() {
		c, err := l.Accept()
		if err == nil {
			_, err = io.ReadFull(c, make([]byte, 1))
		}
		if err != nil {
			t.Error(err)
		}
		acceptedCh <- c
	}()
	out, err := from.Dial(t.Context(), l.Addr().String(), here)
	require.NoError(t, err)
	defer func() { _ = out.Close() }()
	_, err = out.Write([]byte{1})
	require.NoError(t, err)
	in := <-acceptedCh
	use := func(secrets string) {
		parsed, err := ParseSecrets([]byte(secrets))
		require.NoError(t, err)
		require.NoError(t, to.Use(parsed))
	}
	use(next + "\n" + former)
	_, err = in.Write([]byte{2})
	require.NoError(t, err)
	use(next)
	_, err = in.Write([]byte{3})
	require.ErrorIs(t, err, errChanged)
}

// A node that is overloaded or stops gives up in the middle of a handshake.
func TestNetwork_AbandonedHandshake_DoesNotBlameTheSecret(t *testing.T) {
	var log bytes.Buffer
	n := with(t, here, NewSecret())
	n.log = problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil)))
	for _, end := range []func(out, in net.Conn) error{
		func(out, _ net.Conn) error { return out.Close() },
		func(_, in net.Conn) error { return in.Close() }, // as the handshake's timeout does
	} {
		out, in := net.Pipe()
		go func() {
			_, _ = out.Write([]byte{tlsHandshake})
			_ = end(out, in)
		}()
		_, err := n.Accept(in).Read(make([]byte, 1))
		require.Error(t, err)
	}
	require.Empty(t, log.String())
}

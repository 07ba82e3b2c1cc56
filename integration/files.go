package integration

import (
	"crypto/x509"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/certtest"
)

// CertificateFiles has the paths of a server's PEM files.
type CertificateFiles struct{ CA, Cert, Key string }

// NewCertificate returns a certificate for 127.0.0.1 from a new CA.
func NewCertificate(t *testing.T) CertificateFiles {
	t.Helper()
	ca := certtest.NewCA(t)
	leaf := ca.Issue(t, x509.Certificate{IPAddresses: []net.IP{{127, 0, 0, 1}}})
	return CertificateFiles{ca.Cert, leaf.Cert, leaf.Key}
}

// FileText returns the content of a file.
func FileText(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

// RepositoryFile returns the content of a file, by its path in the repository.
func RepositoryFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", path))
	require.NoError(t, err)
	return string(text)
}

// NewSecret returns a new secret for a cluster.
func NewSecret(t *testing.T) string {
	t.Helper()
	program, err := Binary()
	require.NoError(t, err)
	out, err := exec.CommandContext(t.Context(), program, "secret", "new").Output()
	require.NoError(t, err)
	return strings.TrimSpace(string(out))
}

// TextFile returns the path of a new file.
func TextFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

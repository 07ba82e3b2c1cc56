package command

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"math/big"
	"os"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/settings"
	"rollcall/consistency/peernet"
	"rollcall/server"
)

func TestSettings_EmptyVariableIsUnset(t *testing.T) {
	for _, s := range settings.Accepted() {
		t.Setenv(s.Env(), "")
	}
	cfg, err := load(t, "")
	require.NoError(t, err)
	require.Equal(t, server.DefaultConfig(), cfg)
	_, warnings := runWarned(t, "config", "validate")
	require.Contains(t, warnings, "clear the setting with --anonymous-from=")
	require.NotContains(t, warnings, "ROLLCALL_PORT")

	t.Setenv("ROLLCALL_DATADIR", "x")
	_, err = load(t, "")
	require.ErrorContains(t, err, "did you mean ROLLCALL_DATA_DIR?")
}

// A node that has its data in a folder named ~ must not start empty.
func TestSettings_ExistingFolderNamedTildeIsKept(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("~/data", 0o700))
	cfg, err := load(t, "data-dir: ~/data")
	require.NoError(t, err)
	require.Equal(t, "~/data", cfg.DataDir)
	_, warnings := runWarned(t, "config", "validate", "--data-dir", "~/data")
	require.Contains(t, warnings, "write ./~/data")
}

// savedByPowerShell returns a text in UTF-16 with a byte order mark and CRLF.
func savedByPowerShell(text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune("\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n"))) {
		out = binary.LittleEndian.AppendUint16(out, unit)
	}
	return string(out)
}

func TestConfigValidate_ChecksWhatAStartWould(t *testing.T) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	require.NoError(t, err)
	block := func(kind string, b []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b}))
	}
	t.Chdir(t.TempDir())
	files := map[string]string{
		"cert": "\uFEFF" + block("CERTIFICATE", cert), "key": savedByPowerShell(block("PRIVATE KEY", key)), "der": string(cert),
		"locked": block("ENCRYPTED PRIVATE KEY", []byte(rand.Text())), "empty": "",
		"secret": savedByPowerShell(peernet.NewSecret() + "\n"), "commented": "# \xd5\xc5\r" + peernet.NewSecret(),
	}
	for name, content := range files {
		require.NoError(t, os.WriteFile(name, []byte(content), 0o600))
	}
	for args, want := range map[string]string{
		"--tls-cert cert --tls-key key --secret-file secret": "",
		"--secret-file commented --join 127.0.0.1:1":         "",
		"--data-dir a/b --audit-log a/b/audit":               "",
		"--secret-file absent":                               "secret-file absent: no such file",
		"--secret-file empty":                                "there is no secret",
		"--tls-cert absent --tls-key key":                    "tls-cert: open absent",
		"--tls-cert cert --tls-key absent":                   "tls-key: open absent",
		"--tls-cert der --tls-key key":                       "der is not PEM",
		"--tls-cert cert --tls-key locked":                   "encrypted with a passphrase",
		"--tls-cert key --tls-key cert":                      "may have been switched",
		"--data-dir cert":                                    "not a directory",
		"--audit-log absent/audit":                           "absent does not exist",
		"--audit-log .":                                      "is a directory",
		"--join 127.0.0.1:1 --node a\x01b":                   "cannot be printed",
	} {
		out, err := run(t, append([]string{"config", "validate", "--bind", "127.0.0.1"}, strings.Fields(args)...)...)
		if want != "" {
			require.ErrorContains(t, err, want, args)
			continue
		}
		require.NoError(t, err, args)
		require.Equal(t, "ok\n", out)
	}
	left, err := os.ReadDir(".")
	require.NoError(t, err)
	require.Len(t, left, len(files))
}

package server_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/settings"
)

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
		r := clitest.New(t).Run(append([]string{"config", "validate", "--bind", "127.0.0.1"}, strings.Fields(args)...)...)
		if want != "" {
			require.ErrorContains(t, r.Err, want, args)
			continue
		}
		require.NoError(t, r.Err, args)
		require.Equal(t, "ok\n", r.Out)
	}
	left, err := os.ReadDir(".")
	require.NoError(t, err)
	require.Len(t, left, len(files))
}

func TestConfigValidate_WarnsOfMemorySettings(t *testing.T) {
	sh := clitest.New(t)
	t.Setenv("GOGC", "50%")
	sh.Expect("config validate --bind 127.0.0.1 --data-dir "+t.TempDir(), 0, `warning: GOGC is "50%"`)
}

func TestServer_RefusesAnInvalidShareOfMemory(t *testing.T) {
	sh, flags := clitest.New(t), " --bind 127.0.0.1 --data-dir "+t.TempDir()
	for _, value := range []string{"90%", "90", "0", "-1", "NaN", "OFF"} {
		t.Setenv("AUTOMEMLIMIT", value)
		for _, command := range []string{"settings validate", "server"} {
			sh.Expect(command+flags, 1, `AUTOMEMLIMIT is "`+value+`": it must be off, or`)
		}
	}
	for _, value := range []string{"", "off", "0.8", "1"} {
		t.Setenv("AUTOMEMLIMIT", value)
		sh.Expect("settings validate"+flags, 0, "ok")
	}
}

func TestConfigValidate_WarnsOfNacosPropertiesInVariables(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t).With("MODE", "standalone").With("NACOS_AUTH_ENABLE", "false")
	sh = sh.With("NACOS_CORE_AUTH_ADMIN_ENABLED", "false")
	text := sh.Expect("settings validate --bind 127.0.0.1 --data-dir "+t.TempDir(), 0, "NACOS_AUTH_ENABLE has no effect")
	require.Regexp(t, "warning: NACOS_CORE_AUTH_ADMIN_ENABLED has no effect; .*--auth is observe", text)
}

func TestConfigValidate_WarnsOfNacosVariables(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	sh = sh.With("NACOS_SERVERS", "n1 n2 n3")
	text := sh.Expect("config validate --bind 127.0.0.1 --data-dir "+t.TempDir(), 0, "warning: NACOS_SERVERS has no effect")
	require.Contains(t, text, "warning: THIS NODE IS STANDALONE")
}

func TestServer_Help_BeginsWithCommonSettingsAndEndsWithTimers(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"server", "settings validate"} {
		help := clitest.New(t).Expect(command+" --help", 0, "\nCommon settings:\n      --node ")
		var flags []string
		for _, m := range regexp.MustCompile(`(?m)^      --(\S+)`).FindAllStringSubmatch(help, -1) {
			flags = append(flags, m[1])
		}
		require.Equal(t, strings.Fields("config node data-dir backup-dir bind advertise port join bootstrap-expect secret-file tls"), flags[:11])
		require.Len(t, flags, 1+len(settings.All()))
		require.Greater(t, strings.Index(help, "\nHeartbeats and connections:\n"), strings.Index(help, "\nLimits:\n"))
		require.Contains(t, help, "\nLimits:\n      --")
	}
}

func TestConfigValidate_RemovedSetting_NamesItsReplacement(t *testing.T) {
	t.Parallel()
	for key, replacement := range map[string]string{
		"gossip-key":   "do not delete its value, which encrypts stored data: convert it for --secret-file",
		"grace-silent": "use --grace", "push.max": "use --push-cpu", "push.quiet": "use --push-cpu",
	} {
		flag, file := strings.ReplaceAll(key, ".", "-"), filepath.Join(t.TempDir(), "rollcall.yaml")
		require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(key, ".", ":\n  ")+": 1s"), 0o600))
		sh, variable := clitest.New(t), settings.EnvPrefix+strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
		for _, err := range []error{
			sh.Run("settings", "validate", "--"+flag, "1s").Err,
			sh.Run("settings", "validate", "--config", file).Err,
			sh.With(variable, "1s").Run("settings", "validate").Err,
		} {
			require.ErrorContains(t, err, "it was removed in 0.7.0; "+replacement)
		}
	}
}

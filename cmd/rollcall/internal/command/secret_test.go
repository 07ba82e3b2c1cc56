package command

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
)

func TestSecret_New(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	create := func(args ...string) string {
		out, err := run(t, append([]string{"secret", "new"}, args...)...)
		require.NoError(t, err)
		return out
	}
	require.Empty(t, create("--file", file))
	first, err := os.ReadFile(file)
	require.NoError(t, err)
	_, err = peernet.ParseSecrets(first)
	require.NoError(t, err)
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())
	require.Contains(t, create("--file", file), "stays as it is")
	again, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, first, again)
	require.NotEqual(t, string(first), create())
}

func TestSecret_Fingerprint(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	// Backups store fingerprints, so their derivation must never change.
	const secret = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
	require.NoError(t, os.WriteFile(file, []byte("# the present one\r\n"+secret+"\r\ninsecure"), 0o600))
	out, err := run(t, "secret", "fingerprint", file)
	require.NoError(t, err)
	require.Equal(t, "2358625000c97de4\nnone\n", out)
	_, err = run(t, "secret", "fingerprint", secret)
	require.ErrorContains(t, err, "not the secret itself")
	require.NotContains(t, err.Error(), secret)
}

func TestSecret_EmptyFileIsAnError(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	for _, args := range [][]string{
		{"secret", "fingerprint"}, {"secret", "new", "--file"}, {"snapshot", "inspect", "b", "--secret-file"}, {"snapshot", "restore", "b", "--secret-file"},
	} {
		_, err := run(t, append(args, file)...)
		require.ErrorContains(t, err, file+": there is no secret", args)
	}
}

package cluster_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"

	"rollcall/consistency/peernet"
)

func TestSecret_New(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	file := filepath.Join(t.TempDir(), "secret")
	require.Empty(t, sh.OK("secret", "new", "--file", file))
	first, err := os.ReadFile(file)
	require.NoError(t, err)
	_, err = peernet.ParseSecrets(first)
	require.NoError(t, err)
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())
	require.Contains(t, sh.OK("secret", "new", "--file", file), "stays as it is")
	again, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, first, again)
	require.NotEqual(t, string(first), sh.OK("secret", "new"))
}

func TestSecret_Fingerprint(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	file := filepath.Join(t.TempDir(), "secret")
	// Backups store fingerprints, so their derivation must never change.
	const secret = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
	require.NoError(t, os.WriteFile(file, []byte("# the present one\r\n"+secret+"\r\ninsecure"), 0o600))
	out := sh.OK("secret", "fingerprint", file)
	require.Equal(t, "2358625000c97de4\nnone\n", out)
	err := sh.Run("secret", "fingerprint", secret).Err
	require.ErrorContains(t, err, "not the secret itself")
	require.NotContains(t, err.Error(), secret)
}

func TestSecret_EmptyFileIsAnError(t *testing.T) {
	t.Parallel()
	address, _ := mockNode(t, nil)
	sh := clitest.New(t).With("ROLLCALL_SERVER", address)
	file := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	for _, args := range [][]string{
		{"secret", "fingerprint"},
		{"secret", "new", "--file"},
		{"snapshot", "inspect", "b", "--secret-file"},
		{"snapshot", "restore", "b", "--secret-file"},
	} {
		require.ErrorContains(t, sh.Run(append(args, file)...).Err, file+": there is no secret", args)
	}
}

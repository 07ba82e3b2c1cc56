package server

import (
	"bytes"
	"encoding/json"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

func TestRotateCA_BackupDuringARotation_ContinuesIt(t *testing.T) {
	t.Parallel()
	source, target := runNode(t, folderConfig(t, t.TempDir())), runNode(t, folderConfig(t, t.TempDir()))
	require.NoError(t, adminOf(t, source).Do(t.Context(), endpoint.RotateCA, nil, api.CARotation{Step: api.CAPrepare}))
	require.NoError(t, adminOf(t, source).Do(t.Context(), endpoint.RotateCA, nil, api.CARotation{Step: api.CASwitch}))
	backup, _ := backupOf(t, source)
	options := api.RestoreOptions{SecretFile: readAll(t, filepath.Join(source.cfg.DataDir, "secret"))}
	done, err := adminOf(t, target).RestoreSnapshotWith(t.Context(), bytes.NewReader(backup), options)
	require.NoError(t, err)
	shown, err := json.Marshal(done)
	require.NoError(t, err)
	require.Contains(t, string(shown), "a CA that TLS clients must trust")
	var bundles []string
	for _, n := range []*Node{source, target} {
		require.NoError(t, adminOf(t, n).Do(t.Context(), endpoint.RotateCA, nil, api.CARotation{Step: api.CADrop}))
		bundle, err := adminOf(t, n).Authority(t.Context())
		require.NoError(t, err)
		bundles = append(bundles, bundle)
	}
	require.Equal(t, bundles[0], bundles[1])
}

func TestRotateCA_KeepsConfigurationsThatTheOldCAProtects(t *testing.T) {
	t.Parallel()
	cfg := folderConfig(t, readFixture(t, lastRelease).unpack(t, "snapshot"))
	n := runNode(t, cfg)
	history := versionsOf(t, n, "app.yaml")
	require.NoError(t, adminOf(t, n).Do(t.Context(), endpoint.RotateCA, nil, api.CARotation{Step: api.CANow}))
	require.NoError(t, n.Close())
	require.Equal(t, history, versionsOf(t, runNode(t, cfg), "app.yaml"))
}

func TestRotateCA_WithOwnCertificate_ReplacesTheProof(t *testing.T) {
	t.Parallel()
	cfg := folderConfig(t, t.TempDir())
	cfg.TLSCert = filepath.Join(t.TempDir(), "node.pem")
	cfg.TLSKey = cfg.TLSCert
	writeCertificate(t, cfg.TLSCert, 1, time.Hour)
	n := runNode(t, cfg)
	status, _, body := auditCall(t, n, "GET /rollcall/v1/ca", "")
	require.Equal(t, http.StatusNotFound, status)
	require.Contains(t, body, "--tls-cert")

	require.NoError(t, n.guard.MakeAuthority(t.Context()))
	before := n.guard.Prove("", "").Key
	require.NoError(t, adminOf(t, n).Do(t.Context(), endpoint.RotateCA, nil, api.CARotation{Step: api.CANow}))
	require.NotEqual(t, before, n.guard.Prove("", "").Key)
	lines := auditOf(t, n, api.AuditQuery{Kind: api.AuditKey})
	require.Len(t, lines, 1)
	require.Equal(t, `CA {"rotation":"now"}`, lines[0].Name+" "+string(lines[0].After))
}

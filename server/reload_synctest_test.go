package server

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/providertest"
)

func TestFiles_UnusableOne_IsFoundWithoutASignal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		password := providertest.File(t, "secret")
		cfg := Config{AuditLog: filepath.Join(t.TempDir(), "audit.log"), ProvidersFile: providertest.File(t,
			"dir: {type: ldap, servers: ldaps://127.0.0.1, bind-dn: a=b, user-base: a=b, bind-password-file: "+password+"}")}
		log, status := problemtest.Part()
		n := &Node{cfg: cfg, log: log}
		_, err := n.openAudit()
		require.NoError(t, err)
		n.run("files", n.watchFiles)
		require.NoError(t, n.parts[1].start())
		defer func() { require.NoError(t, n.Close()) }()

		for _, path := range []string{cfg.AuditLog, cfg.ProvidersFile, password} {
			damage := func() { require.NoError(t, errors.Join(os.Rename(path, path+".1"), os.Mkdir(path, 0o700))) }
			repair := func() { require.NoError(t, errors.Join(os.Remove(path), os.Rename(path+".1", path))) }
			damage()
			n.Reload()
			repair()
			time.Sleep(filesInterval / 2)
			require.Empty(t, status().Problems, "a replacement may take a moment")

			damage()
			require.Equal(t, api.SeverityDegraded, problemtest.Await(t, status, "reload-failed").Severity)
			synctest.Wait()
			repair()
			problemtest.AwaitEnd(t, status, "reload-failed")
			synctest.Wait()
		}
	})
}

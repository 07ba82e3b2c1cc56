package access

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
)

func TestAudit_ClipsWhatACallerSends(t *testing.T) {
	var log bytes.Buffer
	g := &Guard{cfg: Config{Audit: slog.New(slog.NewJSONHandler(&log, nil))}, auditLimit: newAuditLimit()}
	long := strings.Repeat("x", 1<<20)
	g.audit("DELETE /"+long, long, "127.0.0.1:1", nil, invalid("username", long))
	require.Less(t, log.Len(), 2000)
	require.Contains(t, log.String(), `"caller":"xxx`)
}

func TestAccounts_RefuseLongFieldsBeforeTheyWrite(t *testing.T) {
	store := storetest.NewFake()
	a := Accounts{router: consistency.NewRouter(storetest.NewFake(), store)}
	hash := "$2a$10$" + strings.Repeat("a", 53)
	require.ErrorContains(t, a.ImportUser(t.Context(), "anna", hash+"a"), "60 characters")
	require.ErrorContains(t, a.ImportUser(t.Context(), "anna", hash, strings.Repeat("r", 129)), "1 to 128")
	require.ErrorContains(t, a.ImportUser(t.Context(), "anna", hash, make([]string, maxRoles+1)...), "1000 roles")
	require.ErrorContains(t, a.ImportUser(t.Context(), "an\xffna", hash), "1 to 128")
	require.Zero(t, store.Writes())
}

package server

import (
	"fmt"
	"net/http"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

// All lines are counted for the total, but only those of the page are put into words.
func TestAudit_Page_NeedsLittleForOtherLines(t *testing.T) {
	const lines = 300
	c := newCrowdedNode(t)
	for n := range lines {
		status, _, answer := auditCall(t, c.Node, fmt.Sprint("POST /nacos/v1/ns/instance?serviceName=db&ip=127.0.0.9&ephemeral=false&port=1&weight=", 1+n), "")
		require.Equal(t, http.StatusOK, status, answer)
	}
	requireAtMost(t, lines*2000, "allocated for a page", func() uint64 {
		var (
			before, after runtime.MemStats
			page          api.List[api.AuditLine]
		)
		runtime.ReadMemStats(&before)
		c.askJSON("/rollcall/v1/audit?size=1", "", &page)
		runtime.ReadMemStats(&after)
		require.GreaterOrEqual(t, page.Total, lines)
		return after.TotalAlloc - before.TotalAlloc
	})
}

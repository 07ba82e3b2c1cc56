package proposal

import (
	"crypto/rand"
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server/internal/config/appconfig"
)

// noise returns a text that has about a number of bytes after compression.
func noise(bytes int) string {
	b := make([]byte, bytes)
	_, _ = rand.Read(b)
	return base64.StdEncoding.EncodeToString(b)
}

func TestPropose_HasLimits(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		_, err := n.tryPropose(t, dev(), maxItems+1, "1")
		requireError(t, err, api.CodeLimit, "501 configurations: the limit is 500")
		_, err = n.tryPropose(t, Caller{}, 1, "1")
		requireError(t, err, api.CodeUnauthenticated, "need an account")
		id := n.propose(t, dev(), maxItems, "1")
		for i := range maxOpen - 1 {
			n.propose(t, dev(), 1, strings.Repeat("2", i+1))
		}
		_, err = n.tryPropose(t, dev(), 1, "1")
		requireError(t, err, api.CodeLimit, "20 open proposals")
		n.propose(t, lead(), 1, "1")
		_, err = n.Reject(t.Context(), dev(), id, "")
		require.NoError(t, err)
		n.propose(t, dev(), 1, "1")

		n.approvers(t, "")
		_, err = n.tryPropose(t, lead(), 1, "1")
		requireError(t, err, api.CodeInvalid, "need no approval")
	})
}

func TestPropose_DisplacesOnlyClosedProposals(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		content := noise(quota / 10)
		first := n.propose(t, dev(), 6, content)
		_, err := n.tryPropose(t, dev(), 6, content+"other")
		requireError(t, err, api.CodeLimit, "--appconfig-limit")
		_, err = n.Reject(t.Context(), dev(), first, "")
		require.NoError(t, err)
		second := n.propose(t, dev(), 6, content)
		require.Equal(t, 6, n.count(appconfig.CollectionProposed))
		n.approve(t, second)
	})
}

func TestReview_EndsAPageEarlyAndNeverADiff(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		content := strings.Repeat("a", maxPageBytes/3)
		id := n.propose(t, dev(), 3, content)
		page := n.review(t, id).Changes
		require.Len(t, page.Items, 2)
		require.Contains(t, page.Items[1].Diff.Content, content)
		rest, err := n.Review(t.Context(), lead(), api.ProposalQuery{ID: id, Page: api.Page{After: page.Next}})
		require.NoError(t, err)
		require.Equal(t, key(2), rest.Changes.Items[0].ConfigKey())
		require.Empty(t, rest.Changes.Next)
	})
}

func TestStore_DeletesExpiredProposalsAndVersionsWithoutOne(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.approve(t, n.propose(t, dev(), 2, "1"))
		id := n.propose(t, dev(), 1, "2")
		n.records.failAfter(3)
		_, err := n.tryPropose(t, dev(), 3, "3")
		require.Error(t, err)
		n.records.intercept(nil)
		require.Equal(t, 6, n.count(appconfig.CollectionProposed))
		time.Sleep(3 * cleanInterval)
		require.Equal(t, 3, n.count(appconfig.CollectionProposed))

		time.Sleep(lifetime - 3*cleanInterval)
		_, err = n.Approve(t.Context(), lead(), id, Approval{})
		requireError(t, err, api.CodeNotFound, "after 7 days")
		time.Sleep(cleanInterval + time.Second)
		require.Zero(t, n.count(Collection)+n.count(CollectionProgress)+n.count(appconfig.CollectionProposed))
		require.Len(t, n.history(t, 0), 1)
	})
}

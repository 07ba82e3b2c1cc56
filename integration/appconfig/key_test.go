//go:build !race

package appconfig

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// dataKeyBytes returns the size of the sealed data key in a backup, which is larger while it has a former key too.
func dataKeyBytes(t *testing.T, n *Node) (size int) {
	t.Helper()
	Eventually(t, Secs(60), func() error {
		r, err := n.TryRaw(http.MethodGet, "/rollcall/v1/snapshot", "", "")
		if err != nil {
			return err
		}
		found := regexp.MustCompile(`(?s)data-key.{1,32}\{[^}]*"secret":"([^"]+)"`).FindStringSubmatch(r.Body)
		if found == nil {
			return fmt.Errorf("the answer with status %d has no data key", r.Status)
		}
		size = len(found[1])
		return nil
	})
	return size
}

func TestRotateKey_NodeIsKilledInTheMiddle(t *testing.T) {
	Long(t)
	t.Parallel()
	const configs, size = 60, 40 << 10
	ForEachVictim(t, func(t *testing.T, nodes int, role string) {
		t.Helper()
		r := NewRestoreTrial(t, nodes)
		for k := range 2 * configs {
			PublishSoon(t, r.Nodes[0], fmt.Sprint("c", k%configs), RandomText(k, size))
		}
		oneKey := dataKeyBytes(t, r.Nodes[0])
		for round, interrupted := 1, false; !interrupted; round++ {
			require.Less(t, round, 10, "each replacement was complete before the kill")
			victim := r.Victim(t, role)
			doneCh := make(chan struct{})
			go func() {
				defer close(doneCh)
				_, _ = victim.TryRaw(http.MethodPost, "/rollcall/v1/configs/key", "", "")
			}()
			require.Eventually(t, func() bool { return auditedKeys(victim) >= round }, Secs(60), Secs(0.002))
			victim.Kill(t)
			<-doneCh
			if nodes == 1 {
				r.StartAll(t)
			}
			survivor := r.Running()[0]
			interrupted = dataKeyBytes(t, survivor) > oneKey
			require.Equal(t, RandomText(configs+7, size), ConfigAt(t, survivor, "c7"))
			PublishSoon(t, survivor, "meanwhile", fmt.Sprint(round))
			require.Eventually(t, func() bool {
				return dataKeyBytes(t, survivor) <= oneKey
			}, Secs(120), Secs(2), "the previous key is still there")
			r.StartAll(t)
		}
		for k := range configs {
			n, id := r.Nodes[k%nodes], fmt.Sprint("c", k)
			require.Equal(t, RandomText(configs+k, size), ConfigAt(t, n, id))
			require.Contains(t, n.Do(t, http.MethodGet, "/rollcall/v1/appconfig/versions",
				Params{"dataId": id, "group": ConfigGroup}).Body, RandomText(k, size))
		}
		require.Equal(t, "replaced\n", r.Nodes[0].RequireTool(t, "appconfig", "rotate-key"))
	})
}

// auditedKeys returns the number of replacements that have begun; 0 if the node does not answer.
func auditedKeys(n *Node) int {
	r, _ := n.TryRaw(http.MethodGet, "/rollcall/v1/audit", "kind=key", "")
	return strings.Count(r.Body, `"replaced"`)
}

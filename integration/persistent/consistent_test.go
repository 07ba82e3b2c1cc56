package persistent

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// Each write is shown at once by a consistent read on the other nodes, in every
// kind of read.
func TestConsistent_ReadsShowWhatOtherNodesTook(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		behind := 0 // plain reads that did not show the write yet
		for n := range 90 {
			at, s := c.Nodes[n%3], Service{Name: fmt.Sprintf("s-%d", n)}
			address := s.At("10.0.0.1", n+1)
			Register(t, at, address.With(Params{"ephemeral": "false"}))
			for k, node := range c.Nodes {
				if node == at {
					continue
				}
				if len(List(t, node, s.Params()).Hosts) == 0 {
					behind++
				}
				switch (n/3 + k) % 4 {
				case 0:
					require.Len(t, List(t, node, Consistent(s.Params())).Hosts, 1)
				case 1:
					r := node.Do(t, http.MethodGet, V1Instance, Consistent(address))
					require.Equal(t, http.StatusOK, r.Status, r.Body)
				case 2:
					r := node.Do(t, http.MethodGet, V2Service, Consistent(s.Params()))
					require.Equal(t, http.StatusOK, r.Status, r.Body)
				default:
					out := node.RequireTool(t, "instance", "list", s.Name, "--consistent")
					require.Contains(t, out, "10.0.0.1:"+strconv.Itoa(n+1))
				}
			}
			Deregister(t, at, address.With(Params{"ephemeral": "false"}))
			for _, node := range c.Nodes {
				require.Empty(t, List(t, node, Consistent(s.Params())).Hosts)
			}
		}
		t.Logf("%d of 180 plain reads were behind", behind)
		require.Contains(t, c.Nodes[2].RequireTool(t, "service", "list", "--consistent"), "s-89")
	})
}

// A paused leader does not know that another node has replaced it.
func TestConsistent_AFormerLeaderShowsWhatItMissed(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	for n := range 3 {
		former := c.AwaitLeader(t)
		others := c.Followers(t)
		s := Service{Name: fmt.Sprintf("s-%d", n)}
		former.Pause(t)
		Eventually(t, Secs(10), func() error {
			r, err := others[0].TryRaw(http.MethodPost, V1Instance,
				s.At("10.0.0.1", 80).With(Params{"ephemeral": "false"}).Encode(), "")
			if err == nil && r.Status != http.StatusOK {
				err = fmt.Errorf("status %d: %s", r.Status, r.Body)
			}
			return err
		})
		former.Resume(t)
		require.Len(t, List(t, former, Consistent(s.Params())).Hosts, 1)
	}
}

func TestConsistent_WithoutALeader(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		Within(t, Secs(6), func() (slowest time.Duration) {
			c := StartCluster(t, 3)
			s := Service{Name: "kept"}
			Register(t, c.Nodes[0], s.At("10.0.0.1", 80).With(Params{"ephemeral": "false"}))
			c.Settle(t)
			for _, node := range c.Nodes[1:] {
				node.Kill(t)
			}
			for range 2 { // at once, and when the node knows
				began := time.Now()
				r := c.Nodes[0].Do(t, http.MethodGet, V1List, Consistent(s.Params()))
				require.Equal(t, http.StatusServiceUnavailable, r.Status, r.Body)
				require.Contains(t, r.Body, "no leader")
				slowest = max(slowest, time.Since(began))
				t.Logf("refused after %v", time.Since(began))
				RequireHosts(t, c.Nodes[0], s, "10.0.0.1:80")
			}
			_, stderr, code := c.Nodes[0].Tool(t, "instance", "list", "kept", "--consistent")
			require.Equal(t, 1, code)
			require.Contains(t, stderr, "no leader")
			return slowest
		})
	})
}

// Each write depends on one that another node has just acknowledged.
func TestConsistent_WritesKnowWhatOtherNodesTook(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		for n := range 60 {
			at, next := c.Nodes[n%3], c.Nodes[(n+1+n/3%2)%3]
			s := Service{Name: fmt.Sprintf("s-%d", n)}
			address := Persistent(s.At("10.0.0.1", 80))
			Register(t, at, address)
			Update(t, next, address.With(Params{"weight": "3"}))
			Register(t, at, Persistent(s.At("10.0.0.2", 80)))
			Deregister(t, next, Persistent(s.At("10.0.0.2", 80)))
			require.Equal(t, []string{"10.0.0.1:80"}, List(t, at, Consistent(s.Params())).Addrs(),
				"a deregistration was answered with ok and did nothing")
			settings := Service{Name: fmt.Sprintf("t-%d", n)}
			CreateService(t, at, settings, nil)
			require.Equal(t, http.StatusBadRequest, next.Do(t, http.MethodPost, V1Service, settings.Params()).Status,
				"it exists")
			RequireOK(t, next.Do(t, http.MethodPut, V1Service, settings.Params().With(Params{"protectThreshold": "0.5"})))
			RequireOK(t, at.Do(t, http.MethodDelete, V1Service, settings.Params()))
			CreateService(t, next, settings, Params{"protectThreshold": "0.7"})
			unchecked := Params{"clusterName": "DEFAULT", "checkPort": "80", "useInstancePort4Check": "true", "healthChecker": `{"type":"NONE"}`}
			RequireOK(t, at.Do(t, http.MethodPut, V1Cluster, settings.Params().With(unchecked)))
			var shown struct {
				Threshold float64 `json:"protectThreshold"`
			}
			next.Do(t, http.MethodGet, V1Service, Consistent(settings.Params())).JSON(t, &shown)
			require.InDelta(t, 0.7, shown.Threshold, 0)
			RequireOK(t, next.Do(t, http.MethodPut, V1Cluster, s.Params().With(unchecked)))
			RequireOK(t, at.Do(t, http.MethodPut, V1Health, s.At("10.0.0.1", 80).With(Params{"healthy": "false"})))
		}
	})
}

package compat

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	_ "rollcall/cmd/rollcall/inprocess"
	"rollcall/integration"
	"rollcall/internal/testing/simulation"
)

func TestMain(m *testing.M) {
	if simulation.Active() { // it leaves goroutines behind
		os.Exit(m.Run())
	}
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		integration.RemoveBinary()
		os.Exit(code)
	}))
}

// ownGroups change or count something over the whole server: each has a node to
// itself, and its scenarios run in their order.
func ownGroups() map[string]bool {
	return map[string]bool{"http-switches": true, "http-prometheus": true, "grpc-fuzzy-limits": true, "http-auth": true, "grpc-auth": true, "config-auth": true}
}

// golden is all that a replay needs.
type golden struct {
	recordings []Recording
	readings   Readings
	reach      Reach
	unknown    bool // see Player
}

func loadGolden(t *testing.T) golden {
	t.Helper()
	recordings, err := LoadRecordings("testdata")
	require.NoError(t, err)
	readings, err := LoadReadings(filepath.Join("testdata", "readings.json"))
	require.NoError(t, err)
	reach, err := LoadReach(filepath.Join("testdata", "reach.json"), recordings)
	require.NoError(t, err)
	return golden{recordings: recordings, readings: readings, reach: reach}
}

// playedAs names the earlier version whose recording of the same requests
// stands for this one, "" if there is none: either answer will do, so one
// replay is enough.
func (g golden) playedAs(version, group string, scenario Scenario) string {
	for _, r := range g.recordings {
		if r.Group != group || r.Version >= version {
			continue
		}
		if other, ok := find(g.recordings, group, r.Version, scenario.Name); ok && sameRequests(scenario, other) {
			return r.Version
		}
	}
	return ""
}

// TestGolden plays recordings of real servers against a simulated node. The subtests are the groups.
//
//	ROLLCALL_TEST_ADDR=host:port  plays against a running node
//	ROLLCALL_TEST_OWN=1           that node may also be used by the groups that change the whole server
//	COMPAT_ALL=1                  plays both versions where one stands for the other
//	COMPAT_CHECK_STALE=1          also plays unsupported scenarios; one that passes is a failure
func TestGolden(t *testing.T) {
	g := loadGolden(t)
	groups := make(map[string][]Recording)
	for _, r := range g.recordings {
		if g.anyPlayed(r) {
			groups[r.Group] = append(groups[r.Group], r)
		}
	}
	for group, recordings := range groups {
		play := func(t *testing.T) {
			for _, r := range recordings {
				g.playRecording(t, r)
			}
		}
		t.Run(group, func(t *testing.T) {
			switch {
			case os.Getenv("ROLLCALL_TEST_ADDR") == "":
				integration.Simulate(t, play)
			case ownGroups()[group] && os.Getenv("ROLLCALL_TEST_OWN") != "1":
				t.Skip("needs a node of its own")
			default:
				play(t)
			}
		})
	}
}

// settingsOf returns the flags of the node for a group.
func settingsOf(group string) []string {
	open := []string{"--auth", "observe"} // most were recorded without a login
	if !simulation.Active() {             // on a busy machine, calls that follow each other at once are some time apart
		open = append(open, "--linger", "2s")
	}
	switch {
	case strings.HasSuffix(group, "-auth"):
		return nil
	case ownGroups()[group], group == "http-service", group == "grpc-subscribe": // some wait for a health check
		return open
	}
	// Nacos believes the X-Forwarded-For of any client, as in the recording config-beta.
	return append(open, "--check-deny", "0.0.0.0/0", "--trusted-proxies", "127.0.0.1")
}

func (g golden) playRecording(t *testing.T, r Recording) {
	t.Helper()
	target := nodeAddr(t, integration.WithArgs(settingsOf(r.Group)...))
	if r.Group == "grpc-auth" {
		makeAdmin(t, target)
	}
	g.playScenarios(t, r, target)
	if !ownGroups()[r.Group] && r.Version == "2.5.1" && strings.Contains(r.Group, "grpc") {
		only := golden{[]Recording{r}, g.readings, g.reach, true} // no answer of 3.0.3 will do
		only.playScenarios(t, r, target)
	}
}

// makeAdmin creates the administrator that the recordings log in as.
func makeAdmin(t *testing.T, target Target) {
	t.Helper()
	node := integration.NodeAt(target.Host, target.HTTPPort)
	a := node.Do(t, "POST", "/nacos/v1/auth/users/admin", integration.Params{"password": "Golden-Pass-1"})
	require.Equal(t, 200, a.Status, a.Body)
}

// anyPlayed reports whether a node is needed at all.
func (g golden) anyPlayed(recording Recording) bool {
	return os.Getenv("COMPAT_CHECK_STALE") == "1" || slices.ContainsFunc(recording.Scenarios, func(s Scenario) bool {
		reason, _ := g.reach.Reason(recording.Group, recording.Version, s.Name)
		return reason == ""
	})
}

func (g golden) playScenarios(t *testing.T, recording Recording, target Target) {
	t.Helper()
	var playing sync.WaitGroup
	defer playing.Wait()
	for _, scenario := range recording.Scenarios {
		if os.Getenv("COMPAT_ALL") != "1" && g.playedAs(recording.Version, recording.Group, scenario) != "" {
			continue
		}
		script, err := NewScript(g.recordings, g.readings, recording.Group, recording.Version, scenario)
		require.NoError(t, err)
		reason, byName := g.reach.Reason(recording.Group, recording.Version, scenario.Name)
		if reason != "" && os.Getenv("COMPAT_CHECK_STALE") != "1" {
			continue
		}
		playing.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			player := NewPlayer(target)
			player.nameless = true
			player.unknown, player.happened["unknown client"] = g.unknown, g.unknown
			switch err := player.Play(ctx, script); {
			case err != nil && reason == "":
				t.Errorf("unknown client: %v: %v", g.unknown, err)
			case err != nil, reason == "":
			case byName:
				t.Errorf("%s passes: take it out of testdata/reach.json (%s)", script.Name(), reason)
			default:
				t.Logf("%s passes, though its group is out of reach (%s)", script.Name(), reason)
			}
		})
		if ownGroups()[recording.Group] {
			playing.Wait()
		}
	}
}

package compat

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"rollcall/integration"
	"rollcall/integration/internal/rerun"
)

func TestMain(m *testing.M) {
	flag.Parse()
	// Nearly all of a replay is waiting, so many scenarios go side by side unless
	// the command line says otherwise.
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if !given {
		_ = flag.Set("test.parallel", "256")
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
	unknown    bool             // see Player
	turns      <-chan time.Time // each tick starts one of the parallel scenarios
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

// TestGolden plays recordings of real servers against a node, which takes two minutes of
// waiting. So it runs only when -run names it, as make test-cluster does. The subtests are
// group/version/scenario.
//
//	ROLLCALL_TEST_ADDR=host:port  plays against a running node
//	ROLLCALL_TEST_OWN=1           that node may also be used by the groups that change the whole server
//	ROLLCALL_BINARY=path          starts this binary instead of building one
//	COMPAT_ALL=1                  plays both versions where one stands for the other
//	COMPAT_CHECK_STALE=1          also plays unsupported scenarios; one that passes is a failure
func TestGolden(t *testing.T) {
	if flag.Lookup("test.run").Value.String() == "" {
		t.Skip("SKIP: make test-cluster runs this test")
	}
	g := loadGolden(t)
	// Hundreds of scenarios that begin at once delay each other's calls by more than the grace period.
	g.turns = time.Tick(50 * time.Millisecond)
	// Most were recorded without a login. On a busy machine, calls that follow each other at once are
	// some time apart.
	open := integration.WithArgs("--auth", "observe", "--linger", "2s")
	checking := nodeAddr(t, open)
	// On a busy machine, health checks find closed ports before a recording is over. Some recordings of
	// these two groups wait for it.
	// Nacos believes the X-Forwarded-For of any client, as in the recording config-beta.
	shared := nodeAddr(t, open, integration.WithArgs("--check-deny", "0.0.0.0/0", "--trusted-proxies", "127.0.0.1"))
	for _, recording := range g.recordings {
		t.Run(recording.Group, func(t *testing.T) {
			if !ownGroups()[recording.Group] {
				t.Parallel()
				target := shared
				if recording.Group == "http-service" || recording.Group == "grpc-subscribe" {
					target = checking
				}
				t.Run(recording.Version, func(t *testing.T) {
					t.Parallel()
					g.playGroup(t, recording, target, true)
				})
				if recording.Version == "2.5.1" && strings.Contains(recording.Group, "grpc") {
					t.Run("unknown", func(t *testing.T) {
						t.Parallel()
						only := golden{[]Recording{recording}, g.readings, g.reach, true, g.turns} // no answer of 3.0.3 will do
						only.playGroup(t, recording, target, true)
					})
				}
				return
			}
			given := os.Getenv("ROLLCALL_TEST_ADDR") != ""
			if !given {
				t.Parallel()
			}
			t.Run(recording.Version, func(t *testing.T) {
				if given && os.Getenv("ROLLCALL_TEST_OWN") != "1" {
					t.Skip("needs a node of its own")
				}
				if !g.anyPlayed(recording) {
					t.Skip("out of reach: " + g.reach.Groups[recording.Group])
				}
				options := []integration.Option{open}
				if strings.HasSuffix(recording.Group, "-auth") {
					options = nil
				}
				target := nodeAddr(t, options...)
				if recording.Group == "grpc-auth" {
					makeAdmin(t, target)
				}
				g.playGroup(t, recording, target, false)
			})
		})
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

func (g golden) playGroup(t *testing.T, recording Recording, target Target, parallel bool) {
	t.Helper()
	for _, scenario := range recording.Scenarios {
		if os.Getenv("COMPAT_ALL") != "1" && g.playedAs(recording.Version, recording.Group, scenario) != "" {
			continue
		}
		t.Run(scenario.Name, func(t *testing.T) {
			script, err := NewScript(g.recordings, g.readings, recording.Group, recording.Version, scenario)
			require.NoError(t, err)
			reason, byName := g.reach.Reason(recording.Group, recording.Version, scenario.Name)
			if reason != "" && os.Getenv("COMPAT_CHECK_STALE") != "1" {
				t.Skip("out of reach: " + reason)
			}
			if parallel {
				t.Parallel()
				<-g.turns
			}
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			player := NewPlayer(target)
			player.nameless = true
			player.unknown, player.happened["unknown client"] = g.unknown, g.unknown
			err = player.Play(ctx, script)
			switch {
			case reason == "":
				require.NoError(rerun.IfTimeout(t, err), err)
			case err != nil:
				t.Skipf("out of reach: %s\n%v", reason, err)
			case byName:
				t.Errorf("%s passes: take it out of testdata/reach.json (%s)", script.Name(), reason)
			default:
				t.Logf("%s passes, though its group is out of reach (%s)", script.Name(), reason)
			}
		})
	}
}

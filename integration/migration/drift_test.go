//go:build linux && !race

package migration

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/naming"
)

// drift changes two linked registries, and watches their differences.
type drift struct {
	here, there *driftSide
	random      *rand.Rand
	migration   []string // the command line
	limit       time.Duration
	listedAt    map[int]time.Time // when an instance was last listed at its own side
	calls       int
}

func TestDrift_TwoSites(t *testing.T) {
	t.Parallel()
	there := StartNode(t)
	password := there.AddUser(t, "nacos", "ROLE_ADMIN")
	startDrift(t, &moveSide{name: "there", nodes: []*Node{there}}, "shop", "nacos", password).run(t)
}

// TestDrift_RealNacos has the variables of [TestMove_RealNacos]. Nacos must require credentials, and run with
// nacos.core.auth.caching.enabled=false.
func TestDrift_RealNacos(t *testing.T) {
	Long(t)
	Alone(t)
	user, password := os.Getenv("ROLLCALL_TEST_NACOS_USER"), os.Getenv("ROLLCALL_TEST_NACOS_PASSWORD")
	if user == "" {
		t.Skip("SKIP: set ROLLCALL_TEST_NACOS, ROLLCALL_TEST_NACOS_USER and ROLLCALL_TEST_NACOS_PASSWORD")
	}
	namespace := UniqueName(t)
	d := startDrift(t, openNacosSide(t, namespace, user, password), namespace, user, password)
	// Nacos suspects a connection after 20 s, in rounds that wait 5 s for answers and then pause for 3 s. A
	// connection that just misses a round ends after 33 s.
	d.there.slack = 5 * time.Second
	d.run(t)

	// A Rollcall site gives out no password hashes, so only these users can be migrated.
	for _, change := range []struct {
		at           *driftSide
		method, path string
	}{{d.there, "PUT", "users"}, {d.here, "PUT", "users"}, {d.there, "DELETE", "roles"}, {d.there, "DELETE", "users"}} {
		name := d.there.addUser(t)
		d.migrate(t)
		require.NotContains(t, d.migrate(t), name)
		p := Params{"username": name, "role": namespace, "newPassword": "green-ladder-58"}
		change.at.call(t, change.method, "auth/"+change.path, p)
		require.Contains(t, d.migrate(t), name, "%s %s at %s", change.method, change.path, change.at.name)
	}
}

func startDrift(t *testing.T, there *moveSide, namespace, user, password string) *drift {
	t.Helper()
	d := &drift{
		random: rand.New(rand.NewPCG(TestSeed(t), 2)), listedAt: make(map[int]time.Time), limit: 30 * time.Second,
		migration: []string{
			"migrate", "--from", there.nodes[0].Addr(), "--username", user, "--password-file", TextFile(t, password),
		},
	}
	here := &moveSide{name: "here"}
	if FullSize() {
		here.nodes = StartCluster(t, 3).Nodes
	} else {
		here.nodes = []*Node{StartNode(t)}
		d.limit *= 2 // the machine may be busy, and a fault of the product lasts until the repair
	}
	d.here, d.there = newDriftSide(t, here, namespace), newDriftSide(t, there, namespace)
	return d
}

// migrate returns the output. Obstacles are expected.
func (d *drift) migrate(t *testing.T) string {
	t.Helper()
	out, notes, code := d.here.nodes[0].Tool(t, slices.Clone(d.migration)...)
	require.LessOrEqual(t, code, 1, notes)
	require.NotEmpty(t, out, notes)
	return out + notes
}

func (d *drift) run(t *testing.T) {
	t.Helper()
	sides := [2]*driftSide{d.here, d.there}
	d.there.publish(t, "first")
	d.there.override(t, d.there, 1, Params{"weight": "5"})
	d.migrate(t)
	links := []*driftLink{startDriftLink(t, sides), startDriftLink(t, sides)}
	d.converge(t, "start")
	faults := []string{"kill", "freeze", "partition", "partition", "lockout", "lockout"}
	for _, n := range d.random.Perm(len(faults)) {
		step := faults[n] + " " + sides[n%2].name
		link := links[d.random.IntN(2)]
		d.differences(t) // notes that the instances were still listed after the last wait
		repair := link.harm(t, faults[n], n%2)
		for _, s := range sides {
			s.replace(t, 0)
			s.override(t, s, 1, Params{"weight": strconv.Itoa(d.random.IntN(4)), "enabled": fmt.Sprint(d.random.IntN(3) > 0)})
		}
		d.there.publish(t, step)
		d.converge(t, step)
		repair()
		d.migrate(t)
		subject, align := d.editCopy(t, n)
		d.converge(t, "edit of "+subject, subject)
		align()
		d.converge(t, "repair")
		Eventually(t, time.Minute, func() error { // the next fault needs a working partner
			if problems := d.problems(t); len(problems) > 0 || !link.monitor.Ready() {
				return fmt.Errorf("the link is not ready, or status still has %+v", problems)
			}
			return nil
		})
	}
	t.Logf("%d calls", d.calls)
}

// editCopy makes a change that a link must not undo.
func (d *drift) editCopy(t *testing.T, kind int) (subject string, align func()) {
	t.Helper()
	if kind%3 == 0 {
		d.here.publish(t, "edited here")
		return "shop", func() { d.here.publish(t, d.there.content(t)) }
	}
	at, owner := d.here, d.there
	if kind%3 == 1 {
		at, owner = owner, at
	}
	at.override(t, owner, 2, []Params{{"weight": "9"}, {"enabled": "false"}}[kind/3])
	return owner.name, func() { owner.replace(t, 2) }
}

func (d *drift) problems(t *testing.T) []api.Problem {
	t.Helper()
	var o api.Overview
	d.here.nodes[0].Do(t, "GET", "/rollcall/v1/overview", nil).JSON(t, &o)
	return o.Problems
}

// differences compares both sides, and lets the application of each side call the service of the other.
func (d *drift) differences(t *testing.T) map[string]string {
	t.Helper()
	found := make(map[string]string)
	for owner, other := range map[*driftSide]*driftSide{d.here: d.there, d.there: d.here} {
		own, copies := owner.weights(t, owner), other.weights(t, owner)
		if !maps.Equal(own, copies) {
			found[owner.name] = fmt.Sprint(own, " is copied as ", copies)
		}
		for port := range own {
			d.listedAt[port] = time.Now()
		}
		i, err := other.app.Select(t.Context(), naming.ServiceKey{Name: owner.name}, "")
		require.NoError(t, err, "a call to %s", owner.name)
		d.calls++
		if listed, known := d.listedAt[i.Port]; known && i.Port != owner.ports[1] { // that one may just have been enabled
			require.Less(t, time.Since(listed), d.limit+other.slack, "a call went to %d, which %s does not list", i.Port, owner.name)
		}
	}
	if here, there := d.here.content(t), d.there.content(t); here != there {
		found["shop"] = there + " is copied as " + here
	}
	return found
}

// converge requires that the sides become equal, except for the edited subjects, which status must show.
func (d *drift) converge(t *testing.T, step string, edited ...string) {
	t.Helper()
	began := time.Now()
	differedAt := began
	for time.Since(differedAt) < 2*time.Second {
		Pause(t, 250*time.Millisecond)
		asked, found := time.Now(), d.differences(t)
		for _, subject := range edited {
			if slices.ContainsFunc(d.problems(t), func(p api.Problem) bool { return p.Service+p.DataID == subject }) {
				delete(found, subject)
			}
		}
		for subject := range found {
			differedAt = time.Now()
			limit := d.limit
			if subject == d.here.name { // the other side has these copies
				limit += d.there.slack
			}
			require.Less(t, asked.Sub(began), limit, "%s: %v", step, found)
		}
	}
	t.Logf("%s: %v", step, differedAt.Sub(began).Round(time.Second))
}

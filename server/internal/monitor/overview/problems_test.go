package overview

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/service/checks"
)

func TestOldDrains_CountRegisteredInstancesWithoutAnEnd(t *testing.T) {
	now := time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)
	s := &naming.Service{Key: naming.ServiceKey{Namespace: "test", Group: "g", Name: "my orders"}, Overrides: map[naming.InstanceKey]*naming.Override{}}
	for port, d := range []naming.Drained{
		{Since: now.Add(-59 * time.Minute)},
		{Since: now.Add(-2 * time.Hour)},
		{Since: now.Add(-3 * time.Hour), By: "ops"},
		{Since: now.Add(-4 * time.Hour), Until: now.Add(time.Hour)},
	} {
		i := naming.NewRegistration("::1", port)
		s.Instances, s.Overrides[i.Key()] = append(s.Instances, &i), &naming.Override{Enabled: new(false), Drained: &d}
	}
	problems := oldDrains(s, now)
	require.Len(t, problems, 1)
	require.Equal(t, "g@@my orders in namespace test: 2 instances drained for over an hour, [::1]:2 since 2030-01-02T09:00:00Z by ops", problems[0].Text)
	require.Equal(t, "stop the instance, or run `rollcall instance undrain 'my orders' --group g -n test '[::1]:2'`", problems[0].Remedy)
	s.Instances = s.Instances[:1]
	require.Empty(t, oldDrains(s, now))
}

func TestCheckProblems_AreSummedFilteredAndBounded(t *testing.T) {
	var troubles []checks.Trouble
	for n := range 2 * 14 { // two nodes
		troubles = append(troubles, checks.Trouble{Service: naming.ServiceKey{Name: fmt.Sprint("db", n/2)}, State: api.CheckUnreachable, Instances: 1})
	}
	problems := shorten(checkProblems(troubles, naming.VisibleIf(func(k naming.ServiceKey) bool {
		return k.Name != "db0"
	})))
	require.Len(t, problems, maxNamed+1)
	require.Equal(t, "db1", problems[0].Service)
	require.Equal(t, 2, problems[0].Count)
	require.Equal(t, "services with checks that are unreachable: 3 more", problems[maxNamed].Text)
}

func TestOutageProblems_AreFilteredAndBounded(t *testing.T) {
	var s share
	for n := range 14 {
		r := history.Report{Callers: []uint64{1, 2}}
		r.Downtime.Service.Name = fmt.Sprint("db", n)
		s.Outages = append(s.Outages, r)
	}
	problems := shorten(outageProblems([]fanout.Answer[share]{
		{Node: "n1", Value: s},
	}, naming.VisibleIf(func(k naming.ServiceKey) bool {
		return k.Name != "db0"
	})))
	require.Len(t, problems, maxNamed+1)
	require.Equal(t, "db1", problems[0].Service)
	require.Equal(t, 2, problems[0].Count)
	require.Equal(t, 3, problems[maxNamed].Count)
}

func TestIncompleteProblems_ListNodesThatAreNotKnownToBeDown(t *testing.T) {
	nodes := []api.NodeState{{Name: "up", Alive: true, Role: "follower"}, {Name: "down"}}
	require.Empty(t, incompleteProblems([]string{"down"}, nodes))
	problems := incompleteProblems([]string{"down", "unlisted", "up"}, nodes)
	require.Len(t, problems, 1)
	require.Equal(t, api.SeverityWarning, problems[0].Severity, "status --wait must succeed beside legacy nodes")
	require.Contains(t, problems[0].Text, "no report from unlisted, up:")
}

func TestMarkUnreachable_BelievesTheReadyPeers(t *testing.T) {
	t.Parallel()
	nodes := []api.NodeState{
		{Name: "n1", Alive: true, Ready: true}, {Name: "n2", Alive: true, Ready: true}, {Name: "starting", Alive: true}, {Name: "down"},
	}
	markUnreachable(membersOf(nodes), []fanout.Answer[share]{
		{Node: "n2", Value: share{Unreached: []string{"n1", "down"}}}, {Node: "starting", Value: share{Unreached: []string{"n1", "n2"}}},
	})
	require.Contains(t, nodes[0].Unreachable, "does not answer n2 at")
	require.Empty(t, nodes[1].Unreachable+nodes[3].Unreachable)
}

func TestMarkedNodes_HaveCodedReasons(t *testing.T) {
	t.Parallel()
	nodes := []api.NodeState{{Name: "n1", Alive: true, Ready: true, Voter: true}, {Name: "n2", Alive: true, Ready: true, Voter: true}}
	shares := []fanout.Answer[share]{{Node: "n2", Value: share{Unreached: []string{"n1"}, Recovering: true, Auth: "observe"}}}
	members := membersOf(nodes)
	markUnreachable(members, shares)
	markRecovering(members, shares)
	problems, mayFail := judge(members)
	o := summarize(nodes, mayFail, problems)
	_, settings := observing(shares)
	mentionSettings(&o, settings)
	require.Len(t, o.Problems, 2)
	require.Equal(t, "node.some-peers", o.Problems[0].TextMessage.Decode().Parts["reason"][0].Code)
	require.Equal(t, "node.recovering", o.Problems[1].TextMessage.Decode().Parts["reason"][0].Code)
	require.Equal(t, "The cluster is degraded: n1 does not answer n2 at its gossip port or its peer port. "+
		"Note that --auth observe is set on n2.", o.Summary)
	require.Equal(t, o.Summary, message.Text(o.SummaryMessage))
}

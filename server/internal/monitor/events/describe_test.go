package events

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/service/checks"
)

// summary returns the newest events as lines, oldest first.
func (n *node) summary(t *testing.T, since time.Time) string {
	t.Helper()
	var lines []string
	for _, e := range n.all(t, api.EventQuery{Since: since}) {
		lines = append([]string{strings.Join([]string{string(e.Kind), e.Old, e.New, e.Text}, "|")}, lines...)
	}
	return strings.Join(lines, "\n")
}

func TestLog_RemovalsHaveTheirCause(t *testing.T) {
	n := alone(t)
	n.heartbeat = time.Unix(1e9, 0).UTC()
	for cause, kind := range map[consistency.Cause]api.EventKind{
		consistency.CauseClient: api.EventDeregistered, consistency.CauseOperator: api.EventDeregistered, consistency.CauseReplaced: api.EventReplaced,
		consistency.CauseHeartbeatExpired: api.EventExpired, consistency.CauseConnectionClosed: api.EventConnectionLost, consistency.CauseNodeLost: api.EventOrphanRemoved,
	} {
		n.Watch(change("orders", int(cause), cause))
		got := n.all(t, api.EventQuery{Address: ipOf(int(cause))})
		require.Len(t, got, 1)
		require.Equal(t, kind, got[0].Kind)
		require.Equal(t, cause.String(), got[0].Cause)
		require.Equal(t, kind == api.EventExpired, got[0].LastHeartbeat.Equal(n.heartbeat))
	}
	n.Watch(change("orders", 99, consistency.CauseRegisteredElsewhere))
	require.Empty(t, n.all(t, api.EventQuery{Address: ipOf(99)}))
}

func TestDifference_NamesEachChangedField(t *testing.T) {
	before := naming.NewRegistration("127.0.0.1", 80)
	after := before.With(func(i *naming.Registration) { i.Weight = 0.5 })
	from, to := difference(instanceFields(&before), instanceFields(after))
	require.Equal(t, "weight=1 | weight=0.5", from+" | "+to)
	after.Metadata = naming.MetadataOf(map[string]string{"apiKey": "hunter2"})
	from, to = difference(instanceFields(&before), instanceFields(after))
	require.Equal(t, "weight=1 | metadata.apiKey=****** weight=0.5", from+" | "+to)
}

func TestLog_DescribesRecordsWithoutSecrets(t *testing.T) {
	dir := t.TempDir()
	n := cluster{}.start(t, "n1", dir)
	svc := key("orders")
	i := naming.NewRegistration("127.0.0.1", 80)
	i.Ephemeral = false
	require.NoError(t, n.router.Direct().Publish(t.Context(), consistency.Publication{
		Service: svc, Publisher: "p", Instances: []*naming.Registration{&i},
	}))
	override, verdict := consistency.OverrideKey(svc, i.Key()), consistency.VerdictKey(svc, i.Key())
	settings := consistency.RecordKey{Collection: consistency.CollectionSettings, Service: svc}
	clusters := consistency.RecordKey{Collection: consistency.CollectionClusters, Service: svc, Name: "DEFAULT"}
	for _, step := range []struct {
		key         consistency.RecordKey
		value, want string
	}{
		{override, `{"weight":5}`, "changed|weight=1|weight=5|override"},
		{override, `{"weight":5,"by":"anna"}`, ""},
		{override, `{"weight":5,"enabled":false,"drained":{"reason":"deploy"}}`, "drained|enabled=true|enabled=false|deploy"},
		{override, `{"weight":5,"enabled":false,"drained":{"reason":"deploy","until":"2100-01-02T03:04:05Z"}}`, "drained|||until 2100-01-02T03:04:05Z: deploy"},
		{override, `{"weight":5}`, "undrained|enabled=false|enabled=true|"},
		{override, `{"weight":5,"metadata":{"db.password":"hunter2","url":"a://u:hunter2@h","v":"2"}}`, "changed||metadata.db.password=****** metadata.url=****** metadata.v=2|override"},
		{override, "-", "override-ended|metadata.db.password=****** metadata.url=****** metadata.v=2 weight=5|weight=1|"},
		{verdict, "", ""},
		{settings, `{"protectThreshold":0.5}`, "service-created||protectThreshold=0.5|"},
		{verdict, `{"reason":"refused","nodes":"n1 n3"}`, "unhealthy|||refused (seen by n1 n3)\nprotected|||the share of healthy instances is at most the threshold 0.5: clients see unhealthy instances as healthy"},
		{verdict, `{"reason":"refused","registered":5}`, ""},
		{verdict, `{"healthy":true}`, "healthy|||\nunprotected|||clients see the actual health again"},
		{settings, `{"protectThreshold":0.1}`, "service-changed|protectThreshold=0.5|protectThreshold=0.1|"},
		{
			clusters, `{"checkPort":80,"useInstancePort":true,"checker":{"type":"HTTP","password":"hunter2","headers":"Authorization:hunter2"}}`,
			"service-changed|check=tcp|check=http header=****** password=******|settings of cluster DEFAULT",
		},
		{consistency.RecordKey{Collection: "users", Name: "anna"}, `{"hash":"hunter2"}`, ""},
		{consistency.RecordKey{Collection: "other", Service: svc}, `hunter2`, ""},
		{settings, "-", "service-removed|protectThreshold=0.1||"},
	} {
		began := time.Now()
		require.NoError(t, n.router.Direct().Update(t.Context(), consistency.Update{
			RecordKey: step.key, Value: []byte(step.value), Delete: step.value == "-",
		}))
		require.Equal(t, step.want, n.summary(t, began), step.value)
	}
	n.stop()
	written, err := os.ReadFile(filepath.Join(dir, currentFile))
	require.NoError(t, err)
	require.Contains(t, string(written), "service-removed")
	require.NotContains(t, string(written), "hunter2")
}

func TestLog_TellsAFrozenClientFromAKilledOne(t *testing.T) {
	n := alone(t)
	i := naming.NewRegistration("127.0.0.1", 80)
	n.ClientSilent(key("orders"), []*naming.Registration{&i}, 24100*time.Millisecond)
	got := n.all(t, api.EventQuery{Address: "127.0.0.1:80"})
	require.Len(t, got, 1)
	require.Equal(t, api.EventUnresponsive, got[0].Kind)
	require.Equal(t, "its client has not answered for 24s, so the node has closed the connection", got[0].Text)
}

func TestLog_RecordsFactsOfTheNode(t *testing.T) {
	n := alone(t)
	followed := make(chan api.Event, 16)
	defer n.Follow(func(e api.Event) { followed <- e })()
	n.NodeStarted("n2", 1)
	n.NodeStarted("n2", 1)
	n.PushFailed(push.Failure{Service: key("a")})
	n.PushFailed(push.Failure{Service: key("a"), Dropped: true})
	n.CheckNoticed(checks.Notice{State: api.CheckFrozen})
	n.CheckNoticed(checks.Notice{State: api.CheckDisputed, Result: strings.Repeat("é", 500)})
	for _, kind := range []api.EventKind{api.EventNodeJoined, api.EventPushFailed, api.EventSubscriberDropped, api.EventCheckDisputed} {
		e := <-followed
		require.Equal(t, kind, e.Kind)
		require.LessOrEqual(t, len(e.Text), maxText)
	}
}

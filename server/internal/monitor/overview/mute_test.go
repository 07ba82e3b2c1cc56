package overview

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/naming"
)

func TestMute_CoversOnlyTheAcceptedSubjects(t *testing.T) {
	t.Parallel()
	at := func(about problem.Subject, unnamed int, nodes ...string) finding {
		return finding{group: group{"c", api.SeverityWarning}, about: about, unnamed: unnamed, nodes: nodes}
	}
	file, namespace := problem.Named("file"), problem.Service(naming.ServiceKey{Namespace: "public"})
	orders := problem.Service(naming.ServiceKey{Namespace: "public", Group: "G", Name: "orders"})
	m := readMute(nil)
	m.accept([]finding{at(file, 0, "n1", "n2"), at(orders, 0, "n1"), at(namespace, 5, "n1")}, time.Now().Add(time.Hour))
	muted := func(f finding) bool {
		all := []finding{f}
		m.apply(all, "c")
		return all[0].severity == api.SeverityNotice
	}
	require.True(t, muted(at(file, 0, "n2")))
	require.False(t, muted(at(file, 0, "n2", "n3")), "the fault has reached another node")
	require.False(t, muted(at(problem.Named("other"), 0, "n1")))
	require.True(t, muted(at(orders, 0, "n3")), "the client has moved")
	require.True(t, muted(at(namespace, 4, "n1")))
	require.False(t, muted(at(namespace, 6, "n1")))
}

package overview

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/panics"
)

type faultyNodes struct{}

func (faultyNodes) Nodes() []api.NodeState { return nil }

func (faultyNodes) Survey(context.Context) []api.NodeState { panic("fault") }

func TestReport_PanicOfTheSurvey_EndsOnlyTheRequest(t *testing.T) {
	t.Parallel()
	r := &Reporter{
		from: Sources{Nodes: faultyNodes{}},
		shares: fanout.Register(fanout.New("n1", nil), "overview", func(context.Context, struct{}) (share, error) {
			return share{}, nil
		}),
	}
	err := panics.Catch(func() error {
		r.Report(t.Context(), Reader{Configs: naming.AllVisible(), Services: naming.AllVisible()})
		return nil
	})
	require.ErrorAs(t, err, new(*panics.Error))
}

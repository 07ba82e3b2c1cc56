package render

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/protocol/applied"
	"rollcall/internal/protocol/clienthook"
	"rollcall/naming"
)

// reports records what a view tells the client.
type reports struct {
	clienthook.Client
	held      []*naming.Instance
	mayGetAny bool
}

func (r *reports) PassedOn(_ naming.ServiceKey, list []*naming.Instance) { r.held = list }
func (r *reports) Unapplied(naming.ServiceKey)                           { r.mayGetAny = true }

func TestView_FailingReloadsHoldEveryInstance_InBoundedMemory(t *testing.T) {
	const size = 100
	key := naming.ServiceKey{Name: "orders"}
	told := new(reports)
	in := newInputs(Config{}, sources{}, nil)
	in.hooks = told
	in.services[key] = new(service)
	for round := range 50 {
		var replaced []*naming.Instance
		for n := range size {
			replaced = append(replaced, new(naming.NewInstance("127.0.0.1", 1+round*size+n)))
		}
		v := in.view()
		v.holdAlso(key, replaced)
		v.refuse()
		require.LessOrEqual(t, len(told.held), size+applied.MaxKept)
		require.True(t, told.mayGetAny || len(told.held) == (round+1)*size, "round %d has released an instance", round)
	}
}

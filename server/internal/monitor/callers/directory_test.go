package callers

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server/internal/cluster/fanout"
)

// olderPeer answers as release 8d5923b does, which has no filter by IP address. Its clients are sorted.
type olderPeer []api.Caller

func (olderPeer) Names() []string { return []string{"old"} }

func (p olderPeer) Ask(_ context.Context, _, _ string, question []byte) ([]byte, error) {
	var q clientsQuestion
	if err := json.Unmarshal(question, &q); err != nil {
		return nil, err
	}
	var list api.List[api.Client]
	for _, c := range p {
		if !strings.Contains(c.IP, q.Text) {
			continue
		}
		list.Total++
		if ClientKey(c) > string(q.After) && len(list.Items) < q.Size {
			list.Items = append(list.Items, api.Client{Caller: c})
		}
	}
	return json.Marshal(list)
}

func TestClients_ByIP_IncludesThoseOfAnOlderNode(t *testing.T) {
	peer := olderPeer{{IP: "127.0.0.1", Client: "a"}, {IP: "127.0.0.1", Client: "b"}, {IP: "127.0.0.10", Client: "c"}, {IP: "127.0.0.2", Client: "d"}}
	d := NewDirectory(fanout.New("new", peer), &Callers{node: "new"}, nil, nil)
	for ip, want := range map[string][]string{"127.0.0.1": {"a", "b"}, "127.0.0.2": {"d"}, "127.0.0.3": nil} {
		var got []string
		for after, more := "", true; more; {
			var list api.List[api.Client]
			list, more = d.Clients(t.Context(), api.ClientsQuery{IP: ip, Node: "old"}, after, 1)
			require.Empty(t, list.Missing, ip)
			require.Equal(t, len(want), list.Total, ip)
			for _, c := range list.Items {
				got, after = append(got, c.Client), ClientKey(c.Caller)
			}
		}
		require.Equal(t, want, got)
	}
}

// crowdedPeer has more clients than it lists.
type crowdedPeer struct{ olderPeer }

func (crowdedPeer) Ask(context.Context, string, string, []byte) ([]byte, error) {
	return json.Marshal(api.List[api.Client]{Total: maxOfNode + 1})
}

func TestOfNode_IncompleteList_IsAnError(t *testing.T) {
	d := NewDirectory(fanout.New("new", crowdedPeer{}), &Callers{node: "new"}, nil, nil)
	_, err := d.OfNode(t.Context(), "old")
	require.ErrorContains(t, err, "node old has 100001 clients")
}

package adminapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/server/internal/frontend/web"
)

// flaky is a persistent store that fails the write at which a countdown reaches 0.
type flaky struct {
	follower
	countdown *atomic.Int32
}

func (f flaky) Update(ctx context.Context, u consistency.Update) error {
	if f.countdown.Add(-1) == 0 {
		return consistency.ErrNoLeader
	}
	return f.follower.Update(ctx, u)
}

func (f flaky) Publish(ctx context.Context, p consistency.Publication) error {
	if f.countdown.Add(-1) == 0 {
		return consistency.ErrNoLeader
	}
	return f.follower.Publish(ctx, p)
}

func TestInstances_OneWriteFails_TheAnswerIsAnErrorWithEachOutcome(t *testing.T) {
	const path = " /rollcall/v1/instances?service=a"
	for method, body := range map[string]string{"PATCH": `{"weight":2}`, "DELETE": ""} {
		t.Run(method, func(t *testing.T) {
			n := start(t)
			for port := range 3 {
				registration := fmt.Sprintf(`{"address":"127.0.0.1:%d","ephemeral":false}`, port+1)
				require.Equal(t, http.StatusOK, n.send(t, "POST"+path, nil, web.JSON, registration).status)
			}
			n.failWrite.Store(2)
			r := n.send(t, method+path+"&address=127.0.0.1", nil, web.JSON, body)
			r.requireError(t, http.StatusServiceUnavailable, api.CodeUnavailable, "1 of 3 instances have failed")

			var answer api.InstancesError
			require.NoError(t, json.Unmarshal([]byte(r.body), &answer))
			require.Equal(t, api.ReasonNoLeader, answer.Reason)
			require.Len(t, answer.Items, 3)
			var failed, untouched []string
			for _, item := range answer.Items {
				if item.Error != nil {
					failed = append(failed, item.Address)
				}
			}
			var list api.List[api.Instance]
			require.NoError(t, json.Unmarshal([]byte(n.do(t, "GET"+path, nil, nil).body), &list))
			for _, i := range list.Items {
				if i.Weight == 1 {
					untouched = append(untouched, i.Address)
				}
			}
			require.Len(t, failed, 1)
			require.Equal(t, failed, untouched)

			require.Equal(t, http.StatusOK, n.send(t, method+path+"&address="+failed[0], nil, web.JSON, body).status)
		})
	}
}

func TestPartialFailure_HasTheHighestStatus(t *testing.T) {
	err := partialFailure([]api.InstanceResult{
		{Address: "a:1", Error: &api.Error{Code: api.CodeNotFound, Text: "gone"}},
		{Address: "a:2"},
		{Address: "a:3", Error: &api.Error{Code: api.CodeUnavailable, Text: "no leader"}},
	})
	require.Equal(t, api.CodeUnavailable, translate(err).Code)
	require.EqualError(t, err, "2 of 3 instances have failed, and the others are done; a:3: no leader")
}

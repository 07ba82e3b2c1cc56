package adminapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

// withServices returns an administrator of the services a and b, each with the persistent instance 127.0.0.1:1.
func withServices(t *testing.T) configCaller {
	t.Helper()
	c := startConfigs(t)
	for _, service := range []string{"a", "b"} {
		askConfigs[api.InstanceResult](c, "POST instances?service="+service, `{"address":"127.0.0.1:1","ephemeral":false}`)
	}
	return c
}

func stepOf(service, action string) string {
	return fmt.Sprintf(`{"instances":[{"service":%q,"address":"127.0.0.1:1"}],%s}`, service, action)
}

func (c configCaller) steps(steps ...string) response {
	return c.ask("POST instances/steps", `{"steps":[`+strings.Join(steps, ",")+`]}`)
}

func (c configCaller) weightOf(service string) float64 {
	list := askConfigs[api.List[api.Instance]](c, "GET instances?service="+service, "")
	require.Len(c.t, list.Items, 1)
	return list.Items[0].Weight
}

func TestSteps_OneIsRefused_NoneIsApplied(t *testing.T) {
	c := withServices(t)
	valid := stepOf("a", `"change":{"weight":2}`)
	const otherDrain = `{"instances":[{"service":"b","address":"127.0.0.1:1","ifDrainedSince":"2030-01-02T03:04:05Z"}],` +
		`"undrain":true}`
	for step, status := range map[string]int{
		stepOf("b", `"change":{"weight":-1}`):                  http.StatusBadRequest,
		stepOf("b", `"change":{"healthy":true}`):               http.StatusConflict, // a check decides
		stepOf("b", `"drain":{"for":"soon"}`):                  http.StatusBadRequest,
		stepOf("b", `"drain":{},"undrain":true`):               http.StatusBadRequest,
		stepOf("b", `"change":{"weight":2},"deregister":true`): http.StatusBadRequest,
		stepOf("b", `"undrain":false`):                         http.StatusBadRequest,
		stepOf("a", `"deregister":true`):                       http.StatusBadRequest, // it is named twice
		stepOf("c", `"deregister":true`):                       http.StatusNotFound,
		otherDrain:                                             http.StatusConflict,
	} {
		r := c.steps(valid, step)
		require.Equal(t, status, r.status, "%s: %s", step, r.body)
		require.InDelta(t, 1, c.weightOf("a"), 0, step)
	}
	require.Equal(t, http.StatusBadRequest, c.steps().status)

	other := stepOf("b", `"change":{"weight":3}`)
	require.Equal(t, http.StatusForbidden, c.as("one", "public:*:naming/a", "rw").steps(valid, other).status)
	require.Equal(t, http.StatusForbidden, c.as("blind", "public:*:*", "w").steps(valid).status)
	require.InDelta(t, 1, c.weightOf("a"), 0)

	require.Equal(t, http.StatusOK, c.steps(valid, other).status)
	require.Equal(t, []float64{2, 3}, []float64{c.weightOf("a"), c.weightOf("b")})
}

func TestSteps_WriteFails_NoInstanceLeavesAndEachHasItsOutcome(t *testing.T) {
	c := withServices(t)
	askConfigs[api.InstanceResult](c, "POST instances?service=c", `{"address":"127.0.0.1:1","ephemeral":false}`)
	c.failWrite.Store(2)
	const change = `"change":{"weight":2}`
	r := c.steps(stepOf("c", `"deregister":true`), stepOf("a", change), stepOf("b", change))
	r.requireError(t, http.StatusServiceUnavailable, api.CodeUnavailable, "2 of 3 instances have failed")

	var answer api.InstancesError
	require.NoError(t, json.Unmarshal([]byte(r.body), &answer))
	require.Equal(t, api.ReasonNoLeader, answer.Reason)
	require.Equal(t, api.ReasonSkipped, answer.Items[0].Error.Reason)
	require.InDelta(t, 1, c.weightOf("c"), 0)
	for n, service := range []string{"a", "b"} {
		require.Equal(t, answer.Items[n+1].Error == nil, c.weightOf(service) == 2, service)
	}
}

func TestSteps_DeregistrationOfEphemeralInstances_NeedsNoLeader(t *testing.T) {
	c := startConfigs(t)
	askConfigs[api.InstanceResult](c, "POST instances?service=a", `{"address":"127.0.0.1:1","ephemeral":true}`)
	c.noLeader.Store(true)
	r := c.steps(stepOf("a", `"deregister":true`))
	require.Equal(t, http.StatusOK, r.status, r.body)
}

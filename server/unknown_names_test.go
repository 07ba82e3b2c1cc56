package server

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

func TestHoldersWait_ForAnAddressThatNeverWasRegistered_Fails(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	const instance = " /nacos/v1/ns/instance?serviceName=orders&ip=127.0.0.7&port="
	requireStatuses(t, n, http.StatusOK, "POST"+instance+"80", "POST"+instance+"81", "DELETE"+instance+"80")
	waitFor := func(service, address string) (api.HoldersProgress, error) {
		query := api.HoldersQuery{ServiceName: api.ServiceName{Service: service}, Address: address}
		return operatorOf(t, n).Call(t.Context(), endpoint.WaitForHolders, query, api.Wait{})
	}
	for _, service := range []string{"orders", ""} {
		_, err := waitFor(service, "127.0.0.8:80")
		require.ErrorContains(t, err, "no instance is or was recently registered at 127.0.0.8:80")
		wait(t, func() bool {
			deregistered, err := waitFor(service, "127.0.0.7:80")
			return err == nil && deregistered.Complete
		})
	}
}

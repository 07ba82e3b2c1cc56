package provider

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/providertest"
)

func TestReview_IssuerWithoutItsTokenEndpoint_IsDown(t *testing.T) {
	for status, up := range map[int]bool{400: true, 401: true, 429: false, 502: false, 503: false} {
		endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
		}))
		t.Cleanup(endpoint.Close)
		issuer := providertest.NewIssuer(t)
		issuer.Announce(providertest.Claims{"token_endpoint": endpoint.URL})
		require.Equal(t, up, newSet(t, nil, issuer.Workloads("ci")).NewReview().Answers(t.Context(), "ci"), status)
	}
}

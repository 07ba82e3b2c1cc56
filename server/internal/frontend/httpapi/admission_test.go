package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/request/admission"
)

func TestAdmission_SparesHeartbeatsOperatorsAndDeregistrations(t *testing.T) {
	const instance = "?serviceName=s&ip=10.0.0.1&port=80"
	q := admission.NewPaced(func() { <-t.Context().Done() })
	n := open(t, Config{Admission: q}, operator{})
	n.run(t)
	n.ok(t, "POST /nacos/v1/ns/instance"+instance)
	q.Pushes() // spends the only round

	require.Contains(t, n.ok(t, "PUT /nacos/v1/ns/instance/beat"+instance).body, "10200")
	n.ok(t, "POST /nacos/v3/client/ns/instance"+instance+"&heartBeat=true")
	n.ok(t, "GET /nacos/v1/ns/operator/switches")

	gone, cancel := context.WithCancel(t.Context())
	cancel()
	statuses := make(map[string]int)
	for _, r := range n.FrontEnd().Routes {
		if r.Path == "/nacos/v1/ns/instance" && (r.Method == http.MethodGet || r.Method == http.MethodDelete) {
			w := httptest.NewRecorder()
			r.Serve(w, httptest.NewRequestWithContext(gone, r.Method, r.Path+instance, nil))
			statuses[r.Method] = w.Code
		}
	}
	require.Equal(t, map[string]int{http.MethodGet: 503, http.MethodDelete: 200}, statuses)
	require.Contains(t, n.ok(t, "PUT /nacos/v1/ns/instance/beat"+instance).body, "20404")
}

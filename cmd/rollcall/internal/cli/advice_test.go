package cli

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/admin"
)

func TestChangeCutOff_ConnectionIsClosedOrReset(t *testing.T) {
	for name, end := range map[string]func(*net.TCPConn){
		"closed":        func(*net.TCPConn) {},
		"reset":         func(conn *net.TCPConn) { _ = conn.SetLinger(0) },
		"in the header": func(conn *net.TCPConn) { _, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\n") },
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			end(conn.(*net.TCPConn))
			_ = conn.Close()
		}))
		t.Cleanup(server.Close)
		cl, err := admin.New(server.URL, "", "")
		require.NoError(t, err)
		require.True(t, ChangeCutOff(cl.CallNacos(t.Context(), http.MethodPost, "/v1/ns/service", nil, nil)), name)
		require.False(t, ChangeCutOff(cl.CallNacos(t.Context(), http.MethodGet, "/v1/ns/service", nil, nil)), name)
	}
}

func TestExplainSilence_KeepsTheWordsOfTheCommand(t *testing.T) {
	stopped := httptest.NewServer(nil)
	stopped.Close()
	tool := NewTool(&Env{})
	tool.Server = stopped.Listener.Addr().String()
	cl, err := admin.New(tool.Server, "", "")
	require.NoError(t, err)
	explain := func(cl *admin.Client) error {
		return tool.explainSilence(&Spec{OneNode: true}, fmt.Errorf("a was not written: %w", cl.CheckRollcall(t.Context())))
	}
	advice := "no answer from " + tool.Server + " (refused). Is the node up? This command asks no other node."
	require.EqualError(t, explain(cl.ForPeople()), "a was not written: "+advice)
	require.ErrorContains(t, explain(cl), "\n"+advice)
}

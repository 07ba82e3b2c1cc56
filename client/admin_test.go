package client_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/client/clienttest"
)

func newAdmin(t *testing.T, server string) *client.Admin {
	t.Helper()
	a, err := client.NewAdmin(server, "", "test")
	require.NoError(t, err)
	return a
}

func TestAdmin_ExportsImportsAndClones(t *testing.T) {
	t.Parallel()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.ConnectWait, cfg.CallTimeout = []string{clienttest.Start(t).Addr()}, time.Minute, time.Minute
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.PublishConfig(t.Context(), client.AppConfig{Key: client.ConfigKey{DataID: "a"}, Content: "1"}))
	a := newAdmin(t, cfg.Servers[0])
	for _, cfg.Namespace = range []string{"imported", "cloned"} { // a target must be in use
		other, err := client.New(t.Context(), cfg)
		require.NoError(t, err)
		config := client.AppConfig{Key: client.ConfigKey{DataID: "b"}, Content: "1"}
		require.NoError(t, other.PublishConfig(t.Context(), config))
		require.NoError(t, other.Close())
	}

	var zip bytes.Buffer
	all := api.ConfigSelection{Namespace: "public"}
	require.NoError(t, a.ExportConfigs(t.Context(), all, &zip))
	imported, err := a.ImportConfigs(t.Context(), api.ImportQuery{Namespace: "imported", FromNamespace: "public"}, &zip)
	require.NoError(t, err)
	cloned, err := a.CloneConfigs(t.Context(), api.CloneQuery{ConfigSelection: all, To: "cloned"})
	require.NoError(t, err)
	for namespace, result := range map[string]api.Imported{"imported": imported, "cloned": cloned} {
		require.Equal(t, namespace, result.Namespace)
		require.Len(t, result.Items, 1)
	}

	var refusal *api.Error
	_, err = a.ImportConfigs(t.Context(), api.ImportQuery{Namespace: "imported"}, bytes.NewReader([]byte("no zip")))
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, api.CodeInvalid, refusal.Code)
}

func TestAdmin_IdentifiesANode_AndFollowsItOverARestart(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	a := newAdmin(t, node.Addr())
	id, err := a.Identify(t.Context())
	require.NoError(t, err)
	require.True(t, id.Node.IsValid())
	require.False(t, id.Direct, "clienttest has a proxy in front of the node")

	interrupted := false
	for update, err := range a.Stream(t.Context(), api.TopicServices) {
		if err != nil {
			require.ErrorIs(t, err, client.ErrInterrupted)
			interrupted = true
			continue
		}
		require.True(t, update.Reset)
		if interrupted {
			break
		}
		node.Restart(t)
	}
}

func TestAdmin_AtAnotherServer_TellsItFromNoAnswer(t *testing.T) {
	t.Parallel()
	other := httptest.NewTLSServer(http.NotFoundHandler())
	a := newAdmin(t, other.URL).WithTLS(other.Client().Transport.(*http.Transport).TLSClientConfig)
	id, err := a.Identify(t.Context())
	require.NoError(t, err)
	require.Equal(t, client.Identity{}, id)
	require.ErrorIs(t, a.ExportConfigs(t.Context(), api.ConfigSelection{}, io.Discard), client.ErrNotRollcall)

	other.Close()
	var unanswered *client.NoAnswerError
	require.ErrorAs(t, a.ExportConfigs(t.Context(), api.ConfigSelection{}, io.Discard), &unanswered)
	require.Equal(t, other.Listener.Addr().String(), unanswered.Host)
}

package httpapi

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// putChecker sets the checker of the cluster DEFAULT of g@@s, and requires a status.
func (n *node) putChecker(t *testing.T, status int, checker string) (body string) {
	t.Helper()
	r := n.do(t, "PUT /nacos/v1/ns/cluster", nil, url.Values{
		"serviceName": {"g@@s"}, "clusterName": {"DEFAULT"}, "checkPort": {"80"}, "useInstancePort4Check": {"true"}, "healthChecker": {checker},
	})
	require.Equal(t, status, r.status, "%s: %s", checker, r.body)
	return r.body
}

// An operator's page reads the settings, changes a field and writes them back.
func TestCluster_PasswordOfACheckerIsHidden(t *testing.T) {
	n := start(t)
	n.set(t, host("10.0.0.1"))
	for _, step := range []struct{ field, stored, shown string }{
		{``, "", ""},
		{`,"pwd":"secret"`, "secret", "******"},
		{`,"pwd":"******"`, "secret", "******"},
		{`,"pwd":null`, "secret", "******"},
		{``, "secret", "******"},
		{`,"pwd":"new"`, "new", "******"},
		{`,"pwd":""`, "", ""},
	} {
		n.putChecker(t, http.StatusOK, `{"type":"MYSQL","user":"mon","cmd":"select 1"`+step.field+`}`)
		s, _ := n.registry.Service(naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"})
		stored := n.vault.Decrypt(s.Key, "DEFAULT", s.Clusters["DEFAULT"].Checker)
		require.Equal(t, naming.Checker{Type: "MYSQL", User: "mon", Password: step.stored, Command: "select 1"}, stored)
		for _, path := range []string{"v1/ns/service", "v2/ns/service", "v3/admin/ns/service", "v1/ns/catalog/service"} {
			r := n.do(t, "GET /nacos/"+path+"?serviceName=s&groupName=g", nil, nil)
			require.Equal(t, http.StatusOK, r.status, r.body)
			require.Contains(t, r.body, `"user":"mon","pwd":"`+step.shown+`","cmd":"select 1"`, path)
		}
	}
}

func TestCluster_RefusesSettingsThatCannotWork(t *testing.T) {
	n := start(t)
	n.set(t, host("10.0.0.1"))
	for checker, why := range map[string]string{
		`{"type":"TCP","removeAfter":"1h"}`:      "removeAfter is not supported",
		`{"type":"TCP","ephemeral":true}`:        "ephemeral is not supported",
		`{"type":"TCP","fall":101}`:              "fall is 101, it must be from 1 to 100",
		`{"type":"TCP","rise":-1}`:               "rise is -1, it must be from 1 to 100",
		`{"type":"TCP","interval":"1ms"}`:        "interval is '1ms', it must be from 500ms to 10m0s",
		`{"type":"HTTP","headers":"a:b\r\nc:d"}`: "line breaks",
	} {
		require.Contains(t, n.putChecker(t, http.StatusBadRequest, checker), why)
	}
	n.putChecker(t, http.StatusOK, `{"type":"TCP","ephemeral":false,"path":"/left/by/a/console"}`)
}

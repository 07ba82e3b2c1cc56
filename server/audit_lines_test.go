package server

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/testing/simulation"
)

// auditCall sends a request with headers, given as names and values, and returns the response with its body.
func auditCall(t *testing.T, n *Node, line, body string, headers ...string) (status int, header http.Header, answer string) {
	t.Helper()
	method, target, _ := strings.Cut(line, " ")
	r, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.HTTPAddr()+target, strings.NewReader(body))
	require.NoError(t, err)
	r.Close = true
	r.Header.Set("User-Agent", "curl/8")
	for k := 0; k < len(headers); k += 2 {
		r.Header.Set(headers[k], headers[k+1])
	}
	resp, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer resp.Body.Close()
	var b bytes.Buffer
	_, err = b.ReadFrom(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, resp.Header, b.String()
}

// auditOf returns all pages of the audit of a node.
func auditOf(t *testing.T, n *Node, q api.AuditQuery) (lines []api.AuditLine) {
	t.Helper()
	for q.Size = 7; ; {
		page, err := adminOf(t, n).Call(t.Context(), endpoint.ListAudit, q, nil)
		require.NoError(t, err)
		if lines, q.After = append(lines, page.Items...), page.Next; q.After == "" {
			require.Len(t, lines, page.Total)
			return lines
		}
	}
}

func TestAudit_EachChangeHasOneLine_OnAllNodes_AlsoAfterARestore(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		n := nodes[1] // a follower
		const password, hidden = "Qm4-vhtr-82Xw", "h1dden"
		require.NoError(t, adminOf(t, n).AddUser(t.Context(), "anna", "", "", []string{"ROLE_ADMIN"}, true))
		token, err := adminOf(t, n).AddSecret(t.Context(), "anna")
		require.NoError(t, err)
		const instance, v1 = "serviceName=db&ip=127.0.0.9&port=1&ephemeral=false", " /nacos/v1/"
		checker := url.QueryEscape(`{"type":"MYSQL","user":"` + hidden + `","pwd":"` + hidden + `","cmd":"select 1"}`)
		var backup string
		for _, step := range []struct{ request, want, before, after string }{
			{"PUT" + v1 + "ns/operator/switches?entry=pushCacheMillis&value=12345", "switch changed", "10000", "12345"},
			{"PUT" + v1 + "ns/operator/switches?entry=pushCacheMillis&value=23456", "switch changed", "12345", "23456"},
			{"PUT" + v1 + "ns/operator/switches?entry=pushCacheMillis&value=23456", "", "", ""},
			{"PUT" + v1 + "ns/operator/log?logName=naming-main&logLevel=INFO", "request served", "", "INFO"},
			{"POST" + v1 + "console/namespaces?customNamespaceId=shop&namespaceName=Shop", "namespace created", "", "Shop"},
			{"POST" + v1 + "ns/instance?" + instance, "instance created", "", `"weight":1`},
			{"PUT" + v1 + "ns/service?serviceName=db&protectThreshold=0.5&metadata=dbPassword%3D" + hidden, "service", "", "0.5"},
			{"PUT" + v1 + "ns/cluster?serviceName=db&clusterName=east&checkPort=1&useInstancePort4Check=true&healthChecker=" + checker, "cluster configured", "", "MYSQL"},
			{"POST" + v1 + "ns/instance?serviceName=web&ip=127.0.0.9&port=2", "", "", ""},
			{"DELETE /rollcall/v1/instance?serviceName=web&ip=127.0.0.9&port=2", "instance deleted", `"ephemeral":true`, ""},
			{"GET /rollcall/v1/snapshot", "", "", ""},
			{"DELETE" + v1 + "ns/instance?" + instance, "instance deleted", `"ephemeral":false`, ""},
			{"POST" + v1 + "ns/instance?" + instance, "instance created", "", ""},
			{"PUT" + v1 + "ns/instance?weight=5&" + instance, "override created", "", `"weight":5`},
			{"POST" + v1 + "cs/configs?dataId=app&group=G&content=" + hidden, "configuration created", "", `{"version":1}`},
			{"DELETE" + v1 + "cs/configs?dataId=app&group=G", "configuration deleted", `{"version":1}`, ""},
			{"POST /rollcall/v1/users?username=bob&password=" + password, "user created", "", `"password":"***"`},
			{"PUT" + v1 + "auth/users?username=bob&newPassword=" + hidden, "user changed", `{"password":"***"}`, `{"password":"***"}`},
			{"PUT /rollcall/v1/roles/shop?resource=shop:*:*&action=rw", "role created", "", "rw shop:*:*"},
			{"PUT /rollcall/v1/users/bob/roles/shop", "user changed", "", `"shop":true`},
			{"POST /rollcall/v1/secrets?username=anna", "token created", "", `{"user":"anna"}`},
			{"POST /rollcall/v1/keys", "key created", "", `"secret":"***"`},
			{"POST /rollcall/v1/drain", "node drained", "", ""},
			{"DELETE /rollcall/v1/drain", "node undrained", "", ""},
			{"POST /rollcall/v1/snapshot?dryRun=true", "", "", ""},
			{"POST /rollcall/v1/snapshot", "restore restored", "", `"index"`},
		} {
			known, body := len(auditOf(t, n, api.AuditQuery{})), ""
			if strings.HasPrefix(step.request, "POST /rollcall/v1/snapshot") {
				body = backup
			}
			status, _, answer := auditCall(t, n, step.request, body, "Authorization", "Bearer "+token)
			require.Equal(t, http.StatusOK, status, "%s: %s", step.request, answer)
			if step.request == "GET /rollcall/v1/snapshot" {
				backup = answer
			}
			if step.want == "" {
				require.Len(t, auditOf(t, n, api.AuditQuery{}), known, step.request)
				continue
			}
			wait(t, func() bool { return len(n.persistent.Audit()) > known })
			lines := auditOf(t, n, api.AuditQuery{})
			require.Len(t, lines, known+1, step.request)
			l := lines[0]
			require.Contains(t, l.Kind+" "+l.Action, step.want, step.request)
			require.Equal(t, []any{"anna", true, "curl/8", n.cfg.Node, true}, []any{l.Actor, l.Verified, l.Agent, l.Node, strings.HasPrefix(l.From, "127.")}, step.request)
			require.Contains(t, string(l.Before), step.before, step.request)
			require.Contains(t, string(l.After), step.after, step.request)
		}

		lines := auditOf(t, n, api.AuditQuery{})
		encoded, err := json.Marshal(lines)
		require.NoError(t, err)
		for _, secret := range []string{password, hidden, token, "$2a$"} {
			require.NotContains(t, string(encoded), secret)
		}
		require.NotRegexp(t, "[0-9a-f]{64}", string(encoded))
		for _, other := range nodes {
			require.NoError(t, other.router.WaitConsistent(t.Context()))
			require.Equal(t, lines, auditOf(t, other, api.AuditQuery{}))
		}
		require.Len(t, auditOf(t, n, api.AuditQuery{Kind: "switch", Actor: "anna"}), 2)
		require.Len(t, auditOf(t, n, api.AuditQuery{Service: "web"}), 1)
		require.Empty(t, auditOf(t, n, api.AuditQuery{Actor: "bob"}))
		require.Len(t, append(auditOf(t, n, api.AuditQuery{Since: lines[5].Time}), auditOf(t, n, api.AuditQuery{Until: lines[5].Time})...), len(lines))

		// Without a quorum a drain succeeds.
		require.NoError(t, nodes[0].Close())
		require.NoError(t, nodes[2].Close())
		status, _, answer := auditCall(t, n, "POST /rollcall/v1/drain", "", "Authorization", "Bearer "+token)
		require.Equal(t, http.StatusOK, status, answer)
	})
}

func TestAudit_SurvivesRestartAndMovesWithABackup(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	n := runNode(t, cfg)
	auditCall(t, n, "POST /nacos/v1/ns/service?serviceName=first", "")
	_, _, backup := auditCall(t, n, "GET /rollcall/v1/snapshot", "")
	auditCall(t, n, "POST /nacos/v1/cs/configs?dataId=orders&group=mapping&content=shop", "", "User-Agent", "Nacos-Java-Client:v1.4.7")
	auditCall(t, n, "POST /nacos/v1/ns/instance?serviceName=db&ip=127.0.0.9&port=1&ephemeral=false", "", "User-Agent", "Nacos-Java-Client:v1.4.7")
	lines := auditOf(t, n, api.AuditQuery{})
	require.Len(t, lines, 2)
	require.Equal(t, []any{true, false, "127.0.0.1", false}, []any{lines[0].Routine, lines[1].Routine, lines[1].Actor, lines[1].Verified})
	require.NoError(t, n.Close())
	require.Equal(t, lines, auditOf(t, runNode(t, cfg), api.AuditQuery{}))

	other := runNode(t, nodeConfig(t))
	status, _, answer := auditCall(t, other, "POST /rollcall/v1/snapshot", backup)
	require.Equal(t, http.StatusOK, status, answer)
	restored := auditOf(t, other, api.AuditQuery{})
	require.Equal(t, api.AuditRestore, restored[0].Kind)
	require.Equal(t, lines[1:], restored[1:])
}

func TestAudit_HidesAccountsFromMonitors_AndLogsTheRouteOfARefusal(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.Auth, cfg.AuditLog = DefaultConfig().Auth, filepath.Join(t.TempDir(), "audit")
	n := runNode(t, cfg)
	auditCall(t, n, "POST /nacos/v1/ns/service?serviceName=first", "")
	require.NoError(t, adminOf(t, n).AddUser(t.Context(), "watcher", "", "", []string{"monitor"}, true))
	token, err := adminOf(t, n).AddSecret(t.Context(), "watcher")
	require.NoError(t, err)
	_, _, answer := auditCall(t, n, "GET /rollcall/v1/audit", "", "Authorization", "Bearer "+token)
	require.Contains(t, answer, `"total":1`)
	require.NotContains(t, answer, "watcher")
	status, _, answer := auditCall(t, n, "GET /rollcall/v1/audit?kind=servcie", "", "Authorization", "Bearer "+token)
	require.Equal(t, http.StatusBadRequest, status)
	require.Contains(t, answer, "service, cluster")

	auditCall(t, n, "POST /rollcall/v1/users?username=eve&password=h1dden", "", "Authorization", "Bearer "+token)
	logged, err := os.ReadFile(cfg.AuditLog)
	require.NoError(t, err)
	require.Contains(t, string(logged), `"route":"POST /rollcall/v1/users","parameters":{"password":"***","username":"eve"}`)
}

package server

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/server/internal/access"
)

// changeJSON sends a request with a JSON body, which must succeed.
func changeJSON(t *testing.T, n *Node, line, body string) {
	t.Helper()
	token := "Bearer " + OperatorToken(n.cfg.DataDir, n.HTTPAddr())
	status, _, answer := auditCall(t, n, line, body, "Content-Type", "application/json", "Authorization", token)
	require.Less(t, status, http.StatusMultipleChoices, "%s: %s", line, answer)
}

// changesOf returns the actions and values of the matching entries, oldest first.
func changesOf(t *testing.T, n *Node, q api.AuditQuery) (out []string) {
	t.Helper()
	for _, l := range slices.Backward(auditOf(t, n, q)) {
		v := l.Values()
		out = append(out, strings.Join(strings.Fields(l.Action+" "+string(v.Before)+" "+string(v.After)), " "))
	}
	return out
}

func TestAudit_FindsTheTokensOfAnApplication(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	for _, name := range []string{"checkout", "billing"} {
		require.NoError(t, operatorOf(t, n).AddUser(t.Context(), name, "", "", []string{"ROLE_ADMIN"}, true))
		_, err := operatorOf(t, n).AddSecret(t.Context(), name)
		require.NoError(t, err)
	}
	found := changesOf(t, n, api.AuditQuery{Text: "CheckOut", Kind: api.AuditToken})
	require.Equal(t, []string{`created {"user":"checkout"}`}, found)
}

func TestAudit_FindsChangesWithoutALogin(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	requireStatuses(t, n, 200, "POST /nacos/v1/ns/service?serviceName=first")
	changeJSON(t, n, "POST /rollcall/v1/namespaces?namespace=shop", `{}`)
	for _, actor := range []string{"Anonymous", "(anonymous)"} {
		lines := auditOf(t, n, api.AuditQuery{Actor: actor})
		require.Len(t, lines, 1, actor)
		require.Equal(t, "first", lines[0].Service)
	}
}

func TestAudit_HasTheRemovalOfEachServiceOnce(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	const instance = " /nacos/v1/ns/instance?serviceName=plain&ip=127.0.0.1&port=1"
	requireStatuses(t, n, 200, "POST"+instance, "DELETE"+instance, "POST /nacos/v1/ns/service?serviceName=configured")
	for _, name := range []string{"plain", "configured"} {
		requireStatuses(t, n, 200, "DELETE /nacos/v1/ns/service?serviceName="+name)
		removals := func() int {
			lines := auditOf(t, n, api.AuditQuery{Service: name, Kind: api.AuditService})
			return len(slices.DeleteFunc(lines, func(l api.AuditLine) bool { return l.Action != "deleted" }))
		}
		wait(t, func() bool { return removals() > 0 })
		require.Equal(t, 1, removals(), name)
	}
}

func TestAudit_ShowsTheProductionMarkAsItIsSet(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	changeJSON(t, n, "POST /rollcall/v1/namespaces?namespace=shop", `{}`)
	for _, id := range []string{"shop", "public"} {
		known := len(auditOf(t, n, api.AuditQuery{Namespace: id}))
		const unmark, production, other = `{"unmark":true}`, `{"production":true}`, `{"production":false}`
		for _, body := range []string{unmark, other, other, unmark, production, other, production, unmark} {
			changeJSON(t, n, "PATCH /rollcall/v1/namespaces?namespace="+id, body)
		}
		require.Equal(t, []string{
			`changed {"production":"unmarked"} {"production":false}`,
			`changed {"production":false} {"production":"unmarked"}`,
			`changed {"production":"unmarked"} {"production":true}`,
			`changed {"production":true} {"production":false}`,
			`changed {"production":false} {"production":true}`,
			`changed {"production":true} {"production":"unmarked"}`,
		}, changesOf(t, n, api.AuditQuery{Namespace: id})[known:], id)
	}
}

func TestRecord_ShowsACheckAsItIsTyped(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	requireStatuses(t, n, 200, "POST /nacos/v1/ns/instance?serviceName=web&ip=127.0.0.1&port=1")
	for _, body := range []string{`{"type":"HTTP","path":"/up","intervalMs":2000}`, `{"intervalMs":1500}`} {
		changeJSON(t, n, "PATCH /rollcall/v1/checks/settings?service=web&force=true", body)
	}
	query := api.EventQuery{Kind: "service-created,service-changed"}
	events, err := adminOf(t, n).Call(t.Context(), endpoint.ListEvents, query, nil)
	require.NoError(t, err)
	var got []string
	for _, e := range slices.Backward(events.Items) {
		got = append(got, string(e.Kind)+": "+e.Old+" -> "+e.New)
	}
	require.Equal(t, []string{
		"service-changed: check=none -> check=http interval=2s path=/up",
		"service-changed: interval=2s -> interval=1.5s",
	}, got)
	entries := changesOf(t, n, api.AuditQuery{Service: "web", Kind: api.AuditCluster})
	require.Equal(t, `changed {"checker":{"interval":"2s"}} {"checker":{"interval":"1.5s"}}`, entries[len(entries)-1])
}

func TestRestore_CountsTheItemsThatItLists(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	const config = "/nacos/v1/cs/configs?group=DEFAULT_GROUP&dataId="
	requireStatuses(t, n, 200, "POST "+config+"changed&content=a", "POST "+config+"removed&content=a",
		"POST "+config+"same&content=a", "POST /nacos/v1/ns/service?serviceName=same")
	file := snapshotOf(t, n)
	all := restoreInto(t, n, file, api.RestoreOptions{DryRun: true}).Change.Unchanged
	requireStatuses(t, n, 200, "POST "+config+"changed&content=b", "DELETE "+config+"removed",
		"POST "+config+"added&content=b", "POST "+config+"added&content=c")

	planned := restoreInto(t, n, file, api.RestoreOptions{DryRun: true})
	require.Len(t, planned.Differences, 3)
	require.Equal(t, api.BackupChange{Added: 1, Removed: 1, Altered: 1, Unchanged: all - 2}, planned.Change)
}

func TestRestore_WithThePlanOfItsPreview_ChangesNothingElse(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	const config = "/nacos/v1/cs/configs?group=DEFAULT_GROUP&dataId="
	requireStatuses(t, n, 200, "POST "+config+"saved&content=a")
	file := snapshotOf(t, n)
	preview := func() api.RestoreOptions {
		return api.RestoreOptions{Plan: restoreInto(t, n, file, api.RestoreOptions{DryRun: true}).Plan}
	}
	seen := preview()
	requireStatuses(t, n, 200, "POST "+config+"later&content=a")
	_, err := operatorOf(t, n).RestoreSnapshotWith(t.Context(), bytes.NewReader(file), seen)
	require.ErrorContains(t, err, "nothing was restored")
	requireStatuses(t, n, 400, "POST /rollcall/v1/snapshot?plan=")
	requireStatuses(t, n, 200, "GET "+config+"later")
	restoreInto(t, n, file, preview())
	requireStatuses(t, n, 404, "GET "+config+"later")
}

func TestEvents_ShowNoReturnToTrafficForADeregistration(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	requireStatuses(t, n, 200, "POST /nacos/v1/ns/instance?serviceName=db&ip=127.0.0.1&port=1&ephemeral=false")
	changeJSON(t, n, "POST /rollcall/v1/instances/drain?service=db&address=127.0.0.1:1&wait=0s", "")
	changeJSON(t, n, "DELETE /rollcall/v1/instances?service=db&address=127.0.0.1:1", "")
	query := api.EventQuery{Kind: "undrained,override-ended"}
	events, err := adminOf(t, n).Call(t.Context(), endpoint.ListEvents, query, nil)
	require.NoError(t, err)
	require.Len(t, events.Items, 1)
	require.Equal(t, api.EventOverrideEnded, events.Items[0].Kind)
}

func TestRestore_BringsBackNoApprovalByARemovedRole(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	addWriter(t, n, "anna")
	changeJSON(t, n, "PUT /rollcall/v1/roles/ops?resource=*:*:*&action=rw", "")
	saved := map[string]string{"moved": "ops", "off": "ops", "valid": "writer"}
	for id, role := range saved {
		changeJSON(t, n, "POST /rollcall/v1/namespaces?namespace="+id, `{"approvers":"`+role+`"}`)
	}
	file := snapshotOf(t, n)
	for id, role := range map[string]string{"moved": "writer", "off": "", "valid": ""} {
		changeJSON(t, n, "PATCH /rollcall/v1/namespaces?namespace="+id, `{"approvers":"`+role+`"}`)
	}
	changeJSON(t, n, "DELETE /rollcall/v1/roles/ops", "")

	done := restoreInto(t, n, file, api.RestoreOptions{})
	namespaces, err := operatorOf(t, n).Call(t.Context(), endpoint.ListNamespaces, api.Page{}, nil)
	require.NoError(t, err)
	approvers := make(map[string]string)
	for _, namespace := range namespaces.Items {
		approvers[namespace.ID] = namespace.Approvers
	}
	require.Equal(t, map[string]string{"public": "", "moved": "writer", "off": "", "valid": "writer"}, approvers)
	require.Len(t, done.Differences, 1)
	require.Contains(t, encoded(t, done),
		`"skippedApprovals":[{"namespace":"moved","approvers":"ops"},{"namespace":"off","approvers":"ops"}]`)
}

func encoded(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	require.NoError(t, err)
	return string(text)
}

func TestRecovery_EndsTheAuditOfEachConfigurationThatItChanges(t *testing.T) {
	t.Parallel()
	other := runNode(t, lostConfig(t, access.AnonymousWrite))
	n := runNode(t, lostConfig(t, access.AnonymousWrite))
	const config = "POST /nacos/v1/cs/configs?group=DEFAULT_GROUP&dataId="
	requireStatuses(t, other, 200, config+"both&content=theirs", config+"theirs&content=theirs")
	requireStatuses(t, n, 200, config+"both&content=ours", config+"ours&content=ours")
	newest := func(dataID string) api.AuditLine { return auditOf(t, n, api.AuditQuery{DataID: dataID})[0] }
	restoreInto(t, n, snapshotOf(t, n), api.RestoreOptions{})
	require.NotContains(t, encoded(t, newest("both")), "historyReplaced", "an own snapshot keeps the history")
	secret, err := os.ReadFile(filepath.Join(other.cfg.DataDir, "secret"))
	require.NoError(t, err)

	restoreInto(t, n, snapshotOf(t, other), api.RestoreOptions{SecretFile: secret})
	for dataID, action := range map[string]string{"both": "restored", "ours": "deleted", "theirs": "created"} {
		require.Equal(t, action, newest(dataID).Action, dataID)
	}
	for _, l := range auditOf(t, n, api.AuditQuery{DataID: "both"}) {
		require.Contains(t, encoded(t, l), `"historyReplaced":true`)
	}
	requireStatuses(t, n, 200, config+"both&content=later")
	require.NotContains(t, encoded(t, newest("both")), "historyReplaced")
}

func TestBackups_OfANodeAreListedAndUndoARestore(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	const publish = "POST /nacos/v1/cs/configs?group=DEFAULT_GROUP&dataId=shop&content="
	requireStatuses(t, n, 200, publish+"a")
	file := snapshotOf(t, n)
	requireStatuses(t, n, 200, publish+"b")
	name := filepath.Base(restoreInto(t, n, file, api.RestoreOptions{}).Previous.File)
	require.NoError(t, os.WriteFile(filepath.Join(n.cfg.DataDir, "backups", "notes.txt"), []byte("private"), 0o600))

	occasions := make(map[string]string)
	wait(t, func() bool {
		list, err := operatorOf(t, n).Call(t.Context(), endpoint.ListBackups, endpoint.None{}, nil)
		require.NoError(t, err)
		for _, item := range list.Items {
			occasions[item.Occasion] = item.Name
		}
		return occasions["daily"] != ""
	})
	require.Equal(t, name, occasions["before-restore"])
	token := "Bearer " + OperatorToken(n.cfg.DataDir, n.HTTPAddr())
	status, _, saved := auditCall(t, n, "GET /rollcall/v1/snapshots/file?name="+name, "", "Authorization", token)
	require.Equal(t, http.StatusOK, status)
	restoreInto(t, n, []byte(saved), api.RestoreOptions{})
	require.Equal(t, "4 restored b", versionsOf(t, n, "shop")[0])

	for _, other := range []string{"notes.txt", "..%2Fsecret"} {
		status, _, answer := auditCall(t, n, "GET /rollcall/v1/snapshots/file?name="+other, "", "Authorization", token)
		require.Equal(t, http.StatusNotFound, status, answer)
		require.Contains(t, answer, "has no such backup")
	}
}

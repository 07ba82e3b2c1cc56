package console

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestBackup_RestoreOnThreeNodes_IsRecordedAndCanBeUndone(t *testing.T) {
	t.Parallel()
	c := integration.StartCluster(t, 3)
	nodes := c.Running()
	n := nodes[1]
	config := func(dataID, content string) integration.Params {
		return integration.Params{"dataId": dataID, "group": "DEFAULT_GROUP", "content": content}
	}
	publish := func(dataID, content string) {
		r := n.Do(t, "POST", "/nacos/v1/cs/configs", config(dataID, content))
		require.Equal(t, http.StatusOK, r.Status, r.Body)
	}
	publish("app.yaml", "pool: 1")
	b := openAs(t, n, "ROLE_ADMIN", "settings?tab=backup")
	requireServed := func(content string, added int) {
		for _, node := range c.Running() {
			b.until(c.Name(node)+" serves "+content, func() bool {
				return node.Do(t, "GET", "/nacos/v1/cs/configs", config("app.yaml", "")).Body == content &&
					node.Do(t, "GET", "/nacos/v1/cs/configs", config("added.yaml", "")).Status == added
			})
		}
	}
	restore := func() {
		b.click("Restore…")
		b.fill("Type restore to confirm", "restore")
		b.click("Restore")
		b.sees("The backup is restored")
	}

	b.sees("Automatic backups", "Node "+c.Name(n)+" keeps these", "Daily")
	b.click("Preview restore")
	b.sees("The backup is intact", "Configurations 1")

	file := n.Do(t, "GET", "/rollcall/v1/snapshot", nil).Body
	publish("app.yaml", "pool: 2")
	publish("added.yaml", "new: true")
	eval[bool](b, `{ const input = probe.find('Backup file'), chosen = new DataTransfer()
		chosen.items.add(new File([Uint8Array.from(atob(%s), (c) => c.charCodeAt(0))], 'backup'))
		input.files = chosen.files
		input.dispatchEvent(new Event('change')) }`, []byte(file))
	b.sees("A restore would add 0 items, remove 1, alter 1", "are published as new versions",
		"Remove · Configuration (1) public/DEFAULT_GROUP/added.yaml",
		"Alter · Configuration (1) public/DEFAULT_GROUP/app.yaml")
	b.check("backup-preview")

	// The confirmation covers only what the preview has listed.
	b.click("Restore…")
	publish("later.yaml", "new: true")
	b.fill("Type restore to confirm", "restore")
	b.click("Restore")
	b.sees("Nothing was restored", "Remove · Configuration (2)", "later.yaml")
	b.click("Cancel")
	restore()
	requireServed("pool: 1", http.StatusNotFound)
	b.sees("Before a restore")
	b.check("backup-restored")

	// Another node has the same record, and its link opens the version that the restore has published.
	other := openAs(t, nodes[0], "ROLE_ADMIN", "settings?tab=audit")
	other.sees("Backup restored", "History kept: yes", "Configuration deleted added.yaml",
		"Configuration rolled back app.yaml · public Version: 2 → 3", "From version: 1")
	other.shoot("backup-audit")
	other.click("app.yaml · public")
	other.isAt("configuration?ns=public&group=DEFAULT_GROUP&id=app.yaml&tab=history&b=3")
	other.sees("restore of the snapshot of")

	nodes[2].Kill(t)
	b.until("the cluster accepts writes", func() bool {
		return n.Do(t, "GET", "/rollcall/v1/snapshot", nil).Status == http.StatusOK
	})
	b.click("Preview undo")
	b.sees("A restore would add 2 items, remove 0, alter 1")
	restore()
	requireServed("pool: 2", http.StatusOK)
}

func TestAudit_AfterARecovery_LinksNoVersionOfTheReplacedHistory(t *testing.T) {
	t.Parallel()
	const secret = "c2VjcmV0IG9mIHR3byBjbHVzdGVycyBpbiBhIHRlc3Q="
	n := integration.StartNode(t, integration.WithSecret(secret))
	other := integration.StartNode(t, integration.WithSecret(secret))
	for node, content := range map[*integration.Node]string{n: "ours", other: "theirs"} {
		node.Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{"dataId": "a.txt", "group": "G", "content": content})
	}
	r := n.Raw(t, "POST", "/rollcall/v1/snapshot", "", other.Do(t, "GET", "/rollcall/v1/snapshot", nil).Body)
	require.Equal(t, http.StatusOK, r.Status, r.Body)

	b := openAs(t, n, "ROLE_ADMIN", "settings?tab=audit")
	b.sees("History kept: no", "Configuration restored a.txt", "Configuration created a.txt", "User created")
	require.True(t, b.offers(`css=.settings-audit a[href*="tab=history"]`))
	require.False(t, b.offers(`css=.settings-audit a[href*="b=1"]`))
}

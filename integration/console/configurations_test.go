package console

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const configFilter = "Filter by Data ID, group, content…"

// storeConfig publishes as an application does.
func storeConfig(t testing.TB, n *integration.Node, dataID, content string, more integration.Params, options ...integration.HTTPOption) {
	t.Helper()
	r := n.Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{"dataId": dataID, "group": "SHOP", "content": content}.With(more), options...)
	require.Equal(t, 200, r.Status, r.Body)
}

// storedConfig returns the content that applications get, or nothing if there is none.
func storedConfig(t testing.TB, n *integration.Node, namespace, dataID string) string {
	t.Helper()
	r := n.Do(t, "GET", "/nacos/v1/cs/configs", integration.Params{"tenant": namespace, "dataId": dataID, "group": "SHOP"})
	if r.Status == 404 {
		return ""
	}
	require.Equal(t, 200, r.Status, r.Body)
	return r.Body
}

func (b *tab) chooseZip(files map[string]string) {
	b.t.Helper()
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for _, name := range slices.Sorted(maps.Keys(files)) { // the preview keeps the order of the zip
		file, err := w.Create(name)
		require.NoError(b.t, err)
		_, err = file.Write([]byte(files[name]))
		require.NoError(b.t, err)
	}
	require.NoError(b.t, w.Close())
	path := filepath.Join(b.t.TempDir(), "configs.zip")
	require.NoError(b.t, os.WriteFile(path, packed.Bytes(), 0o600))
	b.sees("MySQL")
	b.do(chromedp.SetUploadFiles("input[type=file]", []string{path}))
}

// exportBy clicks a control, and returns the configurations in the zip that the browser then saves.
func (b *tab) exportBy(control string) map[string]string {
	b.t.Helper()
	folder := b.t.TempDir()
	_, err := chromedp.CallBrowser(b.ctx, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{
		Behavior: cdpbrowser.SetDownloadBehaviorBehaviorAllow, DownloadPath: folder, BrowserContextID: chromedp.FromContext(b.ctx).BrowserContextID,
	})
	require.NoError(b.t, err)
	b.click(control)
	var saved *zip.ReadCloser
	b.until("the zip is saved", func() bool {
		saved, err = zip.OpenReader(filepath.Join(folder, "configs-public.zip"))
		return err == nil
	})
	files := map[string]string{}
	for _, file := range saved.File {
		content, err := fs.ReadFile(saved, file.Name)
		require.NoError(b.t, err)
		files[file.Name] = string(content)
	}
	require.NoError(b.t, saved.Close())
	delete(files, ".metadata.yml")
	return files
}

func TestConfigurations_ImportExportAndClone(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	n.RequireTool(t, "namespace", "create", "stage")
	b := openAs(t, n, "ROLE_ADMIN", "configurations")
	b.sees("No configurations in this namespace")
	b.click("Import…")
	storeConfig(t, n, "old.yaml", "a: 1\n", nil)
	storeConfig(t, n, "same.yaml", "a: 1\n", nil)
	b.chooseZip(map[string]string{
		"SHOP/old.yaml": "a: 2\n", "SHOP/same.yaml": "a: 1\n", "SHOP/new.yaml": "a: 3\n", "SHOP/bad.yaml": "a: 1\na: 2\n", "MAIL/too/deep.txt": "x",
	})
	b.sees("SHOP/bad.yaml Refused Line 2, column 1", "MAIL/too/deep.txt Not recognized", "SHOP/old.yaml Kept")
	require.False(t, b.offers("Publish"))
	b.check("configurations-import")
	b.click("Accept syntax errors")
	b.choose("If one exists and differs", "Overwrite it")
	b.sees("SHOP/old.yaml To change Diff against version 1", "-a: 1 +a: 2", "SHOP/new.yaml To create", "SHOP/same.yaml Unchanged")
	storeConfig(t, n, "old.yaml", "a: 5\n", nil)
	b.click("Publish 3 configurations")
	b.sees("Nothing was written", "SHOP/old.yaml To change Changed since the last preview Diff against version 2", "-a: 5 +a: 2")
	b.check("configurations-plan")
	require.Greater(t, eval[int](b, "document.querySelector('.planned pre').clientWidth"), 850, "a diff has the width of the dialog")
	require.Empty(t, storedConfig(t, n, "", "new.yaml"), "a preview and an outdated plan write nothing")
	b.click("Publish 3 configurations")
	b.sees("SHOP/old.yaml Changed", "Created 2")
	require.Equal(t, "a: 2\n", storedConfig(t, n, "", "old.yaml"))
	b.click("Close")
	b.sees("bad.yaml Syntax error")

	b.click("More actions")
	require.Len(t, b.exportBy("Export all"), 4)
	b.click("Select SHOP/new.yaml")
	b.click("Select SHOP/old.yaml")
	require.Equal(t, map[string]string{"SHOP/new.yaml": "a: 3\n", "SHOP/old.yaml": "a: 2\n"}, b.exportBy("Export"))

	b.click("Clone…")
	b.choose("Into the namespace", "stage")
	b.choose("If one exists and differs", "Write nothing at all")
	b.until("the preview has passed", func() bool { return b.offers("Publish 2 configurations") })
	storeConfig(t, n, "old.yaml", "a: 9\n", integration.Params{"tenant": "stage"})
	b.click("Publish 2 configurations")
	b.sees("SHOP/old.yaml Refused", "SHOP/new.yaml Not written")
	require.Empty(t, storedConfig(t, n, "stage", "new.yaml"))
	b.click("Close")
	b.click("Clone…")
	b.choose("Into the namespace", "stage")
	b.click("Publish 1 configuration")
	b.sees("SHOP/new.yaml Created", "SHOP/old.yaml Kept")
	require.Equal(t, "a: 3\n", storedConfig(t, n, "stage", "new.yaml"))
	require.Equal(t, "a: 9\n", storedConfig(t, n, "stage", "old.yaml"))
	b.click("Close")

	dump := filepath.Join(t.TempDir(), "db.sql")
	const rows = "('d','SHOP','1',''), ('d','SHOP','2','stage'), ('blank','SHOP','','')"
	require.NoError(t, os.WriteFile(dump, []byte("INSERT INTO config_info (data_id, group_id, content, tenant_id) VALUES "+rows+";"), 0o600))
	b.click("Import…")
	b.sees("MySQL dump")
	b.do(chromedp.SetUploadFiles("input[type=file]", []string{dump}))
	b.sees("public/SHOP/blank Refused")
	b.click("Skip files that cannot be published")
	b.sees("public/SHOP/blank Skipped", "stage/SHOP/d To create")
	b.click("Publish 2 configurations")
	b.sees("stage/SHOP/d Created")
	require.Equal(t, "2", storedConfig(t, n, "stage", "d"))
	b.click("Close")

	b.click("More actions")
	b.click("Syntax check…")
	b.choose("If content has a syntax error", "Refuse it")
	b.click("Save")
	b.sees("Saved the syntax check")
	require.Contains(t, n.RequireTool(t, "appconfig", "syntax"), "refuse")
}

func TestConfigurations_FindAndRemove(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	long := strings.Repeat("w", 250)
	storeConfig(t, n, "orders.yaml", "name: orders\npool: 5\n", nil)
	storeConfig(t, n, long, "POOL "+hostile+strings.Repeat("w", 1000), integration.Params{"appName": hostile})
	storeConfig(t, n, "mail.yaml", "a: 1\n", nil)
	b := openAs(t, n, "writer", "configurations")
	b.sees("orders.yaml", hostile)
	storeConfig(t, n, "mail.yaml", "a: 2\n", nil, integration.WithHeader("betaIps", "127.0.0.9"))
	b.sees("mail.yaml Gray release")
	b.click("Select SHOP/orders.yaml")
	b.check("configurations")

	b.click("Remove…")
	b.sees("namespace public", "SHOP/orders.yaml To remove", "Listeners")
	b.click("Diff against version 1")
	b.sees("-name: orders")
	b.click("Remove 1 configuration")
	b.sees("Removed 1 configuration")
	b.lacks("orders.yaml")
	require.Empty(t, storedConfig(t, n, "", "orders.yaml"))
	b.click("Undo")
	b.sees("Restored 1 configuration", "orders.yaml")
	require.Equal(t, "name: orders\npool: 5\n", storedConfig(t, n, "", "orders.yaml"))

	// A configuration that changes after the user has seen it stays.
	b.click("Select SHOP/orders.yaml")
	b.click("Select SHOP/mail.yaml")
	b.click("Remove…")
	b.sees("Their gray releases end too")
	storeConfig(t, n, "orders.yaml", "name: orders\npool: 6\n", nil)
	b.click("Remove 2 configurations")
	b.sees("Nothing was written", "SHOP/orders.yaml To remove Changed since the last preview")
	b.check("configurations-removal")
	require.NotEmpty(t, storedConfig(t, n, "", "orders.yaml"))
	require.NotEmpty(t, storedConfig(t, n, "", "mail.yaml"))
	b.click("Remove 2 configurations")
	b.sees("Removed 2 configurations")
	b.click("Undo")
	b.click("Undo 2 changes")
	b.sees("SHOP/mail.yaml Created")
	require.Equal(t, "a: 1\n", storedConfig(t, n, "", "mail.yaml"))

	b = openAs(t, n, "reader", "configurations")
	b.fill(configFilter, "ord")
	b.lacks("mail.yaml")
	b.click("Select SHOP/orders.yaml")
	b.sees("1 selected")
	require.False(t, b.offers("css=[data-writes]"))
	b.fill(configFilter, "text:pool")
	b.sees("2 pool: 6", "POOL "+hostile)
	require.NotContains(t, eval[string](b, "location.href"), "pool")
	b.check("configurations-contents")
}

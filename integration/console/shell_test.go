package console

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func storeIn(t *testing.T, n *integration.Node, namespace, dataID, content string) {
	t.Helper()
	r := n.Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{"tenant": namespace, "dataId": dataID, "group": "DEFAULT_GROUP", "content": content})
	require.Equal(t, http.StatusOK, r.Status, r.Body)
}

// isAt waits until the URL has a place.
func (b *tab) isAt(place string) {
	b.t.Helper()
	b.until("the URL has "+place, func() bool { return eval[string](b, "location.hash") == "#/"+place })
}

func TestShell_SharedLink_NeverOpensAnotherNamespace_AndUserChangesOwnPassword(t *testing.T) {
	t.Parallel()
	const next = "two short runs in the rain"
	n := integration.StartNode(t)
	storeIn(t, n, "", "app.txt", "of public")
	storeIn(t, n, "staging", "app.txt", "of staging")
	n.RequireTool(t, "role", "allow", "team", "rw", "staging:*:*")
	password := n.AddUser(t, "ben", "team")

	b := open(t, n, "configuration?id=app.txt")
	b.logIn("ben", password)
	b.sees("You may not read this in public")
	b.isAt("configuration?id=app.txt")
	b.check("unreadable")
	for _, place := range []string{"service?name=orders", "configurations?ns=public"} {
		b.visit("configurations")
		b.isAt("configurations?ns=staging")
		b.sees("app.txt")
		b.visit(place)
		b.sees("You may not read this in public")
		b.isAt(place)
	}
	b.click("Configurations in staging")
	b.sees("app.txt")

	b.visit("password") // of the Nacos console
	b.sees("Current password")
	b.click("Cancel")
	b.click("Configurations")
	b.click("ben")
	b.click("Change password")
	b.fill("Current password", "not the password")
	b.fill("New password", next)
	b.fill("Repeat the password", next)
	b.click("Save")
	b.sees("The current password is wrong")
	b.shoot("password")
	b.fill("Current password", password)
	b.click("Save")
	b.sees("Your password is changed")
	storeIn(t, n, "staging", "later.txt", "text")
	b.sees("later.txt")
	require.NotContains(t, b.text(), "Your session has ended")
	login := n.Do(t, "POST", "/nacos/v1/auth/login", integration.Params{"username": "ben", "password": next}, integration.WithoutLogin())
	require.Equal(t, http.StatusOK, login.Status)
	require.Regexp(t, `ben.*user changed +ben`, n.RequireTool(t, "audit"))
}

func TestShell_ProductionNamespace_IsMarkedAndRemembered(t *testing.T) {
	t.Parallel()
	const coloured = "!!document.querySelector('header.production')"
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	storeIn(t, n, "implicit", "app.txt", "text")
	n.RequireTool(t, "instance", "drain", "orders", "127.0.0.1:8080", "--reason", "new disk", "--wait=false")
	n.AddApplication(t, "checkout", "reader")
	b := openAs(t, n, "ROLE_ADMIN", "settings")
	b.sees("< 1 % of the allowed services")
	b.click("New namespace")
	b.fill("ID", "prod")
	b.fill("Name", "Shop")
	b.choose("Production mark", "Production")
	b.shoot("namespace-new")
	b.click("Create")
	b.sees("Shop Production prod")
	eval[bool](b, "!!(DataTransfer.prototype.setData = (_, text) => { window.copied = text })")
	b.click("Copy the ID prod")
	b.until("the id is copied", func() bool { return eval[bool](b, "window.copied === 'prod'") })

	// Each toast keeps its Undo.
	for _, id := range []string{"public", "implicit"} {
		b.click("More actions: " + id)
		b.click("Mark as production")
		b.sees("Changed " + id)
	}
	b.until("the header has the colour", func() bool { return eval[bool](b, coloured) })
	b.click("css=.toast:last-child [data-writes]")
	b.until("public is no longer marked", func() bool { return !eval[bool](b, coloured) })
	b.sees("implicit Production")
	b.click("More actions: implicit")
	b.click("Mark as not production: no alerts")
	b.sees("implicit Not production")
	require.Equal(t, "false\n", n.RequireTool(t, "namespace", "list", "--jq", `.items[] | select(.id == "implicit") | .production`))

	rename := integration.Params{"namespace": "prod", "namespaceShowName": "Live"}
	require.Equal(t, "true", n.Do(t, "PUT", "/nacos/v1/console/namespaces", rename).Body)
	b.click("Namespace")
	b.sees("public 1 service · 0 configurations", "Live (prod) Production")
	b.shoot("namespace-menu")
	b.click("Live (prod)")
	b.isAt("settings?ns=prod")
	b.check("namespaces")

	_, err := chromedp.Call(b.ctx, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Kolkata"})
	require.NoError(t, err)
	b.click("Audit log")
	b.sees("Namespace changed public Production: unmarked → yes", "Reason: new disk", "Role added: reader", "UTC+5:30")
	require.NotRegexp(t, `drained\.|stamp|madeMs|sealed|logins|roles\.`, b.text())
	b.shoot("audit")

	other := b.sibling()
	other.visit("")
	other.until("a new tab starts in the last namespace", func() bool { return eval[bool](other, coloured) })
	other.click("Services")
	other.isAt("services?ns=prod")
	other.visit("service?name=orders")
	other.sees("127.0.0.1:8080")
}

func TestShell_Navigation_KeepsPlaceAndTakesNacosBookmarks(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	conn := integration.Connect(t, n.GRPCAddr())
	for k := range 40 {
		conn.Batch(t, numbered(k), integration.Instance("127.0.0.1", 8000+k)).OK(t)
	}
	storeIn(t, n, "staging", "app.txt", "text")
	b := newTab(t, "http://"+n.Addr()+"/console/")
	b.do(chromedp.Navigate("http://" + n.Addr() + "/nacos/#/configurationManagement?dataId=&group=&namespace=staging"))
	b.sees("app.txt")
	b.isAt("configurations?ns=staging")

	b.visit("services?q=service&ns=public")
	b.sees("service-0039")
	for _, back := range []string{"history.back()", "document.querySelector('.parent').click()"} {
		b.click(`css=.row-link[href*="service-0039"]`)
		b.sees("127.0.0.1:8039")
		eval[bool](b, "!"+back)
		b.isAt("services?q=service&ns=public")
		b.until("the last row is in view", func() bool {
			return eval[bool](b, `scrollY > 0 && probe.find('css=.row-link[href*="service-0039"]')?.getBoundingClientRect().top < innerHeight`)
		})
	}
	b.press("?")
	b.sees("Ctrl+S Review changes")
	b.shoot("help")
}

// chunkWith returns the path of the built script that has a text.
func chunkWith(t *testing.T, text string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(uiFolder, "../dist/chunk-*.js"))
	require.NoError(t, err)
	for _, file := range files {
		script, err := os.ReadFile(file)
		require.NoError(t, err)
		if bytes.Contains(script, []byte(text)) {
			return "/console/" + filepath.Base(file)
		}
	}
	require.FailNow(t, "no chunk has "+text)
	return ""
}

func TestShell_FirstLoad_StaysSmall_AndAMissingChunkIsReported(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	register(t, n, "orders", 8081, integration.Params{"healthy": "false"})
	storeIn(t, n, "", "app.txt", "text")
	node := &httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: n.Addr()})
	}}
	mapChunk := chunkWith(t, "rankdir")
	var sent, ofMap atomic.Int64
	node.ModifyResponse = func(r *http.Response) error {
		path := r.Request.URL.Path
		if !strings.HasPrefix(path, "/console/") || path == "/console/editor.js" {
			return nil
		}
		body, err := io.ReadAll(r.Body)
		if path == mapChunk {
			ofMap.Add(int64(len(body)))
		} else {
			sent.Add(int64(len(body)))
		}
		r.Header.Set("Cache-Control", "no-store")
		err = errors.Join(err, r.Body.Close())
		r.Body = io.NopCloser(bytes.NewReader(body))
		return err
	}
	var upgraded atomic.Bool
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if upgraded.Load() && strings.Contains(r.URL.Path, "/chunk-") {
			http.NotFound(w, r)
			return
		}
		node.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	password := n.AddUser(t, "anna", "ROLE_ADMIN")
	b := newTab(t, proxy.URL+"/console/")
	b.visit("")
	b.logIn("anna", password)

	// Chinese needs the most files. The editor and the map have limits of their own.
	b.show(look{"zh", "light", 1280})
	for place, text := range map[string]string{
		"overview": "服务地图", "services": "orders", "service?name=orders": "127.0.0.1:8081",
		"configurations": "app.txt", "configuration?id=app.txt": "历史版本", "settings": "默认命名空间",
	} {
		b.do(chromedp.Navigate("about:blank"))
		sent.Store(0)
		ofMap.Store(0)
		b.visit(place)
		b.sees(text)
		b.lacks("加载中")
		eval[bool](b, "new Promise((resume) => requestIdleCallback(() => resume(true), {timeout: 1000}))")
		t.Log(place, sent.Load(), "bytes")
		require.Greater(t, sent.Load(), int64(50<<10), "nothing comes from a cache")
		require.LessOrEqual(t, sent.Load(), int64(100<<10), place)
		require.Equal(t, place == "overview", ofMap.Load() > 0, "the map's code at %s", place)
	}
	b.show(look{"en", "light", 1280})
	b.do(chromedp.Navigate("about:blank"))
	b.visit("services")

	upgraded.Store(true)
	b.click("Settings")
	b.sees("This part of the console could not be loaded")
	b.shoot("chunk-missing")
	upgraded.Store(false)
	b.click("Reload the page")
	b.until("the page is loaded again", func() bool { // an evaluation fails during the reload
		shown, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool]("document.body.innerText.includes('New namespace')"))
		return err == nil && shown
	})
	b.mu.Lock()
	defer b.mu.Unlock()
	require.NotEmpty(t, b.faults)
	for _, fault := range b.faults {
		require.Contains(t, fault, "/chunk-")
	}
	b.faults = nil
}

func TestShell_FrozenNodeAndLostQuorum_ShowInTheBanner(t *testing.T) {
	t.Parallel()
	c := integration.StartCluster(t, 2)
	frozen, other := c.Running()[0], c.Running()[1]
	monitor, reader := openAs(t, frozen, "monitor", "services"), openAs(t, other, "reader", "services")
	monitor.sees("2 nodes agree")
	reader.sees("No services yet")

	frozen.Pause(t)
	defer frozen.Resume(t)
	monitor.sees("No connection to the node")
	require.NotContains(t, monitor.text(), "nodes agree")
	require.Equal(t, fmt.Sprintf("http://%s/console/#/services", other.Addr()), eval[string](monitor, "probe.find(%s).href", "Open on "+c.Name(other)))
	monitor.shoot("banner-frozen")
	reader.sees("No quorum: changes cannot be saved")
	reader.shoot("banner-quorum")
}

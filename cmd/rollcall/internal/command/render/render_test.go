//go:build unix

package render_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/naming"
)

const addresses = `{{range instances "orders"}}{{.Address}} {{end}}`

// reload stands for a program that refuses the word "bad". It waits while the file hold exists.
const reload = `cd %q && echo >>began && while test -e hold; do sleep 0.01; done &&
	if grep -q bad file; then echo 'unknown directive'; exit 3; fi && cp file loaded`

// fixture is a node with a provider of the service orders, and a directory for a renderer.
type fixture struct {
	clitest.Shell
	t        *testing.T
	node     *clitest.Node
	provider *client.Client
	dir      string
}

func start(t *testing.T) *fixture {
	t.Helper()
	t.Parallel()
	sh, node := clitest.Start(t, clitest.WithSDKPorts(t))
	return &fixture{sh.With("PATH", os.Getenv("PATH")), t, node, connect(t, node), t.TempDir()}
}

func connect(t *testing.T, node *clitest.Node) *client.Client {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Token = []string{node.HTTPAddr()}, node.Token
	provider, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = provider.Close() })
	return provider
}

// registerProcesses registers each instance on its own connection, so that it can be drained alone.
func (f *fixture) registerProcesses(instances ...naming.Instance) {
	for _, i := range instances {
		require.NoError(f.t, connect(f.t, f.node).Register(f.t.Context(), naming.ServiceKey{Name: "orders"}, i))
	}
}

func (f *fixture) path(name string) string { return filepath.Join(f.dir, name) }

func (f *fixture) write(name, content string) string {
	require.NoError(f.t, os.WriteFile(f.path(name), []byte(content), 0o600))
	return f.path(name)
}

// read returns the content of a file; empty if there is none.
func (f *fixture) read(name string) string {
	content, _ := os.ReadFile(f.path(name))
	return string(content)
}

func (f *fixture) mode(name string) os.FileMode {
	info, err := os.Lstat(f.path(name))
	require.NoError(f.t, err)
	return info.Mode()
}

func (f *fixture) await(name, content string) {
	f.t.Helper()
	clitest.Eventually(f.t, func() bool { return f.read(name) == content }, "%s lacks %q", name, content)
}

func (f *fixture) awaitNote(p *clitest.Process, text string) {
	f.t.Helper()
	clitest.Eventually(f.t, func() bool { return strings.Contains(p.Notes(), text) }, text)
}

func (f *fixture) register(instances ...naming.Instance) {
	require.NoError(f.t, f.provider.RegisterBatch(f.t.Context(), naming.ServiceKey{Name: "orders"}, instances))
}

func (f *fixture) publish(content string) {
	f.Input(content).OK("appconfig", "set", "shop.txt")
}

// follow starts a renderer of the file with the command [reload].
func (f *fixture) follow(args ...string) *clitest.Process {
	return f.Start(append([]string{"render", "--reload", fmt.Sprintf(reload, f.dir)}, append(args, f.path("file"))...)...)
}

// once returns the result of a template, and the warnings.
func (f *fixture) once(template string) (content, notes string) {
	f.t.Helper()
	r := f.Run("render", f.write("template", template), f.path("file"), "--once")
	require.NoError(f.t, r.Err)
	return f.read("file"), r.Notes
}

func (f *fixture) subscribers() []api.Subscriber {
	return clitest.JSON[api.List[api.Subscriber]](f.Shell, "subscribers orders").Items
}

func at(port int) naming.Instance { return naming.NewInstance("127.0.0.1", port) }

func TestRender_DrainWaitsForTheReload(t *testing.T) {
	f := start(t)
	f.registerProcesses(at(1), at(2), at(3))
	template := f.write("template", addresses)
	p := f.follow(template)
	f.await("loaded", "127.0.0.1:1 127.0.0.1:2 127.0.0.1:3 ")
	f.Expect("graph orders", 0, "render:file")

	f.write("hold", "")
	f.Expect("instance drain orders 127.0.0.1:1 --wait=2s --settle 0s", 1, "render:file")
	f.await("file", "127.0.0.1:2 127.0.0.1:3 ")
	require.False(t, f.subscribers()[0].Current)
	require.NoError(t, os.Remove(f.path("hold")))
	f.Expect("instance drain orders 127.0.0.1:1 --wait --settle 0s", 0, "safe to stop")
	require.Equal(t, "127.0.0.1:2 127.0.0.1:3 ", f.read("loaded"))
	require.True(t, f.subscribers()[0].Current)

	// A new renderer has never received the instance that its program still has.
	require.NoError(t, p.Stop().Err)
	clitest.Eventually(t, func() bool { return len(f.subscribers()) == 0 })
	f.OK("instance", "drain", "orders", "127.0.0.1:2", "--wait=0")
	f.write("hold", "")
	f.follow(template)
	f.await("file", "127.0.0.1:3 ")
	f.Expect("instance drain orders 127.0.0.1:2 --wait=1s --settle 0s", 1, "render:file")
	require.NoError(t, os.Remove(f.path("hold")))
	f.Expect("instance drain orders 127.0.0.1:2 --wait --settle 0s", 0, "safe to stop")
	require.Equal(t, "127.0.0.1:3 ", f.read("loaded"))
}

func TestRender_AFileOfTheSameNameDoesNotStandInForAKilledRenderer(t *testing.T) {
	f := start(t)
	f.registerProcesses(at(1), at(2))
	template := f.write("template", addresses)
	first := f.follow(template)
	f.await("loaded", "127.0.0.1:1 127.0.0.1:2 ")
	require.NoError(t, first.Stop().Err)
	clitest.Eventually(t, func() bool { return len(f.subscribers()) == 0 })
	f.OK("instance", "drain", "orders", "127.0.0.1:1", "--wait=0")

	other := *f
	other.dir = t.TempDir()
	other.follow(template)
	other.await("loaded", "127.0.0.1:2 ")
	f.Expect("instance drain orders 127.0.0.1:1 --wait=3s --settle 0s", 1, "render:file")
	f.follow(template)
	f.Expect("instance drain orders 127.0.0.1:1 --wait --settle 0s", 0, "safe to stop")
}

func TestRender_DrainWaitsForARendererWhoseTemplateFailsEarlier(t *testing.T) {
	f := start(t)
	f.registerProcesses(at(1), at(2))
	p := f.follow(f.write("template", `{{config "shop.txt"}}{{$name := "orders"}}{{range instances $name}}{{.Address}} {{end}}`))
	f.awaitNote(p, "does not exist")
	f.Expect("instance drain orders 127.0.0.1:1 --wait=1s --settle 0s", 1, "render:file")
	f.publish("servers ")
	f.Expect("instance drain orders 127.0.0.1:1 --wait --settle 0s", 0, "safe to stop")
	require.Equal(t, "servers 127.0.0.1:2 ", f.read("loaded"))

	// Only the previous run shows that the file has instances of orders.
	require.NoError(t, p.Stop().Err)
	clitest.Eventually(t, func() bool { return len(f.subscribers()) == 0 })
	f.awaitNote(f.follow(f.write("template", "{{.Mistake}}"+addresses)), "Mistake")
	f.Expect("instance drain orders 127.0.0.1:2 --force --wait=1s --settle 0s", 1, "render:file")
}

func TestRender_RepairsADeletedFile_AndLetsADaemonWrite(t *testing.T) {
	f := start(t)
	f.publish("good")
	daemon := fmt.Sprintf(`cd %q; (sleep 0.5; echo output; echo >survived) &`, f.dir)
	require.NoError(t, os.Chmod(f.write("file", ""), 0o644))
	p := f.Start("render", "--data-id", "shop.txt", f.path("file"), "--reload", daemon)
	f.await("survived", "\n")
	require.NoError(t, os.Remove(f.path("file")))
	f.await("file", "good")
	require.Contains(t, p.Notes(), "warning: something else has changed or removed file")
	require.Equal(t, os.FileMode(0o644), f.mode("file"))
}

func TestRender_UndrainWaitsForTheReload(t *testing.T) {
	f := start(t)
	f.register(at(1), at(2))
	f.OK("instance", "drain", "orders", "127.0.0.1:1", "--wait=0")
	f.follow(f.write("template", addresses))
	f.await("loaded", "127.0.0.1:2 ")
	f.write("hold", "")
	for range 10 { // the first round of the wait races with the push
		f.OK("instance", "drain", "orders", "127.0.0.1:1", "--wait=0")
		f.Expect("instance undrain orders 127.0.0.1:1 --wait=300ms --min-healthy=0s", 1, "")
	}
	require.NoError(t, os.Remove(f.path("hold")))
	f.Expect("instance undrain orders 127.0.0.1:1 --wait --min-healthy=0s", 0, "")
	require.Equal(t, "127.0.0.1:1 127.0.0.1:2 ", f.read("loaded"))
}

func TestRender_UndrainCompletesWhileASlowProgramFollowsOtherChanges(t *testing.T) {
	f := start(t)
	f.register(at(1), at(2))
	// The renderer is always further behind than the first request of the wait lasts.
	p := f.Start("render", f.write("template", addresses), f.path("file"), "--reload", "sleep 1.6")
	clitest.Eventually(t, func() bool { return len(f.subscribers()) == 1 })
	f.OK("instance", "drain", "orders", "127.0.0.1:1", "--wait=0")
	undrain := f.Start("instance", "undrain", "orders", "127.0.0.1:1", "--wait", "--min-healthy=0s")
	for port, tick := 3, time.Tick(300*time.Millisecond); undrain.Out() == "" && !strings.Contains(undrain.Notes(), "rollcall:"); port++ {
		f.register(at(1), at(port))
		<-tick
	}
	require.NoError(t, undrain.Wait().Err, p.Out())
}

func TestRender_RefusedContentIsWithdrawn_AndFailsTheWait(t *testing.T) {
	f := start(t)
	f.publish("good")
	p := f.follow("--data-id", "shop.txt")
	f.await("loaded", "good")
	f.Input("better").Expect("appconfig set shop.txt --wait", 0, "")
	require.Equal(t, "better", f.read("loaded"))

	f.Input("bad").Expect("appconfig set shop.txt --wait=2s", 1, "render:file")
	f.awaitNote(p, "the new file was withdrawn, because the reload command failed (exit status 3):\n  unknown directive\n")
	f.await("file", "better")
	require.NotContains(t, f.Expect("appconfig listeners shop.txt -o json", 0, "render:file"), `"state": "current"`)
	f.Expect("appconfig rollback shop.txt --wait", 0, "")

	f.OK("appconfig", "remove", "shop.txt", "--yes")
	f.awaitNote(p, "the configuration shop.txt does not exist")
	require.Equal(t, "better", f.read("file"))
}

func TestRender_RollbackDuringAReloadIsNotConfirmedEarly(t *testing.T) {
	f := start(t)
	f.publish("first")
	f.follow("--data-id", "shop.txt")
	f.await("loaded", "first")
	f.write("hold", "")
	f.publish("second")
	f.await("file", "second")
	f.Expect("appconfig rollback shop.txt --wait=3s", 1, "127.0.0.1")
	require.NoError(t, os.Remove(f.path("hold")))
	f.Input("first").Expect("appconfig set shop.txt --wait", 0, "")
	require.Equal(t, "first", f.read("loaded"))
}

func TestRender_ManyChangesCauseOneReloadASecond(t *testing.T) {
	f := start(t)
	f.register(at(1))
	f.follow(f.write("template", addresses))
	began := time.Now()
	for port := range 100 {
		f.register(at(port + 2))
	}
	f.await("loaded", "127.0.0.1:101 ")
	require.LessOrEqual(t, len(f.read("began")), int(time.Since(began).Seconds())+2)
}

func TestRender_UnchangedResultCausesNoReload(t *testing.T) {
	f := start(t)
	f.register(at(1))
	f.write("file", "127.0.0.1:1 ")
	p := f.follow(f.write("template", addresses))
	f.await("loaded", "127.0.0.1:1 ")
	f.OK("instance", "set", "orders", "127.0.0.1:1", "--weight", "5")
	clitest.Eventually(t, func() bool { return f.subscribers()[0].Current })
	require.Len(t, f.read("began"), 1, "only the start reloads")
	require.Contains(t, p.Out(), "file is current (orders: 1 instance); reloaded")
}

func TestRender_SignalLetsTheReloadFinish(t *testing.T) {
	f := start(t)
	f.publish("good")
	f.write("hold", "")
	p := f.follow("--data-id", "shop.txt")
	f.await("began", "\n")
	f.Expect("render --once --data-id shop.txt "+f.path("file"), 1, "another rollcall render keeps")
	p.Interrupt()
	require.NoError(t, os.Remove(f.path("hold")))
	require.NoError(t, p.Wait().Err)
	require.Equal(t, "good", f.read("loaded"))
	own, err := filepath.Glob(f.path(".*"))
	require.NoError(t, err)
	require.Empty(t, own)
}

func TestRender_RevokedTokenLeavesTheFile(t *testing.T) {
	f := start(t)
	f.register(at(1))
	admin := f.Shell
	f.Shell = admin.With("ROLLCALL_TOKEN", strings.TrimSpace(admin.OK("token", "add", "edge", "--role", "reader")))
	template := f.write("template", addresses)
	p := f.follow(template)
	f.await("loaded", "127.0.0.1:1 ")
	admin.OK("user", "remove", "edge", "--yes")
	f.register(at(2))
	f.awaitNote(p, "403")
	require.NoError(t, p.Stop().Err)
	f.Expect("render --once "+template+" "+f.path("file"), 1, "Set ROLLCALL_TOKEN")
	require.Equal(t, "127.0.0.1:1 ", f.read("file"))
}

func TestRender_TemplateSeesOnlyWhatAProxyAccepts(t *testing.T) {
	f := start(t)
	with := func(ip string, port int, weight float64, zone string) naming.Instance {
		i := naming.NewInstance(ip, port)
		i.Weight, i.Metadata = weight, map[string]string{"zone": zone}
		return i
	}
	const template = `{{range instances "orders"}}{{printf "%v %d %s" . .Weight (.Meta "zone")}},{{else}}none{{end}}`
	f.OK("service", "set", "orders", "--create")
	content, notes := f.once(template)
	require.Equal(t, "none", content)
	require.Contains(t, notes, "warning: orders: no instance is in traffic")

	f.register(with("127.0.0.1", 1, 3, "east-1"), with("127.0.0.1", 2, 256, "a;\nb"), with("127.0.0.1", 3, 0, ""),
		with("127.0.0.1", 0, 1, ""), with("::1", 1, 1, "$x"), with("fe80::1%lo", 1, 1, ""),
		with(strings.Repeat("a", 64), 1, 1, "")) // too long to exist, which the resolver knows without a query
	content, notes = f.once(template)
	require.Equal(t, "127.0.0.1:1 3 east-1,127.0.0.1:2 256 ,[::1]:1 1 ,", content)
	require.Contains(t, notes, "the metadata zone of 127.0.0.1:2 counts as absent")
	require.Contains(t, notes, `"127.0.0.1:0" is left out`)
	require.Contains(t, notes, "aaa:1 is left out: its host name does not exist in DNS")

	f.register(with("127.0.0.1", 1, 0.01, ""), with("127.0.0.1", 2, 5000, ""), with("[::1]", 1, 10_000, "a;b"))
	content, _ = f.once(template)
	require.Equal(t, "127.0.0.1:1 1 ,127.0.0.1:2 128 ,[::1]:1 256 ,", content)
	content, _ = f.once(`[{{json (index (instances "DEFAULT_GROUP@@orders") 2)}},{{json (instances "orders" "other")}}]`)
	require.JSONEq(t, `[{"address":"[::1]:1","ip":"::1","port":1,"weight":256,"cluster":"DEFAULT"},[]]`, content)
	require.Empty(t, f.subscribers(), "a wait would expect the renderer back")
}

func TestRender_CopyKeepsBytesModeAndLinks(t *testing.T) {
	f := start(t)
	const content = "\uFEFFa: {{b}}\r\nc"
	f.publish(content)
	f.Expect("render --once --data-id shop.txt "+f.path("new"), 0, "wrote new (shop.txt: 14 bytes)")
	require.Equal(t, content, f.read("new"))
	require.Equal(t, os.FileMode(0o600), f.mode("new"))

	require.NoError(t, os.Chmod(f.write("file", ""), 0o664))
	require.NoError(t, os.Symlink("file", f.path("link")))
	f.Input("canary").OK("appconfig", "gray", "set", "shop.txt", "--label", "zone=east")
	f.Expect("render --once --data-id shop.txt --label zone=east "+f.path("link"), 0, "")
	require.Equal(t, "canary", f.read("file"))
	require.Equal(t, os.FileMode(0o664), f.mode("file"))
	require.NotZero(t, f.mode("link")&os.ModeSymlink)
}

func TestRender_Once_FailedReloadLeavesNoFile_AndGetsNoCredentials(t *testing.T) {
	f := start(t)
	f.publish("good")
	r := f.With("OTHER", "kept").Run("render", "--once", "--data-id", "shop.txt", f.path("file"), "--reload", "env; false")
	require.Equal(t, 1, r.Code)
	require.ErrorContains(t, r.Err, "OTHER=kept")
	require.NotContains(t, r.Err.Error(), f.node.Token)
	require.NoFileExists(t, f.path("file"))
}

func TestRender_RefusesMistakes(t *testing.T) {
	f := start(t)
	template, file := f.write("template", addresses), f.write("file", "server {}")
	for _, x := range []struct {
		args string
		code int
		want string
	}{
		{file, 2, "name a template and the file"},
		{"--data-id a " + template + " " + file, 2, "replaces the template"},
		{"--data-id= " + file, 2, "--data-id is empty"},
		{"--data-id a --reload= " + file, 2, "--reload is empty"},
		{"--data-id a --label zone " + file, 2, "KEY=VALUE"},
		{"--data-id a --namespace= " + file, 2, "namespace"},
		{"--data-id a -", 2, "only files"},
		{template + " " + template, 2, "both the template and the file"},
		{file + " " + template, 1, "name the template first"},
		{f.write("broken", "{{service 1}}") + " " + file, 1, `broken:1: function "service" not defined`},
		{template + " " + f.dir, 1, "not a regular file"},
		{template + " " + f.path("missing/file"), 1, "does not exist: create it"},
		{"--data-id cipher-a " + file, 1, "encrypted"},
		{"--once --data-id missing " + file, 1, "does not exist in the group DEFAULT_GROUP"},
	} {
		f.Expect("render "+x.args, x.code, x.want)
	}
	require.Equal(t, addresses, f.read("template"))
	require.Equal(t, "server {}", f.read("file"))
}

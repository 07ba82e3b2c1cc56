package linkconfig_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/cmd/rollcall/internal/move/linkconfig"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/admin"
	"rollcall/internal/admin/admintest"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
)

const revision = "0123456789abcdef0123456789abcdef"

func key(group, name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "shop", Group: group, Name: name}
}

// pair is two nodes, and the lines that their tasks have printed.
type pair struct {
	t      *testing.T
	nodes  [2]*clitest.Node
	cfg    linkconfig.Config
	status problemtest.Status

	mu    sync.Mutex
	lines string
}

func newPair(t *testing.T) *pair {
	t.Helper()
	p := &pair{t: t}
	for side := range p.nodes {
		_, p.nodes[side] = clitest.Start(t)
	}
	p.cfg = linkconfig.Config{Servers: []string{"nacos1:8848", "nacos2:8848"}, Follow: true, Print: func(line string) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.lines += line + "\n"
	}}
	log, status := problemtest.Part()
	p.cfg.Problems, p.status = log.Table, status
	p.cfg.Connect = func(context.Context) ([2]*admin.Client, error) {
		return [2]*admin.Client{p.nodes[0].Admin, p.nodes[1].Admin}, nil
	}
	return p
}

func (p *pair) printed() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lines
}

func (p *pair) start(cfg linkconfig.Config) *linkconfig.Task {
	task, done := linkconfig.NewTask(cfg, "shop"), make(chan error)
	go func() { done <- task.Run(p.t.Context()) }()
	p.t.Cleanup(func() { require.NoError(p.t, <-done) })
	return task
}

func (p *pair) ready(task *linkconfig.Task) *linkconfig.Task {
	p.t.Helper()
	clitest.Eventually(p.t, func() bool { return task.Ready() == nil })
	return task
}

func (p *pair) set(side link.Side, k naming.ServiceKey, content string) {
	p.t.Helper()
	require.NoError(p.t, admintest.Set(p.t.Context(), p.nodes[side].Admin, k, content, "text"))
}

func (p *pair) get(side link.Side, k naming.ServiceKey) string {
	content, _ := p.nodes[side].Admin.Config(p.t.Context(), k)
	return content
}

func (p *pair) await(side link.Side, k naming.ServiceKey, content string) {
	p.t.Helper()
	clitest.Eventually(p.t, func() bool { return p.get(side, k) == content }, k, content)
}

func (p *pair) check() (texts []string) {
	p.t.Helper()
	differences, err := linkconfig.Check(p.t.Context(), p.cfg, []string{"shop", "empty"}, 0)
	require.NoError(p.t, err)
	for _, d := range differences {
		_, text, _ := strings.Cut(d.Text, ": ")
		texts = append(texts, d.DataID+": "+text)
	}
	return texts
}

// behind returns a configuration that reaches the other side through a handler.
func (p *pair) behind(handle func(w http.ResponseWriter, r *http.Request, node http.Handler)) linkconfig.Config {
	node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: p.nodes[link.There].HTTPAddr()})
	node.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, node) }))
	p.t.Cleanup(proxy.Close)
	there, err := admin.New(proxy.URL, p.nodes[link.There].Token, "test")
	require.NoError(p.t, err)
	cfg := p.cfg
	cfg.Connect = func(context.Context) ([2]*admin.Client, error) {
		return [2]*admin.Client{p.nodes[link.Here].Admin, there}, nil
	}
	return cfg
}

func remoteInstance() []*naming.Instance {
	return []*naming.Instance{{Metadata: map[string]string{"dubbo.metadata.storage-type": "remote", "dubbo.metadata.revision": revision}}}
}

func TestTask_CatchesUpWithAnImportFromAnyAddress(t *testing.T) {
	t.Parallel()
	p, ctx := newPair(t), t.Context()
	changed, gone, edited, mapping, metadata := key("G", "changed"), key("G", "gone"), key("G", "edited"), key("mapping", "I"), key(revision, "app")
	all := []naming.ServiceKey{changed, gone, edited, mapping, metadata}
	for _, k := range all {
		p.set(link.There, k, "a")
	}
	i := nacosimport.NewImporter(p.nodes[link.There].Admin, "nacos2:8848", p.nodes[link.Here].Admin, "shop", t.Logf)
	require.NoError(t, i.CopyAll(ctx, all))
	p.set(link.There, changed, "b")
	p.set(link.Here, edited, "ours")
	p.set(link.Here, key("dubbo", "I:::provider:app"), "pid 1")
	p.set(link.There, key("dubbo", "I:::provider:app"), "pid 2")
	for _, k := range []naming.ServiceKey{gone, mapping, metadata} {
		require.NoError(t, admintest.Remove(ctx, p.nodes[link.There].Admin, k))
	}
	require.Equal(t, []string{"changed: the contents differ", "edited: the contents differ", "gone: missing there", "I: missing there"}, p.check())

	p.ready(p.start(p.cfg))
	require.Equal(t, []string{"edited: the contents differ"}, p.check())
	require.Equal(t, "a", p.get(link.There, mapping))
	require.Equal(t, "a", p.get(link.Here, metadata))
	require.Contains(t, p.printed(), "edited in group G stays as it is")
	require.NotContains(t, p.printed(), "provider")
	require.Equal(t, "edited", problemtest.Await(t, p.status, "link-incomplete").DataID)
	p.set(link.There, edited, "ours")
	problemtest.AwaitEnd(t, p.status, "link-incomplete")
}

func TestTask_SourceLosesItsData_UntilEachCopyIsBackOrRemoved(t *testing.T) {
	t.Parallel()
	p, ctx := newPair(t), t.Context()
	here, there := p.nodes[link.Here].Admin, p.nodes[link.There].Admin
	back, removed := key("G", "back"), key("G", "removed")
	i := nacosimport.NewImporter(there, "nacos1:8848", here, "shop", t.Logf)
	for _, k := range []naming.ServiceKey{back, removed} {
		p.set(link.There, k, "a")
		require.NoError(t, i.CopyAll(ctx, []naming.ServiceKey{k}))
		require.NoError(t, admintest.Remove(ctx, there, k))
	}
	p.start(p.cfg)
	require.Contains(t, problemtest.Await(t, p.status, "link-incomplete").Text, "lacks most configurations")
	p.set(link.There, back, "a")
	require.NoError(t, admintest.Remove(ctx, here, removed))
	problemtest.AwaitEnd(t, p.status, "link-incomplete")
}

func TestTask_SlowLink_NeitherUndoesNorReportsTheWriteOfAnother(t *testing.T) {
	t.Parallel()
	p, k := newPair(t), key("G", "app.yaml")
	p.set(link.There, k, "old")
	var read atomic.Bool
	resume := make(chan struct{})
	slow := p.start(p.behind(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Query().Has("beta") { // between the read of the content and its write
			read.Store(true)
			select {
			case <-resume:
			case <-r.Context().Done():
			}
		}
		node.ServeHTTP(w, r)
	}))
	clitest.Eventually(t, read.Load)
	p.set(link.There, k, "new")
	p.ready(p.start(p.cfg))
	close(resume)
	p.ready(slow)
	history, err := p.nodes[link.Here].Admin.ConfigHistory(t.Context(), k)
	require.NoError(t, err)
	require.Len(t, history, 1)
	require.Equal(t, "new", p.get(link.Here, k))
	require.NotContains(t, p.printed(), "stays as it is")
}

func TestTask_EmptyNamespace_OutlastsRefusalsAndCatchesUp(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	var refuses atomic.Bool
	task := p.ready(p.start(p.behind(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if refuses.Load() {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		node.ServeHTTP(w, r)
	})))
	require.Empty(t, p.printed())
	refuses.Store(true)
	clitest.Eventually(t, func() bool { return task.Ready() != nil })
	require.ErrorContains(t, task.Ready(), "need permission for the configurations")
	p.set(link.There, key("G", "app.yaml"), "a")
	p.set(link.Here, key(revision, "app"), "{}")
	task.BeforeCopy(t.Context(), key("G", "app"), remoteInstance(), link.There)
	refuses.Store(false)
	p.await(link.Here, key("G", "app.yaml"), "a")
	p.await(link.There, key(revision, "app"), "{}")
	p.ready(task)
}

func TestTask_Dubbo_GoesBothWays(t *testing.T) {
	t.Parallel()
	p, mapping := newPair(t), key("mapping", "shop.Orders")
	p.cfg.Follow = false
	p.set(link.Here, mapping, "a,b")
	p.set(link.There, mapping, "c,a")
	p.set(link.There, key("mapping", "other.yaml"), "a: 1")
	p.set(link.There, key("G", "app.yaml"), "a")
	require.Equal(t, []string{"other.yaml: missing here", "shop.Orders: lacks c here; lacks b there"}, p.check())
	second := p.start(p.cfg)
	task := p.ready(p.start(p.cfg))
	p.ready(second)
	p.await(link.Here, mapping, "a,b,c")
	p.await(link.There, mapping, "c,a,b")
	require.Equal(t, []string{"other.yaml: missing here"}, p.check())
	require.Contains(t, p.printed(), "other.yaml in group mapping is left out")
	require.Equal(t, "other.yaml", problemtest.Await(t, p.status, "link-incomplete").DataID)
	require.NoError(t, admintest.Remove(t.Context(), p.nodes[link.There].Admin, key("mapping", "other.yaml")))
	problemtest.AwaitEnd(t, p.status, "link-incomplete")
	require.Empty(t, p.get(link.Here, key("G", "app.yaml")))

	for _, to := range []link.Side{link.Here, link.There} {
		app := "app-" + to.String()
		for _, content := range []string{"first", "second"} {
			p.set(to.Other(), key(revision, app), content)
			task.BeforeCopy(t.Context(), key("G", app), remoteInstance(), to)
			require.Equal(t, "first", p.get(to, key(revision, app)))
		}
	}
}

func TestTask_OneWay_WritesNothingThere(t *testing.T) {
	t.Parallel()
	p, mapping := newPair(t), key("mapping", "shop.Orders")
	p.cfg.OneWay = true
	p.set(link.Here, mapping, "a")
	p.set(link.There, mapping, "b")
	p.set(link.Here, key("mapping", "shop.Stock"), "a")
	p.set(link.Here, key(revision, "app"), "{}")
	p.ready(p.start(p.cfg)).BeforeCopy(t.Context(), key("G", "app"), remoteInstance(), link.There)
	require.Equal(t, "a,b", p.get(link.Here, mapping))
	require.Equal(t, "b", p.get(link.There, mapping))
	there, err := p.nodes[link.There].Admin.FindConfigs(t.Context(), api.ConfigsQuery{Namespace: "shop"})
	require.NoError(t, err)
	require.Len(t, there, 1)
	require.Empty(t, p.check())
}

func TestTask_MissingMetadata_IsAConditionWhileAnInstanceNeedsIt(t *testing.T) {
	t.Parallel()
	p, svc, i := newPair(t), key("G", "app"), naming.NewInstance("127.0.0.1", 1)
	i.Metadata = remoteInstance()[0].Metadata
	require.NoError(t, p.nodes[link.Here].Admin.Register(t.Context(), svc, i))
	task := p.start(p.cfg)
	task.BeforeCopy(t.Context(), svc, remoteInstance(), link.There)
	status := func() api.Overview {
		task.SkipMetadataWait()
		return p.status()
	}
	require.Contains(t, problemtest.Await(t, status, "link-incomplete").Text, "Dubbo metadata of revision "+revision)
	i.Metadata = map[string]string{"dubbo.metadata.storage-type": "local"}
	require.NoError(t, p.nodes[link.Here].Admin.Register(t.Context(), svc, i))
	problemtest.AwaitEnd(t, status, "link-incomplete")
}

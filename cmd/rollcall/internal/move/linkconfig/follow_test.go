package linkconfig_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/cmd/rollcall/internal/move/linkconfig"
	"rollcall/internal/admin/admintest"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
)

// play makes changes such as "here=a" and "there=", which removes.
func (p *pair) play(k naming.ServiceKey, changes string) {
	p.t.Helper()
	for change := range strings.FieldsSeq(changes) {
		name, content, _ := strings.Cut(change, "=")
		side := map[string]link.Side{"here": link.Here, "there": link.There}[name]
		if content == "" {
			require.NoError(p.t, admintest.Remove(p.t.Context(), p.nodes[side].Admin, k))
		} else {
			p.set(side, k, content)
		}
	}
}

// runOnce runs a link until it has caught up.
func (p *pair) runOnce(address string) {
	p.t.Helper()
	cfg := p.cfg
	cfg.Servers, cfg.Problems = []string{address}, newTable()
	ctx, stop := context.WithCancel(p.t.Context())
	task, done := linkconfig.NewTask(cfg, "shop"), make(chan error, 1)
	go func() { done <- task.Run(ctx) }()
	p.ready(task)
	stop()
	require.NoError(p.t, <-done)
}

func TestTask_RestartAtAnotherAddress_FollowsWhatWasEqual(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	cases := map[string]struct{ changes, want string }{ // after copies of 1 and 2
		"changed":           {"there=3", "3"},
		"gone":              {"there=", ""},
		"undone":            {"here=x here=2 there=3", "3"},
		"wrong-side":        {"here=3 here=2 there=3", "3"},
		"restored":          {"here= here=2 there=3", "3"},
		"equal":             {"here=x there=x there=3 there=4", "4"},
		"equal-and-gone":    {"here=x there=x there=", ""},
		"removed-at-both":   {"here= there= there=3", "3"},
		"edited":            {"here=x", "x"},
		"edited-at-both":    {"here=x there=3", "x"},
		"edited-and-gone":   {"here=x there=", "x"},
		"removed":           {"here= there=3", ""},
		"rolled-back":       {"here=1", "1"},
		"rolled-back-early": {"here=1 there=3", "1"},
	}
	for _, content := range []string{"1", "2"} {
		for name := range cases {
			p.set(link.There, key("G", name), content)
		}
		p.runOnce("nacos1:8848")
	}
	for name, c := range cases {
		p.play(key("G", name), c.changes)
	}
	p.play(key("G", "never-copied"), "there=1 here=1 there=2")
	p.play(key("G", "moved-by-hand"), "there=1 here=1 there=")
	p.runOnce("nacos2:8848")
	for name, c := range cases {
		k := key("G", name)
		require.Equal(t, c.want, p.get(link.Here, k), "%s\n%s", name, p.printed())
		reported := strings.Contains(p.printed(), " "+name+" in group G stays as it is")
		require.Equal(t, c.want != p.get(link.There, k), reported, name)
	}
	require.Equal(t, "2", p.get(link.Here, key("G", "never-copied")))
	require.Equal(t, "1", p.get(link.Here, key("G", "moved-by-hand")))
}

func TestTask_ChangeOnlyHere_IsAConditionUntilBothSidesAreEqual(t *testing.T) {
	t.Parallel()
	for fault, repair := range map[string]string{"here=x": "here=1", "here=": "there="} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			p, k := newPair(t), key("G", "app")
			p.set(link.There, k, "1")
			second := p.cfg
			second.Servers, second.Problems = []string{"nacos3:8848"}, newTable()
			p.ready(p.start(second))
			p.ready(p.start(p.cfg))
			p.play(k, fault)
			require.Equal(t, "app", problemtest.Await(t, p.status, "link-incomplete").DataID)
			p.play(k, repair)
			problemtest.AwaitEnd(t, p.status, "link-incomplete")
			for _, content := range []string{"1", "2"} {
				p.set(link.There, k, content)
				p.await(link.Here, k, content)
			}
		})
	}
}

func TestTask_TwoSources_NeitherRemoveNorUndoTheCopiesOfTheOther(t *testing.T) {
	t.Parallel()
	p, other, shared := newPair(t), newPair(t), key("G", "shared")
	other.nodes[link.Here] = p.nodes[link.Here]
	p.set(link.There, shared, "first")
	p.set(link.There, key("G", "own"), "1")
	other.set(link.There, shared, "second")
	p.ready(p.start(p.cfg))
	other.runOnce("other:8848")
	require.Equal(t, "shared", problemtest.Await(t, p.status, "link-incomplete").DataID)
	require.Equal(t, "second", p.get(link.Here, shared))
	require.NotContains(t, other.printed(), "own in group")
}

func TestTask_Idle_ReadsNoContent(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	p.play(key("G", "copied"), "there=1")
	p.play(key("G", "conflict"), "there=1 here=2")
	p.play(key("mapping", "merged"), "there=a here=b")
	p.play(key("mapping", "refused"), "there={}")
	var reads, polls atomic.Int64
	p.ready(p.start(p.behind(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Query().Get("dataId") != "" {
			reads.Add(1)
		} else if r.Header.Get("Long-Pulling-Timeout") != "" {
			polls.Add(1)
		}
		node.ServeHTTP(w, r)
	})))
	before, began := reads.Load(), polls.Load()
	clitest.Eventually(t, func() bool { return polls.Load() >= began+3 })
	require.Positive(t, before)
	require.Equal(t, before, reads.Load())
}

func TestTask_Failure_HasTheAddressOfItsSide(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	p.cfg.Follow = false
	task := p.start(p.behind(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.WriteHeader(http.StatusBadGateway)
	}))
	clitest.Eventually(t, func() bool { return !errors.Is(task.Ready(), link.ErrStarting) })
	require.ErrorContains(t, task.Ready(), "of Dubbo: nacos1:8848,nacos2:8848: list the configurations: ")
}

func newTable() *problem.Table {
	log, _ := problemtest.Part()
	return log.Table
}

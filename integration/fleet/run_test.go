package fleet

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
	"rollcall/integration/internal/external"
)

// parallelEvents suits two CPUs: a cluster with its fleet needs a third of one, and 1 GB.
const parallelEvents = 4

type event struct {
	name string
	play func(*scene)
}

// result is the outcome of an event.
type result struct {
	event            string
	finished, passed bool
	violations       []violation
}

// runEvents runs each event as a subtest, and writes the table. They overlap, but their fleets start one after the
// other, because that takes most of a run's CPU time.
func runEvents(t *testing.T, events []event) {
	t.Helper()
	dir := os.Getenv("ROLLCALL_TEST_FLEET_DIR")
	if dir == "" {
		t.Skip("SKIP: make test-fleet runs this test")
	}
	t.Cleanup(integration.RemoveBinary)
	selected, err := regexp.Compile(os.Getenv("ROLLCALL_TEST_SDKS"))
	require.NoError(t, err)
	sdks := slices.DeleteFunc(allSDKs(), func(s sdk) bool { return !selected.MatchString(s.name()) })
	require.NotEmpty(t, sdks, "no SDK matches %s", selected)
	for _, s := range sdks {
		require.NoError(t, external.Install(t, s.sourceDir(), s.version))
	}
	results, slots := make([]result, len(events)), make(chan struct{}, parallelEvents)
	var running sync.WaitGroup
	for k, e := range events {
		slots <- struct{}{}
		next := make(chan struct{})
		started := sync.OnceFunc(func() { close(next) })
		running.Go(func() {
			defer started()
			defer func() { <-slots }()
			results[k].passed = t.Run(e.name, func(t *testing.T) {
				s := &scene{writer: newWriter(), t: t, dir: filepath.Join(dir, e.name), sdks: sdks, started: started}
				s.run(e, &results[k])
			})
		})
		<-next
	}
	running.Wait()
	results = slices.DeleteFunc(results, func(r result) bool { return r.event == "" })
	require.NotEmpty(t, results, "no event is selected")
	text := table(sdks, results) + faultNotes(results)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "table.md"), []byte(text), 0o600))
	t.Log("\n" + table(sdks, results))
}

// run plays an event, and judges it even if it ends early.
func (s *scene) run(e event, r *result) {
	r.event = e.name
	require.NoError(s.t, os.RemoveAll(s.dir))
	require.NoError(s.t, os.MkdirAll(s.dir, 0o750))
	s.t.Cleanup(func() {
		if s.t.Failed() {
			s.t.Log("the logs are in", s.dir)
		} else {
			require.NoError(s.t, os.RemoveAll(s.dir))
		}
	})
	defer func() { r.violations = s.report() }()
	e.play(s)
	r.finished = true
}

// report judges the scene. It prints the first violation of each kind, and writes all of them to a file.
func (s *scene) report() []violation {
	var records []record
	for _, a := range s.apps {
		r := record{name: a.name(), port: a.port, lines: a.printed(), claims: a.claims, outage: a.outage}
		if !s.rebalances {
			r.overtaken = overtakenFor(a.name())
		}
		records = append(records, r)
		if l, count := a.last("failed"); count > 0 {
			s.t.Logf("%s: %d failed queries, the last with %.120s", a.name(), count, l.value)
		}
	}
	found := judge(records, time.Now())
	for k, v := range found {
		found[k].known = v.known || v.invariant == 1 && mayExpire(v.sdk, s.worst)
	}
	if s.cluster == nil { // see TestNacos
		found = slices.DeleteFunc(found, func(v violation) bool { return v.invariant != 2 && !v.known })
	}
	var all []byte
	printed := make(map[string]bool)
	for _, v := range found {
		text, kind := fmt.Sprintf("%s: invariant %d: %s", v.sdk, v.invariant, v.text), v.sdk+" "+v.mark()
		all = fmt.Appendln(all, text)
		switch {
		case printed[kind]:
		case v.known:
			s.t.Log("known fault of", text)
		default:
			s.t.Error(text)
		}
		printed[kind] = true
	}
	require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, "violations.txt"), all, 0o600))
	return found
}

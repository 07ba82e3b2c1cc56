package link

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
)

func TestReporter_PrintsEachChangeOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, printsEachChangeOnce)
}

func printsEachChangeOnce(t *testing.T) {
	t.Helper()
	var lines []string
	var ready bool
	cfg := DefaultConfig()
	cfg.Sides[There].Servers, cfg.Print = []string{"n1", "n2"}, func(line string) { lines = append(lines, line) }
	cfg.Observe = func(s Status) { ready = s.NotReady == nil }
	at := func(second int) time.Time { return time.Date(2026, 1, 1, 12, 0, second, 0, time.Local) }
	down := func(v *survey) { v.Up[There], v.outages[There] = false, &outage{at(30), errors.New("refused")} }
	failing := func(v *survey) { v.fail(errors.New("403")) }
	moved := func(v *survey) { v.Registered = [2]int{9000, 0} }
	r := &reporter{cfg: cfg}
	for _, step := range []struct {
		second int
		change func(*survey)
		ready  bool
		want   string
	}{
		{0, func(v *survey) { v.pending, v.leftOut = true, nil }, false, ""},
		{1, nil, true, "linked 3,000 services: 8,200 instances copied here, 800 there|12:00:01 registered there: 8,200, here: 800|left out: db"},
		{2, failing, true, ""},
		{3, nil, true, ""},
		{4, failing, true, ""},
		{5, failing, false, "12:00:05 error, will retry: 403"},
		{6, failing, false, ""},
		{7, nil, true, "12:00:07 linked again"},
		{30, down, true, ""},
		{31, down, false, "12:00:31 n1,n2 does not answer; its 8,200 copies stay until 12:03:30 (refused)"},
		{210, down, false, ""},
		{211, down, false, "12:03:31 n1,n2 still does not answer; its copies are removed"},
		{220, moved, true, "12:03:40 linked again"},
		{221, moved, true, ""},
		{230, moved, true, "12:03:50 registered there: 0, here: 9,000"},
		{300, moved, true, ""},
	} {
		time.Sleep(time.Until(at(step.second)))
		v := &survey{leftOut: []fault{{kind: problem.LinkPersistent, line: "db"}}}
		v.Status = Status{Services: 3000, Up: [2]bool{true, true}, Registered: [2]int{800, 8200}, Copies: [2]int{8200, 800}}
		if step.change != nil {
			step.change(v)
		}
		lines = nil
		r.report(v, at(step.second))
		require.Equal(t, step.want, strings.Join(lines, "|"), "second %d", step.second)
		require.Equal(t, step.ready, ready, "second %d", step.second)
	}
}

func TestReporter_ManyOmissions_AreCountedInLinesAndReports(t *testing.T) {
	t.Parallel()
	var lines []string
	cfg, v := DefaultConfig(), new(survey)
	cfg.Print = func(line string) { lines = append(lines, line) }
	for n := range 300 {
		about := problem.Service(naming.ServiceKey{Namespace: "shop", Group: "G", Name: fmt.Sprint(n)})
		reason := []any{"reason", strings.Repeat("<", 500)}
		v.leftOut = append(v.leftOut, fault{problem.LinkInstanceRefused, about, "x", reason})
	}
	r := &reporter{cfg: cfg}
	r.report(v, time.Now())
	r.report(v, time.Now())
	require.Equal(t, []string{"left out: 280 more; --check lists them"}, lines[maxLeftOut:])

	report, total := copies.Report{Namespace: "shop", Conditions: fit(problemapi.Conditions(cfg.Problems.List()), "shop")}, 0
	for _, c := range report.Conditions {
		total += max(c.More, 1)
	}
	require.Equal(t, 300, total)
	body, err := json.Marshal(report)
	require.NoError(t, err)
	require.LessOrEqual(t, len(body), copies.MaxReport)
	require.Empty(t, fit(problemapi.Conditions(cfg.Problems.List()), "other"))
}

// failingTask has another error each time.
type failingTask struct {
	Task
	attempts int
}

func (k *failingTask) Ready() error {
	k.attempts++
	return fmt.Errorf("attempt %d", k.attempts)
}

func TestSurvey_TaskThatKeepsFailing_IsOneFailureAndNoneDuringAnOutage(t *testing.T) {
	t.Parallel()
	n := &namespace{id: "shop", task: new(failingTask)}
	failures := func(up bool) []failure {
		v := &survey{Status: Status{Up: [2]bool{true, up}}}
		n.survey(v)
		return v.failures
	}
	first, second := failures(true), failures(true)
	require.EqualError(t, second[0].err, "namespace shop: attempt 2")
	require.Equal(t, first[0].kind, second[0].kind)
	require.Empty(t, failures(false))
}

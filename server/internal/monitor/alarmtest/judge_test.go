package alarmtest

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/monitor/overview"
)

// What the judge counts.
const (
	allIncidents = "incidents"
	inTime       = "incidents in the chat within 90 s"
	falseStatus  = "false warnings in status"
	falseChat    = "false warnings in the chat"
	falseAlert   = "false warnings that fire an alert"
	falseOver    = `false "over"`
	rightOver    = `right "over"`
	innocentUndo = "undos of an innocent change"
	rightUndo    = "undos of the bad change"
)

// aftermath is how long a warning may outlast its repair: nobody knows at once that a crash loop has ended.
const aftermath = 15 * time.Minute

var rollback = regexp.MustCompile(`rollback (\S+) .*--if-number (\d+)`)

type score struct {
	mu     sync.Mutex
	counts map[string]int
}

func (s *score) add(what, scene string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts[what]++
	s.counts[what+": "+scene]++
}

func (s *score) String() string {
	var text strings.Builder
	for _, what := range slices.Sorted(maps.Keys(s.counts)) {
		fmt.Fprintf(&text, "%6d %s\n", s.counts[what], what)
	}
	return text.String()
}

type incident struct {
	scene              string
	began              time.Time
	repaired, reported bool
}

func (a *application) begin() {
	a.incidents = append(a.incidents, &incident{scene: a.lastScene[a], began: time.Now()})
}

// repair ends the incident of a scene, if it has one.
func (a *application) repair() {
	if i := a.present(); i != nil {
		a.resize(max(len(a.running), 5))
		i.repaired = true
		a.wait(int(aftermath.Seconds()), int(aftermath.Seconds()))
		a.incidents = append(a.incidents, nil)
	}
}

// present returns the incident of the present scene; nil: it has none.
func (a *application) present() *incident {
	if len(a.incidents) == 0 {
		return nil
	}
	return a.incidents[len(a.incidents)-1]
}

// judge compares what the node says with what the scenes do. The week's mutex guards it.
type judge struct {
	*week
	score *score
	seen  map[string]time.Time
}

func (j *judge) application(name string) *application {
	n, err := strconv.Atoi(name)
	j.check(err)
	return j.apps[n]
}

// count counts an observation about an application once for as long as it lasts.
func (j *judge) count(what string, a *application) {
	key := what + a.key.Name
	if scene := j.lastScene[a]; scene != "" && time.Since(j.seen[key]) > 2*time.Minute {
		j.score.add(what, scene)
	}
	j.seen[key] = time.Now()
}

// RoundTrip receives the messages of the webhook.
func (j *judge) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	get := func(path string) string { return gjson.GetBytes(body, path).String() }
	j.mu.Lock()
	defer j.mu.Unlock()
	if get("data.service") == "" {
		j.t.Errorf("a message about no service: %s", body)
	}
	a := j.application(get("data.service"))
	switch i, started := a.present(), get("type") == "problem.started"; {
	case started && i == nil:
		j.count(falseChat, a)
	case started:
		i.reported = i.reported || time.Since(i.began) <= 90*time.Second
	case i == nil || !strings.Contains(get("data.text"), " is over"):
	case i.repaired:
		j.count(rightOver, a)
	default:
		j.count(falseOver, a)
	}
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, err
}

// watch looks at each report of the node until all scenes have ended.
func (j *judge) watch() {
	done := make(chan struct{})
	go func() {
		j.scenes.Wait()
		close(done)
	}()
	<-time.After(5 * time.Second) // between two reports
	var warned map[warning]time.Time
	for round := 0; ; round++ {
		select {
		case <-done:
			j.countIncidents()
			return
		case <-time.After(10 * time.Second):
		}
		j.mu.Lock()
		warned = j.judgeWarnings(warned)
		if round%3 == 0 {
			j.judgeFixes()
		}
		j.mu.Unlock()
	}
}

type warning struct {
	service string
	code    api.ProblemCode
}

// judgeWarnings returns since when each warning has made `status` fail. The gauge rollcall_problems counts the same
// warnings, and deploy/alerts.yaml has the times for which they must last.
func (j *judge) judgeWarnings(before map[warning]time.Time) map[warning]time.Time {
	now := make(map[warning]time.Time)
	for _, listed := range j.reporter.Latest.Listing().Problems {
		if !listed.Alarming {
			continue
		}
		p := listed.Describe(naming.VisibleIf(func(naming.ServiceKey) bool { return false }))
		a, w, pending := j.application(p.Service), warning{p.Service, p.Code}, 10*time.Minute
		if p.Code == api.ProblemNoInstances {
			pending = time.Minute
		}
		if now[w] = before[w]; now[w].IsZero() {
			now[w] = time.Now()
		}
		if a.present() == nil {
			j.count(falseStatus, a)
			if time.Since(now[w]) >= pending {
				j.count(falseAlert, a)
			}
		}
	}
	return now
}

// judgeFixes reads the advice of all problems of services, also that of notices. Only a suspect can have an undo.
func (j *judge) judgeFixes() {
	for k := range j.reporter.Latest.OfServices() {
		if !slices.ContainsFunc(j.history.ChangedBefore(k, naming.AllVisible()), func(c api.PrecedingChange) bool {
			return c.Suspect
		}) {
			continue
		}
		for _, p := range j.reporter.Latest.About(problem.Service(k), overview.Reader{
			Configs: naming.AllVisible(), Services: naming.AllVisible(),
		}) {
			match, a := rollback.FindStringSubmatch(p.Remedy), j.application(k.Name)
			if match == nil {
				continue
			}
			number, _ := strconv.ParseInt(match[2], 10, 64)
			if match[1] == k.Name && slices.Contains(a.bad, number) {
				j.count(rightUndo, a)
			} else {
				j.count(innocentUndo, a)
			}
		}
	}
}

func (j *judge) countIncidents() {
	for _, a := range j.apps {
		for _, i := range a.incidents {
			if i != nil {
				j.score.add(allIncidents, i.scene)
			}
			if i != nil && i.reported {
				j.score.add(inTime, i.scene)
			}
		}
	}
}

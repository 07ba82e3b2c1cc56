package overview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/selection"
	"rollcall/naming"
	"rollcall/server/checks"
	"rollcall/server/registry"
)

const (
	// maxNamed is the number of problems of one code that a report lists. One more counts the rest.
	maxNamed = 10
	// oldDrain is the age from which a drain without an end time may have been forgotten.
	oldDrain = time.Hour
)

// about returns a warning about a service. The text follows its name.
func about(code api.ProblemCode, k naming.ServiceKey, count int, text, remedy string) api.Problem {
	name := k.Grouped()
	if k.Group == naming.DefaultGroup {
		name = k.Name
	}
	if k.Namespace != naming.DefaultNamespace {
		name += " in namespace " + k.Namespace
	}
	return api.Problem{
		Code: code, Severity: api.SeverityWarning, Namespace: k.Namespace, Group: k.Group, Service: k.Name, Count: count,
		Text: name + ": " + text, Remedy: remedy,
	}
}

// command returns a command line about a service, in backticks. A shell reads the names as they are.
func command(verb string, k naming.ServiceKey, more ...string) string {
	words := []string{"rollcall", verb, quote(k.Name)}
	if k.Group != naming.DefaultGroup {
		words = append(words, "--group", quote(k.Group))
	}
	if k.Namespace != naming.DefaultNamespace {
		words = append(words, "-n", quote(k.Namespace))
	}
	return "`" + strings.Join(append(words, more...), " ") + "`"
}

func quote(word string) string {
	if strings.Trim(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:@") == "" {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// shorten keeps the first problems of one code, and adds one that counts the rest of total.
func shorten(problems []api.Problem, total int, rest, remedy string) []api.Problem {
	if problems = problems[:min(len(problems), maxNamed)]; len(problems) == 0 || total <= maxNamed {
		return problems
	}
	more := total - len(problems)
	return append(problems, api.Problem{
		Code: problems[0].Code, Severity: api.SeverityWarning, Count: more, Text: fmt.Sprintf("%s: %d more", rest, more), Remedy: remedy,
	})
}

// configsFlag is the limit of the configurations, in MB.
const configsFlag = "appconfig-limit"

func (r *Reporter) nearLimits() []registry.NearLimit {
	limits := r.registry.NearLimits()
	live, most := r.configs.Usage()
	if l := (registry.NearLimit{Flag: configsFlag, Used: int(live), Most: int(most)}); l.Warns() {
		return append(limits, l)
	}
	return limits
}

func limitProblems(limits []registry.NearLimit) (out []api.Problem) {
	percent := func(l registry.NearLimit) int { return 100 * l.Used / l.Most }
	slices.SortStableFunc(limits, func(a, b registry.NearLimit) int { return cmp.Compare(percent(b), percent(a)) })
	for _, l := range limits {
		user, amounts := "the cluster", fmt.Sprintf("%d of %d", l.Used, l.Most)
		if l.Namespace != "" {
			user = "namespace " + l.Namespace
		}
		if strings.HasSuffix(l.Flag, "-mb") || l.Flag == configsFlag {
			amounts = fmt.Sprintf("%.1f of %d", float64(l.Used)/(1<<20), l.Most>>20)
		}
		out = append(out, api.Problem{
			Code: api.ProblemLimit, Severity: api.SeverityWarning, Namespace: l.Namespace,
			Text:   fmt.Sprintf("%s uses %d %% of --%s (%s)", user, percent(l), l.Flag, amounts),
			Remedy: "remove what is not needed, or start the nodes with a larger --" + l.Flag,
		})
	}
	return shorten(out, len(out), "limits that are nearly reached", "`rollcall namespace list` shows the usage of each namespace")
}

// healthProblems returns the protected services, and then the others with unhealthy instances.
func (r *Reporter) healthProblems(visible func(naming.ServiceKey) bool) []api.Problem {
	var protected, unhealthy []api.Problem
	page := r.registry.Services(registry.ServiceQuery{State: api.ServiceProtected, Visible: visible, Size: maxNamed})
	for _, s := range page.Rows {
		k := s.ServiceName.ServiceKey()
		protected = append(protected, about(api.ProblemProtected, k, s.Instances-s.Healthy,
			fmt.Sprintf("protection is active, so clients also get unhealthy instances; %d of %d are healthy", s.Healthy, s.Instances),
			"repair the instances; "+command("explain", k)+" shows the causes"))
	}
	protected = shorten(protected, page.Total, "protected services", "`rollcall service list --state protected` shows them")
	page = r.registry.Services(registry.ServiceQuery{State: api.ServiceUnhealthy, Sort: api.SortUnhealthy, Visible: visible, Size: 2 * maxNamed})
	for _, s := range page.Rows {
		k := s.ServiceName.ServiceKey()
		if slices.ContainsFunc(protected, func(p api.Problem) bool {
			return naming.ServiceKey{Namespace: p.Namespace, Group: p.Group, Name: p.Service} == k
		}) {
			page.Total--
			continue
		}
		unhealthy = append(unhealthy, about(api.ProblemUnhealthy, k, s.Instances-s.Healthy,
			fmt.Sprintf("%d of %d instances are unhealthy", s.Instances-s.Healthy, s.Instances), command("explain", k)+" shows the causes"))
	}
	return append(protected, shorten(unhealthy, page.Total, "services with unhealthy instances", "`rollcall service list --state unhealthy` shows them")...)
}

// checkProblems sums up the troubles of all nodes by service.
func checkProblems(troubles []checks.Trouble, visible func(naming.ServiceKey) bool) (out []api.Problem) {
	for _, kind := range []struct {
		code                api.ProblemCode
		state, text, remedy string
	}{
		{api.ProblemCheckMisconfigured, api.CheckMisconfigured, "cannot be checked with these settings", "correct the check"},
		{api.ProblemCheckUnreachable, api.CheckUnreachable, "never reached by a probe, and listed as registered", "let the nodes reach them, or turn the check off"},
		{api.ProblemCheckDisputed, api.CheckDisputed, "reached by some nodes only, and listed as healthy", "check the network between nodes and instances"},
	} {
		counts := make(map[naming.ServiceKey]int)
		for _, t := range troubles {
			if t.State == kind.state && (visible == nil || visible(t.Service)) {
				counts[t.Service] += t.Instances
			}
		}
		var problems []api.Problem
		for _, k := range slices.SortedFunc(maps.Keys(counts), naming.ServiceKey.Compare)[:min(len(counts), maxNamed)] {
			problems = append(problems, about(kind.code, k, counts[k], instancesText(counts[k])+" "+kind.text, kind.remedy+"; "+command("checks", k)+" shows the results"))
		}
		out = append(out, shorten(problems, len(counts), "services with checks that are "+kind.state, "`rollcall checks` shows them")...)
	}
	return out
}

func instancesText(n int) string {
	if n == 1 {
		return "1 instance"
	}
	return fmt.Sprintf("%d instances", n)
}

// drainProblems reads the services that have overrides. The oldest drain is first.
func (r *Reporter) drainProblems(visible func(naming.ServiceKey) bool, now time.Time) (out []api.Problem) {
	for q, more := (registry.ServiceQuery{State: api.ServiceOverridden, Visible: visible, Size: api.MaxPageSize}), true; more; {
		page := r.registry.Services(q)
		for _, row := range page.Rows {
			if row.Disabled > 0 {
				s, _ := r.registry.Service(row.ServiceName.ServiceKey())
				out = append(out, oldDrains(&s, now)...)
			}
		}
		q.After, more = page.Next, page.Next != registry.Position{}
	}
	slices.SortStableFunc(out, func(a, b api.Problem) int { return a.Since.Compare(b.Since) })
	return shorten(out, len(out), "services with old drains", "`rollcall service list --state overridden` shows them")
}

// oldDrains returns one problem if registered instances of a service have been drained for long, without an end time.
func oldDrains(s *naming.Service, now time.Time) []api.Problem {
	var oldest *naming.Drained
	var address string
	count := 0
	for _, i := range s.Instances {
		d := s.Overrides[i.Key()].Drain()
		if d == nil || !d.Until.IsZero() || now.Sub(d.Since) < oldDrain {
			continue
		}
		if count++; oldest == nil || d.Since.Before(oldest.Since) {
			oldest, address = d, selection.Address{IP: i.IP, Port: i.Port}.String()
		}
	}
	if oldest == nil {
		return nil
	}
	p := about(api.ProblemOldDrain, s.Key, count,
		fmt.Sprintf("%s drained for over an hour, %s since %s by %s", instancesText(count), address, oldest.Since.UTC().Format(time.RFC3339), cmp.Or(oldest.By, "an operator")),
		"stop the instance, or run "+command("instance undrain", s.Key, quote(address)))
	p.Since = oldest.Since
	return []api.Problem{p}
}

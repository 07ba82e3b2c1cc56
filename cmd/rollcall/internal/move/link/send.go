package link

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
)

const (
	// maxSending is the number of reports that are under way at a side.
	maxSending = 8
	// namedBytes is the space in a report for conditions with their details. Further ones are only counted.
	namedBytes = copies.MaxReport * 2 / 3
)

// reportsTo reports whether a side is a Rollcall cluster that the link writes to.
func (l *link) reportsTo(side Side) bool { return side == Here || !l.cfg.OneWay && !l.rules.nacos }

// startSenders starts a sender for each side that gets reports. They work only when the supervisor
// calls wake, so that a link whose supervisor hangs is silent.
func (l *link) startSenders(ctx context.Context) (wake func()) {
	wakeChs := [2]chan struct{}{make(chan struct{}, 1), make(chan struct{}, 1)}
	for _, side := range sides() {
		if l.reportsTo(side) {
			l.wg.Go(func() { l.sendReports(ctx, side, wakeChs[side]) })
		}
	}
	return func() {
		for _, ch := range wakeChs {
			select {
			case ch <- struct{}{}:
			default:
			}
		}
	}
}

// sendReports reports to a side every five intervals, and when the number of conditions changes.
func (l *link) sendReports(ctx context.Context, to Side, wakeCh <-chan struct{}) {
	var sentAt time.Time
	var sent int
	for {
		select {
		case <-wakeCh:
		case <-ctx.Done():
			return
		}
		list := slices.DeleteFunc(problemapi.Conditions(l.cfg.Problems.List()), func(c problemapi.Condition) bool {
			brief := failing(c) && time.Since(c.Since) < l.repairInterval()/2 // such as the restart of a node
			return brief || !strings.HasPrefix(string(c.Code), "link-")
		})
		if len(list) != sent || time.Since(sentAt) >= 5*l.cfg.Interval {
			sentAt, sent = time.Now(), len(list)
			l.sendRound(ctx, to, list)
		}
	}
}

// sendRound sends the report of each namespace. The node notices a report that does not arrive.
func (l *link) sendRound(ctx context.Context, to Side, list []problemapi.Condition) {
	name := l.cfg.Sides[to].subject()
	var calls errgroup.Group
	calls.SetLimit(maxSending)
	for _, n := range l.allNamespaces() {
		calls.Go(func() error {
			r := copies.Report{Namespace: n.id, Conditions: fit(list, n.id)}
			if err := l.readers[to].hooks.Call(ctx, copies.ReportAbility, copies.ReportRequest, r, nil); denied(err) {
				return fmt.Errorf("the problems of the namespace %s are not reported: %w", n.id, &sideError{to, err})
			}
			return nil
		})
	}
	problem.LinkReportRefused.Set(l.cfg.Problems.Reporter(Lines(l.cfg.say)), problem.Named(name), calls.Wait())
}

// fit returns the conditions for the report of a namespace, warnings first. It counts those that do not fit.
func fit(list []problemapi.Condition, namespace string) []problemapi.Condition {
	var named, counted []problemapi.Condition
	size := 0
	for _, severity := range []api.Severity{api.SeverityWarning, api.SeverityNotice} {
		for _, c := range list {
			in := c.Subject.Key.Namespace
			ofOtherNamespace := in != "" && in != namespace
			if c.Severity != severity || ofOtherNamespace {
				continue
			}
			encoded, _ := json.Marshal(c) // it has only texts, numbers and a recent time
			size += len(encoded) + len(",")
			if size <= namedBytes {
				named = append(named, c)
				continue
			}
			c.Subject = problem.Subject{Key: naming.ServiceKey{Namespace: in}, Config: c.Subject.Config}
			c.Params, c.Count, c.More = nil, 0, max(c.More, 1)
			same := func(o problemapi.Condition) bool { return o.Kind == c.Kind && o.Subject == c.Subject }
			if n := slices.IndexFunc(counted, same); n >= 0 {
				counted[n].More += c.More
			} else {
				counted = append(counted, c)
			}
		}
	}
	return append(named, counted...)
}

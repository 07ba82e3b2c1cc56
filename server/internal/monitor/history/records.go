package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

const (
	// collection has the stored outages. They are not records of their service, which would keep it listed.
	collection = "outages"
	// syncInterval is the longest time from the first caller of an outage to its record.
	syncInterval = 10 * time.Second
)

// ErrNoOutage is the error of [Tracker.DismissOutage] for a service that has none.
var ErrNoOutage = errors.New("the service has no outage")

// downtime says that a service has had instances, and has none in traffic. It is the value of a record.
type downtime struct {
	Service   naming.ServiceKey `json:"service"`
	Since     time.Time         `json:"since"`
	Removal   string            `json:"removal,omitempty"` // the cause of the removal of the last instance
	Dismissed bool              `json:"dismissed,omitempty"`
}

type record struct {
	downtime
	version uint64
}

func keyOf(k naming.ServiceKey) consistency.RecordKey {
	return consistency.RecordKey{Collection: collection, Name: fmt.Sprintf("%q/%q/%q", k.Namespace, k.Group, k.Name)}
}

// recordsLocked returns the stored outages, which must not be modified. It ignores a value that it cannot read.
func (t *Tracker) recordsLocked() map[naming.ServiceKey]record {
	if t.records == nil {
		t.records = make(map[naming.ServiceKey]record)
		for _, r := range t.router.Records(naming.ServiceKey{}, collection) {
			var d downtime
			if err := json.Unmarshal(r.Value, &d); err == nil {
				t.records[d.Service] = record{d, r.Version}
			}
		}
	}
	return t.records
}

func (t *Tracker) storedOutages() map[naming.ServiceKey]record {
	t.lockCurrent()
	defer t.mu.Unlock()
	return t.recordsLocked()
}

// Stored returns the services with a stored outage that is not dismissed. It asks no other node, so one may have just ended.
func (t *Tracker) Stored() map[naming.ServiceKey]bool {
	services := make(map[naming.ServiceKey]bool)
	for k, r := range t.storedOutages() {
		if !r.Dismissed {
			services[k] = true
		}
	}
	return services
}

// store records the outages that have callers at this node, and adds the cause of a later removal to a record.
// It also runs at the shutdown, so it has a deadline of its own; the next round writes the rest.
func (t *Tracker) store() error {
	ctx, cancel := context.WithTimeout(context.Background(), interval)
	defer cancel()
	current, records := t.downtimes(false)
	for k, d := range current {
		r := records[k]
		if d == r.downtime {
			continue
		}
		if err := t.router.Direct().Set(ctx, keyOf(k), &r.version,
			d); err != nil && !errors.Is(err, consistency.ErrConflict) {
			return err
		}
	}
	return nil
}

// sweep deletes a record if no node reports its outage, or if all nodes have reported no callers for the retention.
// It asks the nodes when a service is back in traffic, and otherwise once in reconnectTime.
func (t *Tracker) sweep(ctx context.Context) error {
	records, now := t.storedOutages(), time.Now()
	due := len(records) > 0 && now.Sub(t.swept) >= reconnectTime
	for k := range records {
		s, _ := t.router.Service(k)
		due = due || len(inTraffic(&s)) > 0
	}
	if !due {
		return nil
	}
	answers, missing := t.askOutages.AskAll(ctx, fanout.Timeout, outageQuestion{})
	callers := make(map[naming.ServiceKey]int)
	for _, r := range flatten(answers) {
		callers[r.Downtime.Service] += len(r.Callers)
	}
	before := t.uncalled
	t.swept, t.uncalled = now, make(map[naming.ServiceKey]time.Time)
	var ended []record
	for k, r := range records {
		n, reported := callers[k]
		since, uncalled := before[k]
		if !uncalled {
			since = now
		}
		uncalled = n == 0 && len(missing) == 0
		if uncalled {
			t.uncalled[k] = since
		}
		s, _ := t.router.Service(k)
		recovered := !reported && len(inTraffic(&s)) > 0
		retired := uncalled && now.Sub(since) >= retention
		if recovered || retired {
			ended = append(ended, r)
		}
	}
	return t.remove(ctx, ended)
}

// remove deletes records unless they were written since they were read.
func (t *Tracker) remove(ctx context.Context, records []record) error {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	for _, r := range records {
		err := t.router.Direct().Update(ctx, consistency.Update{
			RecordKey: keyOf(r.Service), Delete: true, IfVersion: &r.version,
		})
		if err != nil && !errors.Is(err, consistency.ErrConflict) {
			return err
		}
	}
	return nil
}

// Dismiss makes all nodes forget the departures of a service, and reports whether one had an incident with it.
// A node that does not answer keeps reporting its own.
func (t *Tracker) Dismiss(ctx context.Context, k naming.ServiceKey) bool {
	answers, _ := t.askDismiss.AskAll(ctx, fanout.Timeout, k)
	return slices.ContainsFunc(answers, func(a fanout.Answer[bool]) bool { return a.Value })
}

// DismissOutage hides the present outage of a service at all nodes. A later one is reported again. It needs a quorum.
func (t *Tracker) DismissOutage(ctx context.Context, k naming.ServiceKey) error {
	return t.router.Decide(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		return t.dismissOutage(ctx, tx, k)
	})
}

func (t *Tracker) dismissOutage(ctx context.Context, tx *consistency.Tx, k naming.ServiceKey) error {
	answers, _ := t.askOutages.AskAll(ctx, fanout.Timeout, outageQuestion{All: true})
	reports := slices.DeleteFunc(flatten(answers), func(r Report) bool { return r.Downtime.Service != k })
	if len(reports) == 0 {
		return ErrNoOutage
	}
	l := slices.MinFunc(reports, Report.compare).Downtime
	l.Dismissed = true
	value, err := json.Marshal(l)
	if err != nil {
		return fmt.Errorf("encode outage: %w", err)
	}
	return tx.Update(ctx, consistency.Update{RecordKey: keyOf(k), Value: value, Note: new(DismissalNote(k))})
}

// ActionDismissed is the action of a [DismissalNote].
const ActionDismissed = "outage dismissed"

// DismissalNote returns the entry of the audit for the dismissal of a service's problems.
func DismissalNote(k naming.ServiceKey) consistency.Note {
	return consistency.Note{Key: consistency.RecordKey{Collection: consistency.CollectionSettings, Service: k}, Action: ActionDismissed}
}

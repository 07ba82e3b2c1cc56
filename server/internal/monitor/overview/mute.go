package overview

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// collectionMutes has at most one record for each code, so an expired one needs no removal.
const collectionMutes = api.AuditMute

// Errors of [Reporter.Mute].
var (
	ErrNoWarning = errors.New("there is no such warning")
	ErrNotMuted  = errors.New("the code is not muted")
)

// mute lists the subjects whose warnings a user has accepted.
type mute struct {
	Until    time.Time `json:"until"`            // the latest expiry
	Subjects []string  `json:"subjects"`         // sorted; see finding.subjects
	Unnamed  int       `json:"unnamed,omitzero"` // further ones
	// Ends has the expiry for each subject. Release 0.5.0 neither writes nor reads it.
	Ends map[string]time.Time `json:"ends,omitempty"`
}

// subjects returns digests of what a finding is about. A fault of a node has one for each node that reports it. A fault
// of a peer or a client has one without the reporting node, because that can change.
func (f finding) subjects() (out []string) {
	nodes := f.nodes
	if len(nodes) == 0 || f.about.Node != "" || f.about.Key.Namespace != "" {
		nodes = []string{f.about.Node}
	}
	for _, node := range nodes {
		k := f.about.Key
		sum := sha256.Sum256(fmt.Appendf(nil, "%q", []string{f.kind, node, f.about.Name, k.Namespace, k.Group, k.Name}))
		out = append(out, fmt.Sprintf("%.8x", sum))
	}
	return out
}

// isAbout reports whether a finding concerns a service, or a node or another subject with the name of that service.
func (f finding) isAbout(k naming.ServiceKey) bool {
	return f.about.Key == k || f.about.Name == k.Name || f.about.Node == k.Name || slices.Equal(f.nodes, []string{k.Name})
}

// accept mutes some findings. A zero time ends their mute.
func (m *mute) accept(all []finding, until time.Time) {
	unnamed := 0
	for _, f := range all {
		for _, subject := range f.subjects() {
			m.Ends[subject] = until
		}
		unnamed += f.unnamed
	}
	maps.DeleteFunc(m.Ends, func(_ string, end time.Time) bool { return !time.Now().Before(end) })
	m.Subjects, m.Unnamed = slices.Sorted(maps.Keys(m.Ends)), max(m.Unnamed, unnamed)
	m.Until = slices.MaxFunc(slices.AppendSeq([]time.Time{{}}, maps.Values(m.Ends)), time.Time.Compare)
}

// expiryOf returns when the mute of a finding ends, which may be in the past.
func (m *mute) expiryOf(f finding) time.Time {
	var expiries []time.Time
	for _, subject := range f.subjects() {
		expiries = append(expiries, m.Ends[subject])
	}
	end := slices.MinFunc(expiries, time.Time.Compare)
	if f.kind != "" && f.about.Key.Name != "" && !time.Now().Before(end) { // the mute of a service covers all kinds
		return m.expiryOf(ofService(f.code, f.about.Key, nil))
	}
	return end
}

// apply turns the accepted warnings of a code into notices.
func (m *mute) apply(all []finding, code api.ProblemCode) {
	unnamed := m.Unnamed
	for n, f := range all {
		if f.group != (group{code, api.SeverityWarning}) || f.unnamed > unnamed {
			continue
		}
		if end := m.expiryOf(f); time.Now().Before(end) {
			unnamed -= f.unnamed
			all[n].severity, all[n].mutedUntil = api.SeverityNotice, end
		}
	}
}

// readMute returns an empty mute for a value that is unreadable or has expired.
func readMute(value []byte) *mute {
	m := new(mute)
	if json.Unmarshal(value, m) != nil || !time.Now().Before(m.Until) {
		m = new(mute)
	}
	if m.Ends == nil {
		m.Ends = make(map[string]time.Time)
		for _, subject := range m.Subjects {
			m.Ends[subject] = m.Until
		}
	}
	return m
}

func (r *Reporter) mutes() map[api.ProblemCode]*mute {
	out := make(map[api.ProblemCode]*mute)
	for _, record := range r.from.Records.Records(naming.ServiceKey{}, collectionMutes) {
		out[api.ProblemCode(record.Name)] = readMute(record.Value)
	}
	return out
}

// Mute turns warnings with a code into notices, in addition to those that are muted already. It takes the present ones
// that the reader sees, or with a subject those about it. A service need not have the warning now. A duration of 0
// ends the mute of the subject, or all of the code.
//
// Unless scope is nil, it changes only the mutes of the subjects that this filter accepts.
func (r *Reporter) Mute(
	ctx context.Context, reader Reader, scope func(problem.Subject) bool,
	code api.ProblemCode, subject naming.ServiceKey, lasts time.Duration,
) (result api.Mute, err error) {
	err = r.from.Records.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) (err error) {
		result, err = r.mute(ctx, tx, reader, scope, code, subject, lasts)
		return err
	})
	return result, err
}

func (r *Reporter) mute(
	ctx context.Context, tx *consistency.Tx, reader Reader, scope func(problem.Subject) bool,
	code api.ProblemCode, subject naming.ServiceKey, lasts time.Duration,
) (api.Mute, error) {
	result := api.Mute{Code: code, Subject: subject.Name}
	named := subject.Name != ""
	chosen := slices.DeleteFunc(slices.Clone(r.gather(ctx, reader, gatherInterval).findings), func(f finding) bool {
		isWarning := f.severity == api.SeverityWarning || !f.mutedUntil.IsZero()
		if f.code != code || !isWarning || scope != nil && !scope(f.about) {
			return true
		}
		return named && !f.isAbout(subject)
	})
	if lasts > 0 {
		result.Until = time.Now().Add(lasts).UTC().Round(time.Second)
		// A mute for new warnings leaves the others as they are.
		isMuted := func(f finding) bool { return !f.mutedUntil.IsZero() }
		if unmuted := slices.DeleteFunc(slices.Clone(chosen), isMuted); len(unmuted) > 0 {
			chosen = unmuted
		}
		for _, f := range chosen {
			result.Count += max(f.unnamed, 1)
		}
	}
	// A placeholder finding stands for the whole service, so that the mute also covers its future warnings.
	// Unmuting must work for a service that is no longer known.
	namesVisibleService := named && reader.sees(problem.Service(subject)) && (scope == nil || scope(problem.Service(subject)))
	if namesVisibleService && (lasts == 0 || r.from.History.Knows(subject)) {
		chosen = append(chosen, ofService(code, subject, nil))
	}
	if lasts > 0 && len(chosen) == 0 {
		return result, ErrNoWarning
	}
	if scope != nil && len(chosen) == 0 {
		return result, ErrNotMuted
	}
	wholeCode := !named && scope == nil
	return result, r.storeMute(ctx, tx, result, chosen, wholeCode)
}

// storeMute applies a change to the chosen findings. With wholeCode, the end of a mute applies to all subjects.
func (r *Reporter) storeMute(
	ctx context.Context, tx *consistency.Tx, change api.Mute, chosen []finding, wholeCode bool,
) error {
	key := consistency.RecordKey{Collection: collectionMutes, Name: string(change.Code)}
	record := r.from.Records.Record(key)
	m := readMute(record.Value)
	u := consistency.Update{RecordKey: key, IfVersion: &record.Version, Note: &consistency.Note{Key: key}}
	before := m.Until
	if !wholeCode && len(chosen) > 0 {
		before = time.Time{}
		for _, f := range chosen {
			if end := m.expiryOf(f); end.After(before) {
				before = end
			}
		}
	}
	if time.Now().Before(before) {
		u.Note.Before = api.Mute{Code: change.Code, Subject: change.Subject, Until: before}
	} else if change.Until.IsZero() {
		return ErrNotMuted
	}
	if !change.Until.IsZero() {
		u.Note.After = change
	} else if wholeCode {
		clear(m.Ends)
	}
	m.accept(chosen, change.Until)
	u.Delete = len(m.Ends) == 0
	if !u.Delete {
		u.Value, _ = json.Marshal(m) // plain values have no error
	}
	return tx.Update(ctx, u)
}

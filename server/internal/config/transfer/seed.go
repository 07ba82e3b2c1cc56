package transfer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/bundle"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// Source is a folder, a zip or a MySQL dump. Namespace is empty if the setting names none. It is the target
// of a folder or a zip, and selects from a dump.
type Source struct{ Namespace, Path string }

// ParseSources reads the setting appconfig-seed: PATH or NAMESPACE=PATH, separated by commas.
func ParseSources(setting string) ([]Source, error) {
	var out []Source
	for text := range strings.FieldsFuncSeq(setting, func(r rune) bool { return r == ',' }) {
		source := Source{Path: text}
		if namespace, path, ok := strings.Cut(text, "="); ok && !strings.ContainsAny(namespace, `/\`) {
			if namespace == "" || path == "" {
				return nil, fmt.Errorf("appconfig-seed has %q: write PATH or NAMESPACE=PATH", text)
			}
			if err := naming.CheckNamespace(namespace); err != nil {
				return nil, fmt.Errorf("appconfig-seed has %q: %w", text, err)
			}
			source = Source{namespace, path}
		}
		out = append(out, source)
	}
	return out, nil
}

// The states of the marker. Without a marker, no node with a seed has run yet.
const (
	loading = "loading" // written before the first configuration
	loaded  = "loaded"
	skipped = "skipped" // the cluster had configurations before
)

type marker struct {
	State string `json:"state"`
}

func markerKey() consistency.RecordKey { return consistency.RecordKey{Collection: "appconfig-seed"} }

const (
	retryPause = 100 * time.Millisecond
	// leaderWait ends the wait for a leader, so that the node looks at its own data again.
	leaderWait = time.Second
)

// Seed loads configurations into a cluster that has never had any. Several nodes may do so at the same
// time, and any of them completes what another one has begun. Use [NewSeed].
type Seed struct {
	sources  []Source
	log      *slog.Logger
	waiting  atomic.Pointer[error] // nil: clients can be served
	failedCh chan error
}

// NewSeed returns a seed that is not started. Without sources it is ready at once.
func NewSeed(sources []Source, log *slog.Logger) *Seed {
	s := &Seed{sources: sources, log: log.With("component", "appconfig"), failedCh: make(chan error, 1)}
	if len(sources) > 0 {
		s.waiting.Store(new(fmt.Errorf("%w: the configurations of appconfig-seed are not loaded yet", consistency.ErrNotReady)))
	}
	return s
}

// Ready returns an error until the seed is loaded, or known to be unnecessary. A new cluster needs a leader
// for that.
func (s *Seed) Ready() error {
	if err := s.waiting.Load(); err != nil {
		return *err
	}
	return nil
}

// Failed returns a channel that receives the fault of a source.
func (s *Seed) Failed() <-chan error { return s.failedCh }

// Run tries to load the seed until that succeeds, a source has a fault, or ctx ends. The next start completes it.
func (s *Seed) Run(ctx context.Context, store *appconfig.Store, records appconfig.Records) {
	if len(s.sources) == 0 {
		return
	}
	notices := rate.Sometimes{Interval: time.Minute}
	for {
		err := s.attempt(ctx, store, records)
		if err == nil {
			s.waiting.Store(nil)
			return
		}
		if _, faulty := errors.AsType[sourceError](err); faulty {
			s.failedCh <- fmt.Errorf("appconfig-seed cannot be loaded; correct it, and start the node again:\n%w", err)
			return
		}
		if s.Ready() != nil && ctx.Err() == nil {
			notices.Do(func() { s.log.Info("appconfig-seed is not loaded yet, so the node is not ready", "err", err) })
			s.waiting.Store(new(fmt.Errorf("%w: the configurations of appconfig-seed are not loaded yet: %w", consistency.ErrNotReady, err)))
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(retryPause):
		}
	}
}

// sourceError is a fault that no repetition corrects.
type sourceError struct{ error }

// stateOf returns the state that this node's records show, and the version of the marker.
func stateOf(records appconfig.Records) (state string, version uint64) {
	r := records.Record(markerKey())
	if r.Version == 0 && len(records.Records(naming.ServiceKey{}, appconfig.Collection)) > 0 {
		if r = records.Record(markerKey()); r.Version == 0 { // again: they may be those of another node's seed
			return skipped, 0
		}
	}
	var m marker
	_ = json.Unmarshal(r.Value, &m) // there may be none
	return m.State, r.Version
}

func (s *Seed) attempt(ctx context.Context, store *appconfig.Store, records appconfig.Records) error {
	if state, version := stateOf(records); state == loaded || state == skipped {
		s.waiting.Store(nil) // a later start needs no leader
		if version != 0 {
			s.log.Info("appconfig-seed is not read: it applies only to the first start of a cluster")
			return nil
		}
	}
	wait, cancel := context.WithTimeout(ctx, leaderWait)
	defer cancel()
	tx, err := records.Current(wait)
	if err != nil {
		return err
	}
	state, version := stateOf(records)
	mark := func(state string, ifVersion *uint64) error {
		value, _ := json.Marshal(marker{state}) // a string has no error
		u := consistency.Update{RecordKey: markerKey(), Value: value, IfVersion: ifVersion}
		return tx.Update(consistency.WithActor(ctx, ""), u)
	}
	switch {
	case state == skipped && version == 0:
		problem.Passing(s.log,
			"appconfig-seed is not read: the cluster has had configurations before; use rollcall appconfig apply")
		return mark(skipped, &version)
	case state == skipped, state == loaded:
		return nil
	}
	items, closeAll, err := s.read(store)
	defer closeAll()
	if err != nil {
		return sourceError{err}
	}
	if state != loading { // a faulty seed leaves no trace
		if _, err := s.write(ctx, store, items, true); err != nil {
			return err
		}
		if err := mark(loading, &version); err != nil {
			return err
		}
	}
	created, err := s.write(ctx, store, items, false)
	if err != nil {
		return err
	}
	s.log.Info("appconfig-seed is loaded", "configurations", len(items), "written", created)
	return mark(loaded, nil)
}

// read returns the items of all sources. They create only configurations that have never existed.
func (s *Seed) read(store *appconfig.Store) (items []appconfig.Item, closeAll func(), err error) {
	var open []*bundle.Bundle
	closeAll = func() {
		for _, b := range open {
			_ = b.Close() // it was only read
		}
	}
	var faults []error
	for _, source := range s.sources {
		b, err := bundle.Open(source.Path, bundle.Options{DefaultGroup: naming.DefaultGroup})
		if err != nil {
			return nil, closeAll, fmt.Errorf("%s: %w", source.Path, err)
		}
		open = append(open, b)
		for _, u := range b.Unrecognized {
			if u.Missing {
				b.Warnings = append(b.Warnings, u.Path+" is left out: "+u.Reason)
				continue
			}
			faults = append(faults, fmt.Errorf("%s: %s is no configuration: %s", source.Path, u.Path, u.Reason))
		}
		for _, f := range b.Secrets {
			b.Warnings = append(b.Warnings, f.Group+"/"+f.DataID+" is left out: it is secret, and so has no file")
		}
		if b.LoneFolder != "" {
			b.Warnings = append(b.Warnings, b.Doubt()+". In that case, name the unpacked directory")
		}
		for _, text := range slices.Concat(b.Warnings, b.Guesses) {
			problem.Passing(s.log, "doubtful appconfig-seed", "path", source.Path, "advice", text)
		}
		selected := source.items(b)
		if len(selected) == 0 {
			faults = append(faults, fmt.Errorf("%s has no configuration in the namespace %s: name one that it has, such as %s, or none",
				source.Path, source.Namespace, naming.Clip(b.Files[0].Namespace)))
		}
		for _, item := range selected {
			items = append(items, appconfig.Item{Key: item.Key, Edit: func(c *appconfig.Config) error {
				if history, err := store.History(item.Key); err != nil || len(history) > 0 {
					return cmp.Or(err, appconfig.ErrChanged)
				}
				return item.Edit(c)
			}})
		}
	}
	return items, closeAll, errors.Join(faults...)
}

// items returns the items of the files that the source selects.
func (s Source) items(b *bundle.Bundle) (items []appconfig.Item) {
	for n, f := range b.Files {
		if !b.Dump || s.Namespace == "" || s.Namespace == f.Namespace {
			items = append(items, StrictItems(cmp.Or(f.Namespace, s.Namespace, naming.DefaultNamespace), b.Files[n:n+1])...)
		}
	}
	return items
}

// storeAudit is the [consistency.Auditor] of work that only writes records, whose lines the store makes.
type storeAudit struct{}

func (storeAudit) Note(consistency.Author, consistency.Note) {}
func (storeAudit) Wrote()                                    {}

// write imports the items. Its errors go to the log, so they leave out the parser's message, which may quote
// a content.
func (s *Seed) write(ctx context.Context, store *appconfig.Store, items []appconfig.Item, dryRun bool) (created int, err error) {
	const author = "appconfig-seed"
	w := appconfig.Write{User: author, Note: "first start", Syntax: appconfig.SyntaxRefuse, DryRun: dryRun}
	w.Batch = NewBatch(api.BatchImport, "") // an apply, so that the next one keeps the changes in between
	ctx = consistency.WithAuthor(ctx, consistency.Author{Actor: author, User: author, Auditor: storeAudit{}})
	outcomes, err := store.Import(ctx, items, appconfig.Skip, w)
	var faults []error
	for n, o := range outcomes {
		k := items[n].Key
		where := fmt.Sprintf("%s/%s of namespace %s", k.Group, k.Name, k.Namespace)
		broken, isSyntax := errors.AsType[*appconfig.SyntaxError](o.Err)
		_, isInvalid := errors.AsType[*naming.InvalidError](o.Err)
		switch {
		case isSyntax:
			faults = append(faults, fmt.Errorf("%s: line %d, column %d is not valid %s; rollcall appconfig check explains it", where, broken.Fault.Line, broken.Fault.Column, broken.Fault.Format))
		case isInvalid:
			faults = append(faults, fmt.Errorf("%s: %w", where, o.Err))
		case o.Effect == appconfig.EffectCreated:
			created++
		}
	}
	if _, overLimit := errors.AsType[*naming.InvalidError](err); overLimit || len(faults) > 0 {
		return created, sourceError{cmp.Or(errors.Join(faults...), err)}
	}
	return created, err
}

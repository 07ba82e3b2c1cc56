package migrate

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/consistency"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/protocol/nacos"
	"rollcall/internal/system/pause"
)

const (
	workers = 4
	// nacosDelay is the time in which Nacos shows a write of a service.
	nacosDelay = 1500 * time.Millisecond
	// progressInterval is the least time between two lines about the same list.
	progressInterval = 5 * time.Second

	asAdministrator = "run the command as an administrator of Rollcall: see rollcall whoami, and unset ROLLCALL_TOKEN " +
		"if it has the token of a link"
)

// Migration copies the stored data between a Nacos server and Rollcall.
type Migration struct {
	Nacos, Rollcall               *admin.Client
	NacosAddress, RollcallAddress string
	Back                          bool     // from Rollcall to Nacos
	Namespace                     string   // empty: all, and the users
	MetadataKeys                  []string // that count as overrides at Nacos
	ReplaceUsers                  []string // that get the password of the source, or are created again
	ReplaceServices               []string // patterns; changes of these services at Rollcall are undone
	ReplaceConfigs                []string // patterns of GROUP/DATAID; these lose their changes at Nacos
	Command                       string   // the command line with the flags that select both servers, for fixes
	ServerFlags                   string   // those of them that select Rollcall, for the end of other commands
	DryRun                        bool
	Progress                      func(format string, args ...any) // prints a line; several goroutines call it
}

// run is the state of one [Migration.Run].
type run struct {
	*Migration
	nacos, here    *registry
	source, target *registry
	abort          context.CancelCauseFunc
	metadataNotice sync.Once
	limits         api.Limits // of Rollcall

	// Only the goroutine of Run changes these, between passes.
	writing   bool
	repeating bool                 // the pass follows one that has written the same subjects
	baselines map[string]*baseline // by namespace
	configs   *published.Reader    // of Nacos, in the present namespace

	// catalogs has the MCP servers and agents of Nacos 3.3 by namespace, in the pass that compares.
	catalogs map[string][]published.Entry

	mu      sync.Mutex
	report  *Report           // of the current pass
	written map[Subject]error // the result of the last write
	copied  map[string]int    // by kind: what the importers have written
	writes  int
	growth  map[string]consistency.Usage // by namespace: what the source would add to Rollcall
}

// Run copies and compares. It fails only if a server cannot be used at all; see [Report.Obstacles] for the rest.
func (m *Migration) Run(ctx context.Context) (*Report, error) {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	r := &run{Migration: m, abort: abort, report: newReport(), written: make(map[Subject]error), copied: make(map[string]int)}
	r.baselines, r.growth = make(map[string]*baseline), make(map[string]consistency.Usage)
	r.catalogs = make(map[string][]published.Entry)
	if err := r.connect(ctx); err != nil {
		return nil, err
	}
	if !m.DryRun {
		r.writing = true
		r.pass(ctx, "copying")
		r.writing, r.report = false, newReport()
	}
	r.pass(ctx, "comparing")
	r.checkQuotas(ctx)
	if !m.DryRun {
		r.saveBaselines(ctx)
	}
	r.checkClients(ctx)
	if err := context.Cause(ctx); err != nil {
		return nil, fmt.Errorf("the migration is incomplete, and safe to repeat: %w", err)
	}
	for s, err := range r.written {
		if err == nil {
			r.copied[s.Kind]++
		}
	}
	for kind, n := range r.copied {
		r.report.count(kind).Copied += n
	}
	r.report.From, r.report.To, r.report.DryRun = r.source.address, r.target.address, m.DryRun
	r.report.finish()
	return r.report, nil
}

func (r *run) connect(ctx context.Context) (err error) {
	// The later reads decide writes and the exit code, so the node must first have every acknowledged write.
	if _, err := r.Rollcall.Consistent().All(ctx, endpoint.ListNamespaces, api.Page{}); err != nil {
		return err
	}
	r.limits, err = r.Rollcall.Call(ctx, endpoint.GetLimits, nil, nil)
	if err != nil {
		return err
	}
	r.here = &registry{Client: r.Rollcall, api: nacos.New(r.Rollcall.CallNacos), address: r.RollcallAddress, rollcall: true}
	r.nacos, err = openNacos(ctx, r.Nacos, r.NacosAddress)
	r.source, r.target = r.nacos, r.here
	if r.Back {
		r.source, r.target = r.here, r.nacos
	}
	return err
}

// denied reports whether a server has refused a call for its credentials.
func denied(err error) bool {
	return errors.Is(err, admin.ErrNotAllowed) || cli.HasCode(err, api.CodeForbidden, api.CodeUnauthenticated)
}

// pass walks all data. The users are last, because the first one ends the access of callers without credentials.
func (r *run) pass(ctx context.Context, verb string) {
	r.report.Namespaces = r.syncNamespaces(ctx)
	for n, namespace := range r.report.Namespaces {
		if ctx.Err() != nil {
			return
		}
		r.Progress("%s namespace %s (%d of %d)", verb, namespace, n+1, len(r.report.Namespaces))
		if r.Back {
			r.returnConfigs(ctx, namespace)
		} else {
			r.importConfigs(ctx, namespace)
		}
		r.loadBaseline(ctx, namespace)
		before := r.writes
		r.syncServices(ctx, namespace, nil)
		r.repeatWrites(ctx, namespace, before)
	}
	if r.Namespace == "" && ctx.Err() == nil {
		r.Progress("%s users and roles", verb)
		if err := r.syncUsers(ctx); err != nil {
			r.unreadable(Subject{Kind: kindUsers}, err)
		}
	} else if err := r.checkCopiedRoles(ctx); err != nil {
		r.unreadable(Subject{Kind: kindUsers}, err)
	}
}

// awaitTarget waits until the target shows the writes since a count, and reports whether there were any.
func (r *run) awaitTarget(ctx context.Context, before int) bool {
	if r.writes > before && !r.target.rollcall {
		pause.For(ctx, nacosDelay)
	}
	return r.writes > before
}

// reconcile writes a subject that differs, or reports it in a pass that does not write. An empty difference means equal.
func (r *run) reconcile(s Subject, difference string, write func() error) {
	switch err := r.refusal(s); {
	case difference == "":
		r.count(s.Kind, func(c *Count) { c.Equal++ })
	case r.writing:
		err := write()
		r.abortIfUnanswered(err)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.written[s] = err
		r.writes++
	case r.DryRun:
		r.find(s, ResultToCopy, difference, "")
	case denied(err) && !r.Back:
		r.find(s, ResultDifferent, err.Error(), asAdministrator)
	case denied(err):
		r.find(s, ResultDifferent, err.Error(), "run the command as an administrator of "+r.target.address)
	case err != nil:
		r.find(s, ResultDifferent, err.Error(), "correct it at "+r.source.address+", and run the command again")
	default:
		r.find(s, ResultDifferent, difference, "run the command again, while nobody changes it")
	}
}

// refusal returns the error of the last write of a subject.
func (r *run) refusal(s Subject) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.written[s]
}

// accepted reports whether the target has accepted a write of a subject in this run.
func (r *run) accepted(s Subject) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	err, tried := r.written[s]
	return tried && err == nil
}

func (r *run) count(kind string, change func(*Count)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(r.report.count(kind))
}

func (r *run) find(s Subject, result, text, fix string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.add(Finding{Subject: s, Result: result, Text: text, Fix: fix})
}

// unreadable reports a subject that could not be read.
func (r *run) unreadable(s Subject, err error) {
	r.abortIfUnanswered(err)
	fix := "run the command again"
	if denied(err) {
		fix = "run the command as an administrator of both servers; --username is that of the Nacos server"
	}
	r.find(s, ResultUnknown, err.Error(), fix)
}

// abortIfUnanswered ends the run if a server does not answer, because each further call would wait for its timeout.
func (r *run) abortIfUnanswered(err error) {
	if _, unanswered := errors.AsType[*httpcall.NoAnswerError](err); unanswered {
		r.abort(err)
	}
}

// each visits the items of a list concurrently, and prints the progress if that takes long.
func each[T any](ctx context.Context, r *run, what string, items []T, visit func(T)) {
	var g errgroup.Group
	g.SetLimit(workers)
	printed := time.Now()
	for n, item := range items {
		if ctx.Err() != nil {
			break
		}
		if time.Since(printed) >= progressInterval {
			r.Progress("  %d of %d %s", n, len(items), what)
			printed = time.Now()
		}
		g.Go(func() error {
			visit(item)
			return nil
		})
	}
	_ = g.Wait() // no visit fails
}

package overview

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/request/panics"
)

const gatherInterval = 10 * time.Second

// Latest keeps the list of problems for readers that ask often: Prometheus, webhooks and the pages of the console.
type Latest struct {
	reporter *Reporter
	log      *slog.Logger
	gauges   gauges

	mu       sync.Mutex
	findings []finding
	listing  Listing
	services map[naming.ServiceKey][]api.ServiceProblem // of the findings
}

func newLatest(r *Reporter, log *slog.Logger) *Latest {
	return &Latest{reporter: r, log: log, gauges: newGauges()}
}

// Run gathers the problems periodically until the context ends.
func (l *Latest) Run(ctx context.Context) {
	for ctx.Err() == nil {
		next := time.After(gatherInterval)
		panics.Log(l.log, panics.Catch(func() error {
			l.reporter.gather(ctx, unrestricted(), gatherInterval*9/10)
			return nil
		}))
		select {
		case <-ctx.Done():
		case <-next:
		}
	}
}

func (l *Latest) store(began time.Time, g gathered) {
	services, listing := byService(g.findings), l.listingOf(began, g)
	l.mu.Lock()
	defer l.mu.Unlock()
	if !began.Before(l.listing.Time) {
		l.findings, l.listing, l.services = g.findings, listing, services
	}
}

func (l *Latest) load() []finding {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.findings
}

// About returns the problems and notices of a service or configuration, worst first.
func (l *Latest) About(subject problem.Subject, reader Reader) []api.Problem {
	return l.list(reader, func(s problem.Subject) bool { return s.Key == subject.Key && s.Config == subject.Config })
}

// Readable is About for all services and configurations that the reader may see. It has no problem of the cluster.
func (l *Latest) Readable(reader Reader) []api.Problem {
	return l.list(reader, namesResource)
}

// namesResource reports whether a subject is a service or a configuration.
func namesResource(s problem.Subject) bool { return s.Key.Namespace != "" && s.Key.Name != "" }

func (l *Latest) list(reader Reader, selects func(problem.Subject) bool) []api.Problem {
	var found []finding
	for _, f := range l.load() {
		if selects(f.about) && reader.sees(f.about) {
			found = append(found, f)
		}
	}
	o := summarize(nil, 0, l.reporter.describe(found, reader))
	return append(o.Problems, o.Notices...)
}

// OfServices returns the short form of the problems and notices of all services, worst first. The caller must not
// modify it.
func (l *Latest) OfServices() map[naming.ServiceKey][]api.ServiceProblem {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.services
}

// byService leaves out the conditions: they describe clients, and some name a second service that may be hidden.
func byService(all []finding) map[naming.ServiceKey][]api.ServiceProblem {
	services := make(map[naming.ServiceKey][]api.ServiceProblem)
	for _, f := range all {
		if k := f.about.Key; k.Name != "" && f.kind == "" {
			services[k] = append(services[k], api.ServiceProblem{Code: f.code, Severity: f.severity, Count: f.instances})
		}
	}
	for _, problems := range services {
		slices.SortFunc(problems, func(a, b api.ServiceProblem) int {
			return group{a.Code, a.Severity}.compare(group{b.Code, b.Severity})
		})
	}
	return services
}

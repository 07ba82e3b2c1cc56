package nacosimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/admin"
	"rollcall/internal/config/contents"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/internal/protocol/quirks"
	"rollcall/internal/system/pause"
	"rollcall/internal/text/address"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// Importer copies the configurations of a namespace from a Nacos server, in rounds. A round copies each one at most
// once, so that an older content never replaces a newer one.
type Importer struct {
	Group   string // empty: all
	DryRun  bool
	Follows bool // it replaces the contents here that the source has replaced
	Mirrors bool // with Follows: it also copies removals, and notices changes here
	// ServerFlags select Rollcall, at the end of the commands in fixes.
	ServerFlags string
	// Skip selects configurations that are neither copied nor removed; nil: none.
	Skip func(naming.ServiceKey) bool
	// Log takes what is left out as the conditions of a link; nil: it is printed.
	Log *problem.Reporter
	// Omit takes each AI resource that is left out; nil: it is printed.
	Omit func(published.Omission)
	// Fault takes each configuration of an MCP server or an agent that is not copied; nil: it is printed.
	Fault func(owner, text, fix string)

	Listed   int // configurations of all groups in the last list
	Gone     int // known configurations that the last list lacks
	Releases int // that NameReleases has named

	from      *published.Reader
	readers   *semaphore.Weighted
	to        *admin.Client
	namespace string
	marks     []string // the notes for the addresses of the source; it writes the first
	verbose   bool     // it reports each copy, and not only each removal
	note      func(format string, args ...any)

	here         map[naming.ServiceKey]api.ConfigState // the last list here; nil: unknown
	listedHereAt time.Time
	ownAt        map[naming.ServiceKey]int64 // the number of a version here that is known to be no copy

	omissions map[published.Omission]bool // of the last list

	readApproval sync.Once
	approval     cli.Approval // only in a dry run

	mu      sync.Mutex // for the workers of a round
	known   map[naming.ServiceKey]imported
	orphans map[naming.ServiceKey]*problem.Kind // copies that stay though the source does not list them, and why
	equalAt map[naming.ServiceKey]int64         // the number of the last version here that was found equal
	changes int                                 // new contents that were seen at Nacos
}

// NewImporter returns an importer from the Nacos server at the address server, which [Source.Open] has accepted.
// note prints one line; several goroutines call it.
func NewImporter(from *admin.Client, server string, to *admin.Client, namespace string, note func(string, ...any)) *Importer {
	i := &Importer{namespace: namespace, note: note, known: make(map[naming.ServiceKey]imported)}
	i.readers = semaphore.NewWeighted(sourceReaders)
	i.orphans = make(map[naming.ServiceKey]*problem.Kind)
	i.ownAt, i.equalAt = make(map[naming.ServiceKey]int64), make(map[naming.ServiceKey]int64)
	i.Use(from, to)
	i.AddAddress(server)
	return i
}

// AddAddress adds the valid address of another node of the source. The importer treats copies from there as its own.
func (i *Importer) AddAddress(server string) {
	at, _ := address.Parse(server)
	i.marks = append(i.marks, importNote+at.HostPort())
}

// Use replaces the clients, to continue at other nodes after a failure. The next round must begin with a list.
func (i *Importer) Use(from, to *admin.Client) {
	i.from = published.NewReader(from, i.namespace)
	i.to = to
}

// Source returns the reader of the source, which describes the last list.
func (i *Importer) Source() *published.Reader { return i.from }

func (i *Importer) skips(k naming.ServiceKey) bool {
	return i.from.Skips(k) || (i.Skip != nil && i.Skip(k))
}

// imported is the result of the import of one configuration.
type imported struct {
	stamp  string // of the last content at Nacos; empty: unknown
	sum    string // checksum of the last content at Nacos
	base   string // checksum of the last content that both servers had
	copied bool
	fault  string // why the content is not here
	beta   string // the clients of its gray release
	owner  string // with a fault: its MCP server or agent, if it has one
	fix    string // for the fault, if there is an owner

	here     state // before the last attempt
	conflict bool  // the fault is a change here, which only another change can end
	adopted  bool  // it is the copy of another run, and this one has not read it at Nacos
	rereads  int   // attempts in a row that found no change, as when the cache of Nacos differs from its database

	retryAt time.Time // after a refusal
}

const (
	importWorkers = admin.IdleConnections // configurations that are copied at a time; their writes share entries of Raft
	sourceReaders = 4                     // of them that read at a time, because Nacos asks its database for each

	// No checksum shows that a limit or an attribute was corrected, so a refused content is tried again.
	// The pause grows with its size, so that the traffic does not.
	importRetry  = 6 * time.Second
	retryPerByte = time.Millisecond
	longestRetry = 5 * time.Minute

	importAttempts = 4 // to copy one that another import writes at the same time
	attemptPause   = 50 * time.Millisecond
)

// NameReleases names the gray releases that only a node of Rollcall can list: all but those for addresses
// of the listed configurations, which copy names.
func (i *Importer) NameReleases(ctx context.Context, source *admin.Client, listed []naming.ServiceKey) error {
	all, err := source.All(ctx, endpoint.ListReleases, api.ConfigReleasesQuery{Namespace: i.namespace, Group: i.Group})
	if refusal, rollcall := errors.AsType[*api.Error](err); rollcall && refusal.Code != api.CodeNotFound {
		return fmt.Errorf("list the gray releases of the source: %w", err)
	}
	if _, unanswered := errors.AsType[*url.Error](err); unanswered { // no failure: a proxy before Nacos may drop unknown paths
		line := fmt.Errorf("gray releases could not be listed, so those for tags and labels may be left out: %w", err)
		if i.Log != nil {
			problem.LinkGrayUnknown.Seen(i.Log, i.wholeNamespace(), line, "reason", err)
		} else {
			i.note("%v", line)
		}
		return nil
	}
	named := make(map[problem.Subject]bool)
	for _, r := range all.Items {
		k := naming.ServiceKey{Namespace: i.namespace, Group: r.Group, Name: r.DataID}
		same := func(l naming.ServiceKey) bool { return l.Group == k.Group && l.Name == k.Name }
		if r.Rule.Addresses == "" || !slices.ContainsFunc(listed, same) {
			about := subject(k, sourceRelease+r.Release)
			line := fmt.Errorf("the gray release %s of %s in group %s is left out: start it here with %s",
				r.Release, k.Name, k.Group, hint.Config("gray set", k))
			named[about] = true
			i.report(problem.LinkGrayRelease, about, line, true)
		}
	}
	i.Releases = len(named)
	if i.Log != nil {
		problem.LinkGrayRelease.EndIf(i.Log, func(s problem.Subject) bool {
			return s.Key.Namespace == i.namespace && s.Source != sourceCopy && !named[s]
		})
	}
	return nil
}

// CopyAll is one round. It stops at the first error that concerns more than one configuration.
func (i *Importer) CopyAll(ctx context.Context, keys []naming.ServiceKey) error {
	var steps [published.Steps][]naming.ServiceKey
	for _, k := range keys {
		step := i.from.Step(k)
		steps[step] = append(steps[step], k)
	}
	for _, step := range steps {
		if err := i.copyConcurrently(ctx, step); err != nil {
			return err
		}
	}
	return nil
}

func (i *Importer) copyConcurrently(ctx context.Context, keys []naming.ServiceKey) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var wg sync.WaitGroup
	for first := range importWorkers {
		wg.Go(func() {
			for n := first; n < len(keys) && ctx.Err() == nil; n += importWorkers {
				if err := i.copy(ctx, keys[n]); err != nil {
					fail(fmt.Errorf("%s in group %s: %w", keys[n].Name, keys[n].Group, err))
				}
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

// copy copies one configuration, and reports why the copy differs from the source.
func (i *Importer) copy(ctx context.Context, k naming.ServiceKey) error {
	i.mu.Lock()
	was := i.known[k]
	i.mu.Unlock()
	now, err := i.transfer(ctx, k, was)
	if conflict := errors.Is(err, admin.ErrChangedHere); conflict || errors.Is(err, admin.ErrConfigRefused) {
		now.owner, now.fix = i.explainFault(ctx, k, conflict)
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	switch {
	case errors.Is(err, admin.ErrChangedHere):
		now.fault, now.conflict = "stays as it is: "+err.Error(), true
	case errors.Is(err, ErrNeedsApproval) && i.Log == nil: // a link goes on, and reports a condition
		return err
	case errors.Is(err, admin.ErrConfigRefused), errors.Is(err, ErrNeedsApproval):
		now.fault = "is " + err.Error()
	case errors.Is(err, admin.ErrNotAllowed) && was.adopted: // a list omits what the user may not read
		line := fmt.Errorf("%s in group %s stays as it is: %w", k.Name, k.Group, err)
		i.report(problem.LinkConfigRefused, subject(k, sourceOrphan), line, true, "reason", err)
		now, i.orphans[k] = imported{}, problem.LinkConfigRefused
	case err != nil:
		return err
	}
	if now.sum != was.sum {
		i.changes++
	} else if now.here == was.here && now.fault == was.fault {
		now.rereads = was.rereads + 1
	}
	i.reportCopy(k, was, now, err)
	i.known[k] = now
	if now.sum == "" && now.fault == "" {
		delete(i.known, k)
	}
	return nil
}

// transfer copies one configuration, and starts again if another import writes it meanwhile. It reads the history
// before the source, so that it never replaces the newer copy of another import with an older content.
func (i *Importer) transfer(ctx context.Context, k naming.ServiceKey, was imported) (imported, error) {
	for n := 1; ; n++ {
		h, err := i.history(ctx, k)
		if err != nil {
			return was, err
		}
		now, err := i.attempt(ctx, k, was, h)
		if !errors.Is(err, admin.ErrChangedHere) || now.conflict || !i.Follows || n == importAttempts {
			return now, err
		}
		pause.For(ctx, time.Duration(n)*attemptPause) // this node may not have the other write yet
	}
}

// read returns a configuration of the source, and the clients of its gray release.
func (i *Importer) read(ctx context.Context, k naming.ServiceKey) (from admin.NacosConfig, beta string, err error) {
	if err := i.readers.Acquire(ctx, 1); err != nil {
		return from, "", err
	}
	defer i.readers.Release(1)
	from, err = i.from.Read(ctx, k)
	if err == nil && from.Content != "" {
		beta, err = i.from.Beta(ctx, k)
	}
	return from, beta, err
}

func (i *Importer) attempt(ctx context.Context, k naming.ServiceKey, was imported, h history) (imported, error) {
	from, beta, err := i.read(ctx, k)
	now := imported{stamp: from.Stamp, sum: from.Checksum(), base: was.base, copied: was.copied, here: h.state(), beta: beta}
	now.retryAt = time.Now().Add(min(importRetry+time.Duration(len(from.Content))*retryPerByte, longestRetry))
	base := was.base
	switch {
	case err != nil:
		return now, err
	case from.DataID != "" && strings.TrimSpace(from.Content) == "":
		return now, fmt.Errorf("%w: it is empty, and clients take an empty content for none. Write a comment into it", admin.ErrConfigRefused)
	case len(h.versions) > 0 && now.here.sum == now.sum:
		i.mu.Lock()
		defer i.mu.Unlock()
		now.base, i.equalAt[k] = now.sum, h.versions[0].Number
		return now, nil
	case from.Content == "" && base == "": // the import removes only copies; the next list adopts one of another run
		return now, nil
	case i.from.IsIndexOfNacos(k) && h.isAheadOf(now.sum): // a server or an agent has moved, and was released here
		return now, nil
	case len(h.versions) > 0 && !quirks.IsDubboMapping(k):
		if ok, err := i.replaceable(ctx, k, h, was, now.sum); !ok {
			now.conflict = err == nil
			return now, cmp.Or(err, admin.ErrChangedHere)
		}
		base = now.here.sum
	}
	if from.Content == "" {
		if stays, err := i.isStillListed(ctx, k); stays || err != nil {
			return was, err // the next list tries again
		}
	}
	if err := i.checkParts(k, from.Content); err != nil {
		return now, err
	}
	from.Note = i.marks[0]
	if !slices.Contains(contents.Types(), from.Type) {
		from.Type = "text"
	}
	changed, err := i.write(ctx, k, from, base)
	if err == nil {
		now.base, now.copied = now.sum, now.copied || changed
		if changed && from.Content == "" {
			i.note("removed %s", configText(k))
		} else if changed && i.verbose {
			i.note("copied %s%s", configText(k), releasesHere(h))
		}
	}
	return now, err
}

// write copies a configuration, or in a dry run only checks the copy. It reports whether anything changes.
func (i *Importer) write(ctx context.Context, k naming.ServiceKey, from admin.NacosConfig, base string) (bool, error) {
	if !i.DryRun {
		changed, err := i.to.CopyConfig(ctx, k, from, base)
		if cli.LacksApproval(err) {
			return false, i.errNeedsApproval()
		}
		return changed, err
	}
	i.readApproval.Do(func() { i.approval = cli.ReadApproval(ctx, i.to, i.namespace) })
	changed, err := i.to.WouldCopyConfig(ctx, k, from, base)
	if changed && i.approval.RequiredFor(k) {
		return false, i.errNeedsApproval()
	}
	return changed, err
}

// ErrNeedsApproval ends an import into a namespace that requires approval. A link continues, and reports it for each
// configuration.
var ErrNeedsApproval = errors.New("refused, because changes in its namespace need approval")

func (i *Importer) errNeedsApproval() error {
	return fmt.Errorf("%w: %s", ErrNeedsApproval, ApprovalFix(i.namespace))
}

// ApprovalFix returns the next step after [ErrNeedsApproval].
func ApprovalFix(namespace string) string {
	return "turn approval off until the move is over, with `rollcall namespace set " + cmp.Or(namespace, naming.DefaultNamespace) +
		" --approvers ''`; or export the configurations, and use `rollcall appconfig apply --propose`"
}

// releasesHere continues a sentence about a copy with the gray releases that it does not reach.
func releasesHere(h history) (text string) {
	for _, name := range h.releases {
		text += "; the clients of the gray release " + name + " keep their content"
	}
	return text
}

// Result counts the configurations of an import.
type Result struct {
	Namespace string `json:"namespace"`
	DryRun    bool   `json:"dryRun"`
	All       int    `json:"all"`
	Copied    int    `json:"copied"`
	Same      int    `json:"same"`
	NotCopied int    `json:"notCopied"`
	Gray      int    `json:"grayReleases"`
}

// Result counts what the import has done with all configurations so far.
func (i *Importer) Result(all int) Result {
	r := Result{Namespace: i.namespace, DryRun: i.DryRun, All: all, Gray: i.Releases}
	for _, c := range i.known {
		switch {
		case c.fault != "":
			r.NotCopied++
		case c.copied:
			r.Copied++
		default:
			r.Same++
		}
		if c.beta != "" {
			r.Gray++
		}
	}
	for o := range i.omissions {
		if o.Obstacle {
			r.NotCopied++
		}
	}
	return r
}

// Write prints the result as one line.
func (r Result) Write(w io.Writer) {
	verb, same := "copied", ""
	if r.DryRun {
		verb = "would copy"
	}
	if r.Same > 0 {
		same = fmt.Sprintf("; the same here already: %d", r.Same)
	}
	cli.Printf(w, "%s %d of %d configurations to namespace %s%s\n", verb, r.Copied, r.All, r.Namespace, same)
}

// Incomplete returns an error if some client would get another content here than at Nacos.
func (r Result) Incomplete() error {
	if r.NotCopied+r.Gray == 0 {
		return nil
	}
	verb := "is"
	if r.DryRun {
		verb = "would be"
	}
	return fmt.Errorf("the import %s incomplete (configurations left out: %d, gray releases left out: %d): see the lines above",
		verb, r.NotCopied, r.Gray)
}

func configText(k naming.ServiceKey) string {
	return k.Name + " in " + cli.ScopeText(k.Namespace, k.Group)
}

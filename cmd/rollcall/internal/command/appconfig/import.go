package appconfig

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/nacosimport"
	"rollcall/internal/address"
	"rollcall/internal/hint"
	"rollcall/naming"
	"rollcall/server/appconfig"
)

// importCommand has the options of appconfig import.
type importCommand struct {
	tool           *cli.Tool
	source         nacosimport.Source
	dryRun, follow bool
}

func newImport(t *cli.Tool) *cobra.Command {
	o := &importCommand{tool: t}
	c := t.Command(cli.Spec{
		Name:  "import",
		Args:  []cli.Arg{{Name: "NACOS"}},
		Short: "Copy the configurations of a namespace from a Nacos server",
		Long: `Copy the configurations of a namespace from a running Nacos server, given as host:port or URL, with
their types, descriptions and tags; with --group only those of one group. What exists here already stays
as it is. Import before you move the clients that read them. For a zip, a directory or a MySQL dump, use
appconfig apply.

The command names each configuration that is different here, is refused, or has a gray release, and then
exits with 1.

With --follow, the command then copies each change at the Nacos server until you stop it, so that clients
can move one by one. What was changed here too stays as it is, and the command names it. After a restart,
--follow catches up with each configuration whose last version here was imported from the same address.`,
		Example: `  rollcall appconfig import nacos1:8848
  rollcall appconfig import nacos1:8848 -n test`,
		Options:    cli.Output,
		ReadsNacos: true,
		Check:      o.check,
		Call:       checkingNamespace(t, o.run),
	})
	c.Flags().BoolVar(&o.follow, "follow", false, "then copy each change, until you stop the command")
	c.Flags().StringVar(&o.source.User, "username", "", "user of the Nacos server; empty: it needs no login")
	c.Flags().BoolVar(&o.dryRun, "dry-run", false, "only say what would be copied")
	c.MarkFlagsMutuallyExclusive("dry-run", "follow")
	cli.PasswordFlag(c, &o.source.PasswordFile)
	return c
}

func (o *importCommand) check(_ *cobra.Command, args []string) error {
	if _, err := os.Stat(args[0]); nacosimport.NamesFile(args[0]) || err == nil && strings.Contains(args[0], "/") {
		return cli.Usagef("%q looks like a file, and files are not read: name a running Nacos server. "+
			"For a zip, a directory or a MySQL dump, use rollcall appconfig apply %[1]s%s", args[0], givenScope(o.tool))
	}
	return o.source.Check(args[0])
}

func (o *importCommand) run(c *cobra.Command, cl *client.Admin, args []string) error {
	t := o.tool
	nacos, err := o.source.Open(t, c, args[0])
	if err != nil {
		return err
	}
	at, _ := address.Parse(args[0]) // Open has accepted it
	i := &importer{
		from: nacos.NacosReader(t.Namespace), to: cl, namespace: t.Namespace, mark: "imported from " + at.HostPort(),
		dryRun: o.dryRun, follows: o.follow, known: make(map[naming.ServiceKey]imported),
		note: func(format string, args ...any) { nacosimport.Note(c, format, args...) },
	}
	where := "the namespace " + t.Namespace
	if c.Flags().Changed("group") {
		i.group, where = t.Group, "the group "+t.Group+" of "+where
	}
	if o.follow {
		if err := i.adopt(c.Context()); err != nil {
			return err
		}
	}
	keys, err := i.outdated(c.Context())
	if err != nil {
		return o.source.Explain(err, "may read "+where)
	}
	if err := i.nameReleases(c.Context(), nacos, keys); err != nil {
		return o.source.Explain(err, "may read "+where)
	}
	if len(keys)+i.releases == 0 {
		if !o.follow && i.listed > 0 {
			return fmt.Errorf("%s has no configuration in %s, but %d in other groups: check --group", args[0], where, i.listed)
		}
		if !o.follow {
			return fmt.Errorf("%s has no configuration in %s: --namespace takes the id of a namespace, not its name", args[0], where)
		}
		i.note("%s has no configuration in %s yet", args[0], where)
	}
	all := len(keys) - i.gone
	failed := i.copyAll(c.Context(), keys)
	result := i.result(all)
	if err := errors.Join(failed, t.Print(c.OutOrStdout(), result, result.write)); err != nil {
		return fmt.Errorf("the import is incomplete: %w", err)
	}
	if o.follow {
		if err := i.follow(c.Context()); err != nil {
			return fmt.Errorf("changes are no longer copied: %w", err)
		}
	}
	return i.result(all).incomplete()
}

// importer copies configurations from a Nacos server, in rounds. A round copies each one at most once, so
// that an older content never replaces a newer one.
type importer struct {
	from      *client.NacosReader
	to        *client.Admin
	namespace string
	group     string // empty: all
	mark      string // the note of the versions that the import writes; a later run recognizes them by it
	listed    int    // configurations of all groups in the last list
	gone      int    // known configurations that the last list lacks
	dryRun    bool
	follows   bool
	verbose   bool // it reports each copy, and not only each removal
	note      func(format string, args ...any)

	releases int // that nameReleases has named

	mu      sync.Mutex // for the workers of a round
	known   map[naming.ServiceKey]imported
	changes int // new contents that were seen at Nacos
}

// imported is the result of the import of one configuration.
type imported struct {
	stamp  string // of the last content at Nacos; empty: unknown
	sum    string // checksum of the last content at Nacos
	base   string // checksum of the last content that both servers had
	copied bool
	fault  string // why the content is not here
	beta   string // the clients of its gray release

	adopted bool // it is the copy of a previous run, and this one has not read it at Nacos

	retryAt time.Time // after a fault
}

const (
	importWorkers = 4                // configurations that are copied at a time
	importRetry   = 30 * time.Second // of one that was left out, if it does not change
)

// outdated lists the configurations of Nacos, and returns those that are new, changed or gone.
func (i *importer) outdated(ctx context.Context) ([]naming.ServiceKey, error) {
	listed, err := i.from.List(ctx)
	if err != nil {
		return nil, err
	}
	i.listed = len(listed)
	i.addGone(listed)
	maps.DeleteFunc(listed, func(k naming.ServiceKey, stamp string) bool {
		c := i.known[k]
		if c.fault != "" {
			return time.Now().Before(c.retryAt) && (c.stamp == "" || c.stamp == stamp)
		}
		return i.group != "" && k.Group != i.group || stamp != "" && stamp == c.stamp
	})
	return slices.SortedFunc(maps.Keys(listed), func(a, b naming.ServiceKey) int {
		return strings.Compare(a.Group+" "+a.Name, b.Group+" "+b.Name)
	}), nil
}

// nameReleases names the gray releases that only a node of Rollcall can list: all but those for addresses
// of the listed configurations, which copy names.
func (i *importer) nameReleases(ctx context.Context, source *client.Admin, listed []naming.ServiceKey) error {
	all, err := source.ConfigReleases(ctx, api.ConfigReleasesQuery{Namespace: i.namespace, Group: i.group})
	if refusal, rollcall := errors.AsType[*api.Error](err); rollcall && refusal.Code != api.CodeNotFound && !client.LacksRoute(err) {
		return fmt.Errorf("list the gray releases of the source: %w", err)
	}
	if _, unanswered := errors.AsType[*url.Error](err); unanswered { // no failure: a proxy before Nacos may drop unknown paths
		i.note("gray releases could not be listed, so those for tags and labels may be left out: %v", err)
	}
	for _, r := range all.Items {
		k := naming.ServiceKey{Namespace: i.namespace, Group: r.Group, Name: r.DataID}
		same := func(l naming.ServiceKey) bool { return l.Group == k.Group && l.Name == k.Name }
		if r.Rule.Addresses == "" || !slices.ContainsFunc(listed, same) {
			i.releases++
			i.note("the gray release %s of %s in group %s is left out: start it here with %s",
				r.Release, k.Name, k.Group, hint.Config("gray set", k))
		}
	}
	return nil
}

// copyAll is one round. It stops at the first error that concerns more than one configuration.
func (i *importer) copyAll(ctx context.Context, keys []naming.ServiceKey) error {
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

// copy copies one configuration, and reports once why the copy differs from the source.
func (i *importer) copy(ctx context.Context, k naming.ServiceKey) error {
	i.mu.Lock()
	was := i.known[k]
	i.mu.Unlock()
	now, err := i.transfer(ctx, k, was)
	switch {
	case errors.Is(err, client.ErrChangedHere):
		now.fault = "stays as it is: " + err.Error()
	case errors.Is(err, client.ErrConfigRefused):
		now.fault = "is " + err.Error()
	case errors.Is(err, client.ErrNotAllowed) && was.adopted: // a list omits what the user may not read
		i.note("%s in group %s stays as it is: %v", k.Name, k.Group, err)
		now = imported{}
	case err != nil:
		return err
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if now.sum != was.sum {
		i.changes++
	}
	if now.fault != "" && (now.fault != was.fault || now.sum != was.sum) {
		i.note("%s in group %s %s", k.Name, k.Group, now.fault)
	}
	if now.beta != "" && now.beta != was.beta {
		i.note("%s in group %s has a gray release for %s, which is left out: all clients get the main content here", k.Name, k.Group, now.beta)
	}
	i.known[k] = now
	if now.sum == "" && now.fault == "" {
		delete(i.known, k)
	}
	return nil
}

func (i *importer) transfer(ctx context.Context, k naming.ServiceKey, was imported) (imported, error) {
	now := imported{base: was.base, copied: was.copied, retryAt: time.Now().Add(importRetry)}
	from, err := i.from.Read(ctx, k)
	if err == nil && from.Content != "" {
		now.beta, err = i.from.Beta(ctx, k)
	}
	base := was.base
	switch {
	case err != nil:
		return now, err
	case from.DataID != "" && strings.TrimSpace(from.Content) == "":
		return now, fmt.Errorf("%w: it is empty, and clients take an empty content for none. Write a comment into it", client.ErrConfigRefused)
	case from.Content == "" && base == "": // the import removes only its own copies
		return now, nil
	case i.follows:
		base, err = i.replaceable(ctx, k, base, from.Content == "")
		if err != nil {
			return now, err
		}
	}
	now.stamp, now.sum = from.Stamp, from.Checksum()
	from.Note = i.mark
	if !slices.Contains(appconfig.Types(), from.Type) {
		from.Type = "text"
	}
	write := i.to.CopyConfig
	if i.dryRun {
		write = i.to.WouldCopyConfig
	}
	changed, err := write(ctx, k, from, base)
	if err == nil {
		now.base, now.copied = now.sum, now.copied || changed
		if changed && from.Content == "" {
			i.note("removed %s", configText(k))
		} else if changed && i.verbose {
			i.note("copied %s", configText(k))
		}
	}
	return now, err
}

// importResult counts the configurations of an import.
type importResult struct {
	Namespace string `json:"namespace"`
	DryRun    bool   `json:"dryRun"`
	All       int    `json:"all"`
	Copied    int    `json:"copied"`
	Same      int    `json:"same"`
	NotCopied int    `json:"notCopied"`
	Gray      int    `json:"grayReleases"`
}

func (i *importer) result(all int) importResult {
	r := importResult{Namespace: i.namespace, DryRun: i.dryRun, All: all, Gray: i.releases}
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
	return r
}

func (r importResult) write(w io.Writer) {
	verb, same := "copied", ""
	if r.DryRun {
		verb = "would copy"
	}
	if r.Same > 0 {
		same = fmt.Sprintf("; the same here already: %d", r.Same)
	}
	cli.Printf(w, "%s %d of %d configurations to namespace %s%s\n", verb, r.Copied, r.All, r.Namespace, same)
}

// incomplete returns an error if some client would get another content here than at Nacos.
func (r importResult) incomplete() error {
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

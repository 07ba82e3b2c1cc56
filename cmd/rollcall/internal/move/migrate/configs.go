package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/quirks"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

const (
	configsPerLine = 500 // of progress
	configFix      = "make differing contents equal at either server; finish a gray release or correct a name at the Nacos server"
)

func configSubject(k naming.ServiceKey) Subject {
	return Subject{kindConfigs, k.Namespace, k.Name + " in group " + k.Group}
}

// importConfigs runs the importer, which replaces only the copies that nobody has changed here. It does not adopt
// previous copies, and so removes nothing.
func (r *run) importConfigs(ctx context.Context, namespace string) {
	s := Subject{Kind: kindConfigs, Namespace: namespace}
	i := nacosimport.NewImporter(r.Nacos, r.NacosAddress, r.Rollcall, namespace, func(format string, args ...any) {
		r.addCounted(Finding{Subject: s, Result: ResultDifferent, Text: fmt.Sprintf(format, args...), Fix: configFix})
	})
	i.DryRun, i.Follows = !r.writing, true
	i.Omit = func(o published.Omission) { r.omit(namespace, o) }
	i.Fault = func(owner, text, fix string) {
		r.addCounted(Finding{Subject{kindAI, namespace, owner}, ResultDifferent, text, fix})
	}
	i.ServerFlags = r.ServerFlags
	r.configs = i.Source()
	keys, err := i.Outdated(ctx)
	if err == nil {
		err = i.NameReleases(ctx, r.Nacos, keys)
	}
	if err != nil {
		r.unreadable(s, err)
		return
	}
	all := len(keys)
	keys = r.withoutContainedMappings(ctx, namespace, keys)
	for done := 0; done < len(keys) && err == nil; done += configsPerLine {
		if done > 0 {
			r.Progress("  %d of %d configurations", done, len(keys))
		}
		err = i.CopyAll(ctx, keys[done:min(done+configsPerLine, len(keys))])
	}
	if errors.Is(err, nacosimport.ErrNeedsApproval) {
		r.find(s, ResultDifferent, "they are not copied, because changes in this namespace need approval", nacosimport.ApprovalFix(namespace))
	} else if err != nil {
		r.unreadable(s, err)
	}
	result := i.Result(all)
	r.count(kindConfigs, func(c *Count) {
		c.Equal += result.Same + all - len(keys)
		c.Different += result.NotCopied + result.Gray
	})
	r.countImport(s, result.Copied)
	if r.writing {
		return
	}
	if err := r.compareCatalog(ctx, namespace, i); err != nil {
		r.unreadable(s, err)
	}
}

// countImport records how many subjects an importer has written, or would write.
func (r *run) countImport(s Subject, n int) {
	switch {
	case r.writing:
		r.copied[s.Kind] += n
	case r.DryRun:
		r.count(s.Kind, func(c *Count) { c.Copied += n })
	case n > 0:
		r.find(s, ResultDifferent, fmt.Sprint("missing or outdated at the target: ", n), "run the command again")
		r.count(s.Kind, func(c *Count) { c.Different += n - 1 })
	}
}

// withoutContainedMappings drops the mappings of Dubbo whose applications Rollcall has, perhaps among others. The importer
// would write those in every run. It also reports the errors that this function ignores.
func (r *run) withoutContainedMappings(ctx context.Context, namespace string, keys []naming.ServiceKey) []naming.ServiceKey {
	if !slices.ContainsFunc(keys, quirks.IsDubboMapping) {
		return keys
	}
	from := r.Nacos.NacosReader(namespace)
	if _, err := from.List(ctx); err != nil {
		return keys
	}
	return slices.DeleteFunc(keys, func(k naming.ServiceKey) bool {
		if !quirks.IsDubboMapping(k) {
			return false
		}
		have, _ := r.Rollcall.Config(ctx, k)
		want, _ := from.Read(ctx, k)
		return have != "" && want.Content != "" && withApplications(k, have, want.Content) == have
	})
}

// withApplications returns a mapping of Dubbo with the applications of both contents. Any other content replaces have.
func withApplications(k naming.ServiceKey, have, want string) string {
	names, isList := quirks.DubboApplications(have)
	added, isOtherList := quirks.DubboApplications(want)
	if !quirks.IsDubboMapping(k) || have == "" || !isList || !isOtherList {
		return want
	}
	added = slices.DeleteFunc(added, func(name string) bool { return slices.Contains(names, name) })
	return strings.Join(append([]string{have}, added...), ",")
}

// returnConfigs replaces the configurations of Nacos with those of Rollcall.
func (r *run) returnConfigs(ctx context.Context, namespace string) {
	all := Subject{Kind: kindConfigs, Namespace: namespace}
	from := published.NewReader(r.Rollcall, namespace)
	to := published.NewReader(r.Nacos, namespace)
	r.configs = to
	keys, err := from.List(ctx)
	if err != nil {
		r.unreadable(all, err)
		return
	}
	existing, err := to.List(ctx)
	if err != nil {
		r.unreadable(all, err)
		return
	}
	hasLifecycle, err := r.findUnreturned(ctx, from, to)
	if err != nil {
		r.unreadable(all, err)
		return
	}
	if hasLifecycle {
		maps.DeleteFunc(keys, func(k naming.ServiceKey, _ string) bool { return from.IsPart(k) })
		maps.DeleteFunc(existing, func(k naming.ServiceKey, _ string) bool { return to.IsPart(k) })
	}
	each(ctx, r, "configurations", slices.Collect(maps.Keys(keys)), func(k naming.ServiceKey) {
		if err := r.returnConfig(ctx, from.NacosReader, to.NacosReader, k); err != nil {
			r.unreadable(configSubject(k), err)
		}
	})
	for k := range existing {
		if _, known := keys[k]; !known {
			r.find(configSubject(k), ResultNotice, "it is only at the target", "remove it there if it is obsolete")
		}
	}
	releases, err := r.Rollcall.All(ctx, endpoint.ListReleases, api.ConfigReleasesQuery{Namespace: namespace})
	if err != nil {
		r.unreadable(all, err)
	}
	for _, release := range releases.Items {
		k := naming.ServiceKey{Namespace: namespace, Group: release.Group, Name: release.DataID}
		r.find(configSubject(k), ResultDifferent, "the gray release "+release.Release+" is left out",
			"promote it, or run "+hint.Config("gray stop", k)+r.ServerFlags)
	}
}

func (r *run) returnConfig(ctx context.Context, from, to *admin.NacosReader, k naming.ServiceKey) error {
	s := configSubject(k)
	want, err := from.Read(ctx, k)
	if err != nil || want.Content == "" { // it was removed meanwhile
		return err
	}
	have, err := to.Read(ctx, k)
	if err != nil {
		return err
	}
	want.Content = withApplications(k, have.Content, want.Content)
	if !slices.Contains([]string{"properties", "xml", "json", "html", "yaml"}, want.Type) { // the types of all versions of Nacos
		want.Type = cmp.Or(have.Type, "text")
	}
	difference := cmp.Or(missing(have.Content != ""), differs("the checksum", want.Checksum(), have.Checksum()),
		differs("type", want.Type, have.Type), differs("description", cmp.Or(want.Description, have.Description), have.Description))
	if have.Content == want.Content && difference != "" {
		here, err := r.Rollcall.ReadConfig(ctx, k)
		if err != nil {
			return err
		}
		if nacosimport.Imported(here.ConfigState) { // the attributes were changed at Nacos
			difference = ""
		}
	}
	if strings.HasPrefix(k.Name, "cipher-") && difference != "" {
		r.find(s, ResultDifferent, "a client has encrypted it, and Nacos would encrypt it again", "publish it at the Nacos server through a client")
		return nil
	}
	if have.Content != "" && have.Content != want.Content && !quirks.IsDubboMapping(k) {
		replace, err := r.mayReplace(ctx, to, k, have.Checksum())
		if !replace {
			return err
		}
	}
	r.reconcile(s, difference, func() error { return to.CompareAndSet(ctx, k, want, have.Checksum()) })
	if have.Content == "" || r.writing {
		return nil
	}
	beta, err := to.Beta(ctx, k)
	if beta != "" {
		r.find(s, ResultDifferent, "the Nacos server has a gray release of it for "+beta, "stop it in the Nacos console")
	}
	return err
}

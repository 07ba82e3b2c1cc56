package adminapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/config/bundle"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/paging"
)

func releaseRoutes() []route {
	return []route{
		call(endpoint.ListReleases, access.ReadConfig,
			"Gray releases with the numbers of their listeners; namespace=* lists all namespaces", listReleases),
		call(endpoint.GetRelease, access.ReadConfig, "A gray release with its content", readRelease),
		call(endpoint.MatchRelease, access.ReadConfig,
			"Count the listeners that a gray release with a rule would get, or pick a share of them", matchRelease),
		call(endpoint.SetRelease, access.WriteConfig,
			"Publish content for the clients that a rule selects", replaceRelease, withContent),
		call(endpoint.StopRelease, access.WriteConfig, "Stop a gray release; its clients get the main content", stopRelease),
		call(endpoint.PromoteRelease, access.WriteConfig, "Make a gray release the main content, and end it", promoteRelease),
		call(endpoint.GetRollout, access.ReadConfig, "The step, the recipients and the result of a rollout", readRollout),
	}
}

func listReleases(q *request, asked api.ConfigReleasesQuery, _ none) (list api.List[api.ConfigRelease], err error) {
	keys, err := q.releasedConfigs(asked)
	if err != nil {
		return list, err
	}
	type ranked struct {
		key  naming.ServiceKey
		rank int
		*appconfig.Version
	}
	var all []ranked
	for _, k := range keys {
		releases, err := q.Backend.Configs.Releases(k)
		if err != nil {
			return list, err
		}
		for rank, v := range releases {
			all = append(all, ranked{k, rank, v})
		}
	}
	page, err := paging.List(all, asked.Page, func(r ranked) string {
		return fmt.Sprintf("%s %s %s %03d", r.key.Namespace, r.key.Group, r.key.Name, r.rank)
	})
	list = api.List[api.ConfigRelease]{Items: []api.ConfigRelease{}, Total: page.Total, Next: page.Next}
	if err != nil || len(page.Items) == 0 {
		return list, err
	}
	keys = nil
	for _, r := range page.Items {
		keys = append(keys, r.key)
	}
	found := q.Backend.Listeners.Find(q.Context(), slices.Compact(keys), delivery.Selection{})
	list.Missing = found.Missing
	for _, r := range page.Items {
		count := found.Summaries[r.key].Releases[r.Rule.Name()]
		item := api.ConfigRelease{
			ConfigState: transfer.State(r.key, r.Version), Listeners: count.Current + count.Pending, Current: count.Current,
		}
		if harm := q.Backend.Configs.HarmOf(r.key, item.Release); harm != nil {
			item.Harm = message.Text(harm)
			item.HarmMessage = harm.Encode()
		}
		list.Items = append(list.Items, item)
	}
	return list, nil
}

// releasedConfigs returns the one configuration that a query names, or all with gray releases.
func (q *request) releasedConfigs(asked api.ConfigReleasesQuery) ([]naming.ServiceKey, error) {
	if asked.DataID != "" {
		k, err := q.allowedConfig(api.ConfigName{Namespace: asked.Namespace, Group: asked.Group, DataID: asked.DataID})
		if err != nil {
			return nil, err
		}
		return []naming.ServiceKey{k}, q.existingConfig(k)
	}
	f, err := q.configsIn(asked.Namespace, asked.Group, "")
	if err != nil {
		return nil, err
	}
	f.Released = true
	return q.Backend.Configs.Keys(q.Context(), f)
}

// existingConfig returns an error unless a configuration has a main content or a gray release.
func (q *request) existingConfig(k naming.ServiceKey) error {
	main, err := q.Backend.Configs.Get(q.Context(), k)
	if main != nil || err != nil {
		return err
	}
	releases, err := q.Backend.Configs.Releases(k)
	if err == nil && len(releases) == 0 {
		return noSuchConfig(k)
	}
	return err
}

// allowedRelease returns the key of a configuration, and the name of an existing gray release of it.
func (q *request) allowedRelease(asked api.ConfigReleaseName) (k naming.ServiceKey, name string, err error) {
	if k, err = q.allowedConfig(asked.ConfigName); err != nil {
		return k, "", err
	}
	asked.Release = gray.Canonical(asked.Release)
	// For an absent name this waits for the leader, so that the list below is not that of a lagging node.
	if v, err := q.Backend.Configs.Release(q.Context(), k, asked.Release); v != nil || err != nil {
		return k, asked.Release, err
	}
	releases, err := q.Backend.Configs.Releases(k)
	var names []string
	for _, v := range releases {
		names = append(names, v.Rule.Name())
	}
	next := listKnown("gray releases", names)
	if !q.showsConfig(k) {
		next = hint.Config("gray list", k) + " shows them to a user who may read it"
	}
	switch {
	case err != nil:
		return k, "", err
	case len(names) == 0 && (asked.Release == "" || q.showsConfig(k)):
		text := fmt.Sprintf("%s has no gray release in group %s of namespace %s", k.Name, k.Group, k.Namespace)
		return k, "", cmp.Or(q.existingConfig(k), error(&api.Error{Code: api.CodeNotFound, Text: text, Hint: hint.Config("gray set", k) + " starts one"}))
	case asked.Release != "":
		return k, "", &api.Error{Code: api.CodeNotFound, Text: fmt.Sprintf("%s has no gray release %q", k.Name, web.Printable(asked.Release)), Hint: next}
	case len(names) > 1:
		return k, "", missingValue("release", next, "%s has several gray releases, so one must be named", k.Name)
	}
	return k, names[0], nil
}

func readRelease(q *request, asked api.ConfigReleaseName, _ none) (out api.ConfigState, err error) {
	k, name, err := q.allowedRelease(asked)
	if err != nil {
		return out, err
	}
	v, err := q.Backend.Configs.Release(q.Context(), k, name)
	if v == nil {
		return out, cmp.Or(err, appconfig.ErrNoRelease)
	}
	return transfer.State(k, v), nil
}

func matchRelease(q *request, asked api.ConfigRuleMatchQuery, _ none) (out api.ConfigRuleMatch, err error) {
	k, err := q.allowedConfig(asked.ConfigName)
	if err != nil {
		return out, err
	}
	if err := q.RequireIdentifies(access.WriteConfig, k); err != nil {
		return out, err
	}
	hasRule := asked.Addresses+asked.Tag+asked.Labels != ""
	switch {
	case asked.Percent == nil && !hasRule:
		return out, missingValue("rule", "send one of addresses, tag, labels and percent", "the query has no rule")
	case asked.Percent == nil:
	case hasRule || asked.Replaces != "":
		return out, conflictingValue("percent", "leave out the others", "parameter percent cannot be combined with a rule or replaces")
	case *asked.Percent < 1 || *asked.Percent > 100:
		return out, outOfRange("percent", 100, "send a whole number", "parameter percent is %d: it must be from 1 to 100", *asked.Percent)
	default:
		return q.Backend.Listeners.Pick(q.Context(), k, *asked.Percent)
	}
	rule, err := strictRule(api.ConfigRule{Addresses: asked.Addresses, Tag: asked.Tag, Labels: asked.Labels})
	if err = cmp.Or(err, appconfig.CheckRule(rule)); err != nil {
		return out, err
	}
	return q.Backend.Listeners.Match(q.Context(), k, rule, gray.Canonical(asked.Replaces))
}

func publishRelease(q *request, name api.ConfigName, c api.ConfigReleaseChange) (out api.ConfigReleaseChanged, err error) {
	k, err := q.allowedConfig(name)
	if err != nil {
		return out, err
	}
	w := q.configWrite(c.ConfigWrite)
	if w.Rule, err = strictRule(c.Rule); err != nil {
		return out, err
	}
	if w.Syntax = appconfig.SyntaxRefuse; c.Force {
		w.Syntax = appconfig.SyntaxWarn
	}
	w.IfNumber = cmp.Or(c.IfNumber, c.Extends)
	w.Base = &appconfig.Base{Number: c.Base, Own: true, Blind: !q.showsConfig(k)}
	result, err := q.Backend.Configs.Edit(q.Context(), k, w, func(present *appconfig.Config) error {
		main, err := q.Backend.Configs.Get(q.Context(), k)
		if err != nil {
			return err
		}
		if present.Content == "" && main != nil { // an encrypted main content demands the key of a new release, too
			present.App, present.DataKey = main.App, main.DataKey
		}
		present.Type = cmp.Or(present.Type, bundle.TypeOf(k.Name))
		return editConfig(k, present, api.ConfigChange{Content: &c.Content, DataKey: c.DataKey})
	})
	out.Release = w.Rule.Name()
	out.ConfigChanged, err = q.configAfter(k, w, result, err)
	return out, err
}

// strictRule returns a rule in its usual spelling. Unlike Nacos's calls it refuses what can match no client.
func strictRule(asked api.ConfigRule) (rule appconfig.Rule, err error) {
	if asked == (api.ConfigRule{}) {
		return rule, missingValue("rule", "send one of addresses, tag and labels", "body.rule is empty")
	}
	if asked.Labels != "" {
		labels := make(map[string]string)
		for pair := range strings.SplitSeq(asked.Labels, ",") {
			if _, rest, _ := strings.Cut(pair, "\uff0c"); strings.Contains(rest, "=") {
				return rule, badValue("rule.labels", "separate labels with an ASCII comma",
					"labels has %q, with a full-width comma", web.Printable(pair))
			}
			key, value, _ := strings.Cut(pair, "=")
			if _, twice := labels[key]; twice {
				return rule, conflictingValue("rule.labels", "a client must have all labels: make a gray release for each value",
					"labels has the key %q twice", web.Printable(key))
			}
			labels[key] = value
		}
		if rule, err = appconfig.LabelRule(labels); err != nil {
			return rule, err
		}
	}
	if rule.Tag = asked.Tag; asked.Addresses == "" {
		return rule, nil
	}
	members := strings.Split(asked.Addresses, ",")
	for n, member := range members {
		member = strings.TrimSpace(member)
		if members[n], err = strictAddress(member); err != nil {
			if refusal, ok := errors.AsType[*api.Error](err); ok {
				refusal.Value = naming.Clip(member)
			}
			return rule, err
		}
	}
	rule.Addresses = strings.Join(members, ",")
	return rule, nil
}

func strictAddress(text string) (string, error) {
	if ip, err := netip.ParseAddr(text); err == nil && ip.Zone() == "" {
		return ip.Unmap().String(), nil
	}
	switch network, err := netip.ParsePrefix(text); {
	case err != nil || network.Addr().Is4In6():
		return "", badValue("rule.addresses", "name an address such as 10.0.0.7 or a network such as 10.0.0.0/24, without a port",
			"addresses has %q", web.Printable(text))
	case network != network.Masked():
		return "", badValue("rule.addresses", fmt.Sprintf("write %s for the network, or %s for the address", network.Masked(), network.Addr()),
			"addresses has %q, which is not the start of a network", text)
	default:
		return network.String(), nil
	}
}

func stopRelease(q *request, asked api.ConfigReleaseEnd, _ none) (api.ConfigReleaseChanged, error) {
	return q.endRelease(asked, q.withRollout(false, q.Backend.Configs.Stop))
}

func promoteRelease(q *request, asked api.ConfigReleaseEnd, _ none) (api.ConfigReleaseChanged, error) {
	promote := func(ctx context.Context, k naming.ServiceKey, name string, w appconfig.Write) (appconfig.Result, error) {
		w.Base = &appconfig.Base{Blind: !q.showsConfig(k)}
		w.DespiteHarm = asked.Force
		if !w.DespiteHarm {
			q.Backend.Rollouts.AwaitRound(ctx, k)
		}
		return q.Backend.Configs.Promote(ctx, k, name, w)
	}
	out, err := q.endRelease(asked, q.withRollout(true, promote))
	switch e, refused := errors.AsType[*api.Error](err); {
	case refused && e.Reason == api.ReasonUnseen:
		e.Hint = "copy what must stay into the gray release, and then add --discard " + e.Value + " (in the API: discard)"
	case refused && e.Code == api.CodeConflict && e.Reason == "" && asked.IfNumber != nil:
		e.Text = "the main content of " + e.Text
	}
	return out, err
}

func (q *request) endRelease(asked api.ConfigReleaseEnd, end releaseEnd) (out api.ConfigReleaseChanged, err error) {
	k, name, err := q.allowedRelease(asked.ConfigReleaseName)
	if err != nil {
		return out, err
	}
	w := q.configWrite(asked.ConfigWrite)
	w.IfRelease = asked.IfRelease
	result, err := end(q.Context(), k, name, w)
	if errors.Is(err, appconfig.ErrReleaseChanged) {
		return out, &api.Error{
			Code: api.CodeConflict, Reason: string(naming.RuleConflict), Field: "ifRelease",
			Text: fmt.Sprintf("version %d is not the live version of this gray release", *asked.IfRelease),
			Hint: "review the live version, and repeat the request with its number",
		}
	}
	if q.Method == http.MethodDelete { // the condition of a stop refers to the release
		w.Rule = gray.Named(name)
	}
	if asked.Release != "" || q.showsConfig(k) {
		out.Release = name
	}
	out.ConfigChanged, err = q.configAfter(k, w, result, err)
	return out, err
}

package delivery

import (
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/server/internal/config/appconfig"
)

// judge returns the result of a round for a version. certain means that the clients of all nodes are counted.
func (d *Directory) judge(v Version, sum *Summary, certain bool) api.ConfigDelivery {
	release, state := d.locate(v, sum.Last)
	switch {
	case state == api.DeliveryReplaced:
	case !certain || sum.Pending > 0:
		state = api.DeliveryPending
	case sum.Last == 0 && sum.Current == 0:
		state = api.DeliveryNotFound
	}
	audience := func(name string) api.ConfigAudience {
		return api.ConfigAudience{Release: name, Current: sum.Releases[name].Current, Pending: sum.Releases[name].Pending}
	}
	out := api.ConfigDelivery{
		ConfigVersion: api.ConfigVersion{ConfigName: api.ConfigNameOf(v.Key), Number: sum.Last},
		State:         state, Current: sum.Current, Pending: sum.Pending, Own: new(audience(release)),
	}
	for _, name := range slices.Sorted(maps.Keys(sum.Releases)) {
		if name != release {
			out.Others = append(out.Others, audience(name))
		}
	}
	return out
}

// locate returns the gray release whose clients get a version, which is empty for the main content, and the state of
// the delivery once all listeners are current. last is the newest change with which the round has compared them.
func (d *Directory) locate(v Version, last int64) (release, state string) {
	if v.Number == 0 && v.MD5 == nil {
		return "", api.DeliveryConfirmed
	}
	live, newest, err := d.store.Live(v.Key)
	switch {
	case err != nil || newest != last: // the next round knows more
		return "", api.DeliveryPending
	case v.Number > last:
		return "", api.DeliveryNotFound
	case v.Number == 0:
		return "", v.unlessOther(live.Find("").Sum.Shown())
	}
	for _, l := range live {
		if l.Number == v.Number {
			return l.Rule.Name(), v.unlessOther(l.Sum.Shown())
		}
	}
	history, err := d.store.History(v.Key)
	if err != nil || len(history) == 0 || history[0].Number > last {
		return "", api.DeliveryPending
	}
	return v.successor(history)
}

// successor is [Directory.locate] for a version that is not live. Such a version is still in effect if a later one has
// the same content. A removal or a stop is in effect until its configuration or release exists again.
func (v Version) successor(history []*appconfig.Version) (release, state string) {
	n := slices.IndexFunc(history, func(h *appconfig.Version) bool { return h.Number == v.Number })
	if n < 0 {
		return "", api.DeliveryReplaced
	}
	own := history[n]
	n = slices.IndexFunc(history, func(h *appconfig.Version) bool {
		if !h.Live {
			return false
		}
		promotesOwn := own.HasContent() && h.Action == appconfig.Promoted && h.Origin == v.Number
		return h.Rule.Name() == own.Rule.Name() || promotesOwn
	})
	switch {
	case n < 0 && !own.HasContent():
		return "", v.unlessOther("")
	case n < 0 || history[n].MD5() != own.MD5():
		return own.Rule.Name(), api.DeliveryReplaced
	}
	return history[n].Rule.Name(), v.unlessOther(own.MD5())
}

// unlessOther returns the state of a version whose clients get the content with a checksum: confirmed, or replaced if
// the caller expects another checksum.
func (v Version) unlessOther(md5 string) string {
	if v.MD5 != nil && *v.MD5 != md5 {
		return api.DeliveryReplaced
	}
	return api.DeliveryConfirmed
}

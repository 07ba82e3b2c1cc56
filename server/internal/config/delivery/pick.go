package delivery

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/config/watch"
)

// localAddresses counts the present listeners at each address. It includes a client between two long polls, with the
// count 0, because each gray publication ends the polls of the picked clients.
func (d *Directory) localAddresses(_ context.Context, k naming.ServiceKey) (map[string]int, error) {
	counts := make(map[string]int)
	_, err := d.store.Listeners(k, func(l *watch.Listener) {
		address := l.Address
		if ip, err := netip.ParseAddr(address); err == nil {
			address = ip.Unmap().String()
		}
		if l.Absence == nil {
			counts[address]++
		} else if l.BetweenPolls() {
			counts[address] = max(counts[address], 0)
		}
	})
	return counts, err
}

// Pick returns an address rule for a share of the present listeners on all nodes, with those that it would select.
// The rule extends that of the live release for addresses.
func (d *Directory) Pick(ctx context.Context, k naming.ServiceKey, percent int) (api.ConfigRuleMatch, error) {
	if err := d.log.WaitConsistent(ctx); err != nil {
		return api.ConfigRuleMatch{}, err
	}
	live, _, err := d.store.Live(k)
	if err != nil {
		return api.ConfigRuleMatch{}, err
	}
	answers, missing := d.addresses.AskAll(ctx, fanout.Timeout, k)
	counts := make(map[string]int)
	for _, a := range answers {
		for address, n := range a.Value {
			counts[address] += n
		}
	}
	usable := slices.DeleteFunc(slices.Sorted(maps.Keys(counts)), func(address string) bool {
		return address == "" || gray.Unmatchable(gray.Rule{Addresses: address}) != "" || strings.ContainsAny(address, ",/")
	})
	picked, err := pick(k, usable, percent, live.Find(gray.BetaName))
	if err != nil {
		return api.ConfigRuleMatch{}, err
	}
	match, selected := api.ConfigRuleMatch{Picked: &picked, Missing: missing}, gray.Selector(gray.Rule{Addresses: picked.Addresses})
	for address, n := range counts {
		match.Listeners += max(n, 1)
		if selected(&gray.Client{Address: address}) {
			match.Selected += max(n, 1)
		}
	}
	return match, nil
}

// pick adds addresses to those of a release, which may be zero, until they are a share of all. Their order is that of
// a hash, so that a share is the same each time, and is not one subnet.
func pick(k naming.ServiceKey, all []string, percent int, live gray.Live) (api.PickedAddresses, error) {
	if len(all) == 0 {
		return api.PickedAddresses{}, &api.Error{
			Code: api.CodeConflict, Reason: string(naming.RuleRequired), Field: "percent",
			Text: k.Name + " has no listener, so there is no share to pick",
			Hint: "start its clients, or select them by an address, a tag or a label",
		}
	}
	selected, wanted := gray.Selector(live.Rule), max(1, (len(all)*percent+50)/100)
	others := slices.DeleteFunc(slices.Clone(all), func(address string) bool {
		return live.Number != 0 && selected(&gray.Client{Address: address})
	})
	has := len(all) - len(others)
	if has > wanted {
		const text = "the live gray release has %d of the %d addresses of listeners, and %d%% would drop some of them"
		return api.PickedAddresses{}, &api.Error{
			Code: api.CodeConflict, Reason: string(naming.RuleConflict), Field: "percent",
			Text: fmt.Sprintf(text, has, len(all), percent),
			Hint: fmt.Sprintf("ask for at least %d%%, or first run %s %s",
				(200*has-100+2*len(all)-1)/(2*len(all)), hint.Config("gray stop", k), gray.BetaName),
		}
	}
	ranks := make(map[string][]byte, len(others))
	for _, address := range others {
		sum := sha256.Sum256([]byte(k.String() + " " + address))
		ranks[address] = sum[:]
	}
	slices.SortFunc(others, func(a, b string) int { return bytes.Compare(ranks[a], ranks[b]) })
	added := slices.Sorted(slices.Values(others[:wanted-has]))
	addresses := strings.Trim(live.Rule.Addresses+","+strings.Join(added, ","), ",")
	return api.PickedAddresses{Addresses: addresses, Count: wanted, Of: len(all), Extends: live.Number}, nil
}

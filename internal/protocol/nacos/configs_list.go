package nacos

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"rollcall/naming"
)

// pollSize is the number of configurations in one long poll, as in the Java client. Nacos refuses more than 10,000.
const pollSize = 3000

// listing is the last list of a tenant.
type listing struct {
	stamps map[naming.ServiceKey]string // nil: there was none
	sums   map[naming.ServiceKey]string // as listeners know them; those of encrypted contents are not their stamps
}

func searchConfigs[T any](call Call, d dialect, search, tenant, group string) list[T] {
	query := d.configForm(tenant, naming.ServiceKey{Group: group})
	query.Set("search", search)
	if d == v3 {
		call = retryBusy(call)
	}
	return list[T]{New(call), d.pick(configsV1, configsV3+"/list"), query, pageSize}
}

// List returns the configurations, each with a stamp that changes with its content. The first list is complete.
// Later ones download no contents while nothing changes, and can miss a configuration while others come or go.
func (r *Reader) List(ctx context.Context) (map[naming.ServiceKey]string, error) {
	var all map[naming.ServiceKey]string
	err := r.client.either(func(d dialect) error {
		all = make(map[naming.ServiceKey]string)
		for n, tenant := range d.tenants(r.namespace) {
			if err := r.listTenant(ctx, d, tenant, &r.last[n]); err != nil {
				return err
			}
			for k, stamp := range r.last[n].stamps {
				if all[k] != stamp {
					stamp += all[k] // two contents get a stamp that neither has
				}
				all[k] = stamp
			}
		}
		return nil
	})
	if err != nil {
		return nil, listFault("configurations", err)
	}
	return all, nil
}

func (r *Reader) listTenant(ctx context.Context, d dialect, tenant string, last *listing) (err error) {
	key := func(c Config) naming.ServiceKey {
		return naming.ServiceKey{Namespace: r.namespace, Group: cmp.Or(c.GroupName, c.Group), Name: c.DataID}
	}
	call := r.client.call
	if d == v3 {
		call = inTurn(r.transport.Server, call)
	}
	var rows []Config
	switch l := searchConfigs[Config](call, d, "accurate", tenant, r.group); {
	case last.stamps == nil:
		rows, err = l.all(ctx, func(c Config) any { return key(c) })
	case d == v1 && r.refresh(ctx, l, tenant, last):
		return nil
	default:
		rows, _, _, err = l.pass(ctx)
	}
	if err != nil {
		return err
	}
	last.stamps = make(map[naming.ServiceKey]string, len(rows))
	for _, c := range rows {
		last.stamps[key(c)] = d.stamp(c)
	}
	last.sums = maps.Clone(last.stamps)
	return nil
}

// refresh updates a list of v1 without its pages, which have all contents, and reports whether that was possible.
// A page beyond the end has the count, and a poll finds changes and removals. If the count is the same and nothing was
// removed, nothing was added.
func (r *Reader) refresh(ctx context.Context, l list[Config], tenant string, last *listing) bool {
	if _, total, err := l.page(ctx, len(last.sums)/l.size+2); err != nil || total != len(last.sums) {
		return false
	}
	for part := range slices.Chunk(slices.SortedFunc(maps.Keys(last.sums), naming.ServiceKey.Compare), pollSize) {
		changed, err := r.poll(ctx, tenant, part, last.sums, false)
		if err != nil {
			return false
		}
		for _, k := range changed {
			c, err := r.detail(ctx, v1, tenant, k)
			if err != nil || c.DataID == "" {
				return false
			}
			last.stamps[k], last.sums[k] = c.Stamp, c.Stamp
			if c.decrypted() {
				last.sums[k] = c.MD5
			}
		}
	}
	return true
}

// Changed waits until configurations have other checksums than known, for about ten seconds at most, and
// returns some of them. The error is [errors.ErrUnsupported] if the server has no long polls.
func (r *Reader) Changed(ctx context.Context, known map[naming.ServiceKey]string) ([]naming.ServiceKey, error) {
	tenants, second := v1.tenants(r.namespace), r.last[1]
	if len(tenants) > 1 && r.client.api.Load() == 0 { // there was no list
		_ = r.listTenant(ctx, v1, tenants[1], &second) // Nacos 3 refuses it, and has one tenant
	}
	byTenant := make(map[string][]naming.ServiceKey)
	for _, k := range slices.SortedFunc(maps.Keys(known), naming.ServiceKey.Compare) {
		tenant := tenants[0]
		if second.stamps[k] != "" && r.last[0].stamps[k] == "" {
			tenant = tenants[1]
		}
		byTenant[tenant] = append(byTenant[tenant], k)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	var first sync.Once
	var changed []naming.ServiceKey
	var failure error
	for tenant, keys := range byTenant {
		for part := range slices.Chunk(keys, pollSize) {
			wg.Go(func() {
				if keys, err := r.poll(ctx, tenant, part, known, true); err != nil || len(keys) > 0 {
					first.Do(func() { changed, failure = keys, err })
					cancel()
				}
			})
		}
	}
	wg.Wait()
	return changed, failure
}

// poll returns those of the keys whose checksums differ at the server. Nacos 3 serves it without the rest of v1.
func (r *Reader) poll(
	ctx context.Context, tenant string, keys []naming.ServiceKey, sums map[naming.ServiceKey]string, wait bool,
) (changed []naming.ServiceKey, err error) {
	var lines strings.Builder
	for _, k := range keys {
		_, _ = lines.WriteString(k.Name + "\x02" + k.Group + "\x02" + sums[k] + "\x02" + tenant + "\x01")
	}
	// Nacos checks the permission for tenant and group.
	form := url.Values{"Listening-Configs": {lines.String()}, "tenant": {tenant}, "group": {r.group}}
	var text []byte
	err = r.transport.Call(ctx, http.MethodPost, configsV1+"/listener", form, &text,
		"Long-Pulling-Timeout", "10000", "Long-Pulling-Timeout-No-Hangup", strconv.FormatBool(!wait))
	if err != nil {
		return nil, err
	}
	answer, err := url.QueryUnescape(strings.TrimSpace(string(text)))
	for line := range strings.SplitSeq(answer, "\x01") {
		if f := strings.Split(line, "\x02"); len(f) >= 2 {
			changed = append(changed, naming.ServiceKey{Namespace: r.namespace, Group: f[1], Name: f[0]})
		} else if line != "" {
			return nil, errNoList
		}
	}
	return changed, err
}

package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"rollcall/naming"
)

// nacosPollSize is the number of configurations in one long poll, as in the Java client. Nacos refuses more than 10,000.
const nacosPollSize = 3000

// Changed waits until configurations have other checksums than known, for about ten seconds at most, and
// returns some of them. The error is [errors.ErrUnsupported] if the server has no long polls.
func (r *NacosReader) Changed(ctx context.Context, known map[naming.ServiceKey]string) ([]naming.ServiceKey, error) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	type result struct {
		keys []naming.ServiceKey
		err  error
	}
	parts := slices.Collect(slices.Chunk(slices.Collect(maps.Keys(known)), nacosPollSize))
	results := make(chan result, len(parts))
	for _, part := range parts {
		wg.Go(func() {
			keys, err := r.poll(ctx, part, known)
			results <- result{keys, err}
		})
	}
	for range parts {
		if first := <-results; notServed(first.err) {
			return nil, fmt.Errorf("%w: %w", errors.ErrUnsupported, first.err)
		} else if first.err != nil || len(first.keys) > 0 {
			return first.keys, deniedByNacos(first.err)
		}
	}
	return nil, nil
}

func (r *NacosReader) poll(ctx context.Context, keys []naming.ServiceKey, sums map[naming.ServiceKey]string) (changed []naming.ServiceKey, err error) {
	var list strings.Builder
	for _, k := range keys {
		_, _ = list.WriteString(k.Name + "\x02" + k.Group + "\x02" + sums[k] + "\x02" + r.tenant() + "\x01")
	}
	form := url.Values{"Listening-Configs": {list.String()}, "tenant": {r.tenant()}} // Nacos checks the right to tenant
	var text []byte
	if err := r.admin.call(ctx, http.MethodPost, nacosConfigsV1+"/listener", form, &text, "Long-Pulling-Timeout", "10000"); err != nil {
		return nil, err
	}
	lines, err := url.QueryUnescape(strings.TrimSpace(string(text)))
	for line := range strings.SplitSeq(lines, "\x01") {
		if f := strings.Split(line, "\x02"); len(f) >= 2 {
			changed = append(changed, naming.ServiceKey{Namespace: r.namespace, Group: f[1], Name: f[0]})
		}
	}
	return changed, err
}

// ChangedNacosConfigs waits until configurations of a Nacos server have other checksums than known, but not
// for more than ten seconds, and calls fn for each.
func (c *Admin) ChangedNacosConfigs(ctx context.Context, namespace string, known map[naming.ServiceKey]string, fn func(naming.ServiceKey, NacosConfig)) error {
	r := c.NacosReader(namespace)
	changed, err := r.Changed(ctx, known)
	if err != nil {
		return err
	}
	for _, k := range changed {
		one, err := r.Read(ctx, k)
		if notServed(err) { // 3.x serves long polls without the other old paths
			r.v3 = true
			one, err = r.Read(ctx, k)
		}
		if err != nil {
			return err
		}
		fn(k, one)
	}
	return nil
}

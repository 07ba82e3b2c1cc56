package linkconfig

import (
	"context"
	"fmt"

	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/admin"
	"rollcall/naming"
)

// readers reach the configurations of one namespace, by side. Both use the Nacos API. list comes first, and must not
// overlap with other calls.
type readers [2]reader

// reader reaches one side. Errors have its address, because both sites show them, and "here" is wrong at one.
type reader struct {
	*published.Reader
	address string
}

func (c Config) newReaders(admins [2]*admin.Client, namespace string) readers {
	return readers{
		link.Here:  {published.NewReader(admins[link.Here], namespace), c.Here},
		link.There: {published.NewReader(admins[link.There], namespace), c.there()},
	}
}

func (r readers) inGroup(group string) readers {
	for side := range r {
		r[side].Reader = r[side].InGroup(group)
	}
	return r
}

func (r reader) read(ctx context.Context, k naming.ServiceKey) (admin.NacosConfig, error) {
	c, err := r.Read(ctx, k)
	if err != nil {
		err = fmt.Errorf("%w (at %s)", err, r.address)
	}
	return c, err
}

// list returns the configurations of both sides with their stamps. A stamp is empty if the side lacks the
// configuration or does not tell.
func (r readers) list(ctx context.Context) (map[naming.ServiceKey][2]string, error) {
	all := make(map[naming.ServiceKey][2]string)
	for side, reader := range r {
		listed, err := reader.List(ctx)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", reader.address, err)
		}
		for k, stamp := range listed {
			stamps := all[k]
			stamps[side] = stamp
			all[k] = stamps
		}
	}
	return all, nil
}

// same reports whether two stamps prove equal contents.
func same(stamps [2]string) bool { return stamps[0] != "" && stamps[0] == stamps[1] }

func (r readers) read(ctx context.Context, k naming.ServiceKey) (both [2]admin.NacosConfig, err error) {
	for side, reader := range r {
		if both[side], err = reader.read(ctx, k); err != nil {
			return both, err
		}
	}
	return both, nil
}

// write publishes with compare-and-set. It returns false and no error if another writer came first.
func (r readers) write(ctx context.Context, to link.Side, k naming.ServiceKey, c admin.NacosConfig, before string) (bool, error) {
	failure := r[to].CompareAndSet(ctx, k, c, before)
	if failure == nil {
		return true, nil
	}
	if now, err := r[to].Read(ctx, k); err == nil && now.Checksum() != before {
		return false, nil
	}
	return false, fmt.Errorf("%w (at %s)", failure, r[to].address)
}

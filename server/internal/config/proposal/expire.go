package proposal

import (
	"context"
	"errors"
	"strings"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

const cleanInterval = 10 * time.Minute

// smallest is the number of bytes that a proposal counts for at least.
const smallest = 16 << 10

// Run runs on each node. Of equal deletions one succeeds.
func (s *Store) Run(ctx context.Context) {
	ticker := time.NewTicker(cleanInterval)
	defer ticker.Stop()
	var orphans map[string]bool
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		var err error
		if orphans, err = s.clean(ctx, orphans); err != nil {
			s.log.Debug("delete expired proposals", "err", err) // other parts report that writes fail
		}
	}
}

// clean deletes the expired proposals, and the versions that had no proposal in the previous pass either. It returns
// the names of the other versions without a proposal, which may be about to get one.
func (s *Store) clean(ctx context.Context, previous map[string]bool) (orphans map[string]bool, _ error) {
	tx, err := s.records.Current(ctx)
	if err != nil {
		return nil, err
	}
	for _, p := range s.stored() {
		if !p.expired() {
			continue
		}
		if err := s.delete(ctx, tx, p); err != nil {
			return nil, err
		}
	}
	orphans = make(map[string]bool)
	for _, r := range s.records.Records(naming.ServiceKey{}, appconfig.CollectionProposed) {
		id, _, _ := strings.Cut(r.Name, "/")
		switch {
		case s.records.Record(recordKey(id)).Version != 0:
		case !previous[r.Name]:
			orphans[r.Name] = true
		default:
			if err := tx.Update(ctx, consistency.Update{RecordKey: r.RecordKey, Delete: true}); err != nil {
				return nil, err
			}
		}
	}
	return orphans, nil
}

// delete removes all records of a proposal in one write, unless another node has done so.
func (s *Store) delete(ctx context.Context, tx *consistency.Tx, p *proposal) error {
	u := p.unchanged()
	u.Delete, u.With = true, []consistency.Update{{RecordKey: p.progressKey(), Delete: true}}
	for n := range p.Items {
		k := consistency.RecordKey{Collection: appconfig.CollectionProposed, Name: p.versionName(n)}
		u.With = append(u.With, consistency.Update{RecordKey: k, Delete: true})
	}
	err := tx.Update(consistency.WithActor(ctx, ""), u)
	if errors.Is(err, consistency.ErrConflict) {
		return nil
	}
	return err
}

func (p *proposal) bytes() (sum int64) {
	for _, i := range p.Items {
		sum += i.Bytes
	}
	return max(sum, smallest)
}

// displacedBy returns the oldest closed proposals that must be deleted for a new one to fit into the quota.
func (s *Store) displacedBy(next *proposal) (displaced []*proposal, _ error) {
	size, limit := s.configs.Usage()
	stored := s.stored()
	for _, p := range stored {
		size += p.bytes()
	}
	size += next.bytes()
	for _, p := range stored {
		if size > limit && (p.expired() || !s.pending(p)) {
			displaced, size = append(displaced, p), size-p.bytes()
		}
	}
	if size > limit {
		return nil, overLimit(naming.RuleQuota, limit,
			"reject other proposals, remove configurations first, or start the nodes with a larger --appconfig-limit",
			"the live configurations, the open proposals and this one would have %d bytes: the limit is %d", size, limit)
	}
	return displaced, nil
}

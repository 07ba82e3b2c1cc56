package appconfig

import (
	"context"
	"errors"
	"fmt"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
)

// A cluster that has lost its disks looks like a new one, but its clients delete their copy of a configuration when it
// answers that there is none. The difference is a listener that presents a checksum. From then on, all nodes tell clients
// to retry, until a restore or the first publication. What Dubbo writes by itself does not count as one.

var errLost = fmt.Errorf("%w: clients have configurations that this cluster has never stored, so it may have lost its data: "+
	"see `rollcall status`", consistency.ErrNotReady)

// lostRecord names the record that tells all nodes about such a listener. Its value names the configuration.
func lostRecord() consistency.RecordKey {
	return consistency.RecordKey{Collection: consistency.CollectionRecovery, Name: "configurations-lost"}
}

// Lost returns the record with which a restore says that it has left out a configuration.
func Lost(name string) consistency.Record {
	return consistency.Record{RecordKey: lostRecord(), Value: []byte(name)}
}

// unused reports whether the cluster has never stored a configuration, and has not been restored. The data key
// outlasts all configurations, but legacy ones have none.
func (s *Store) unused() bool {
	if s.records.Record(consistency.DataKeyRecord()).Version != 0 || s.records.Record(consistency.RestoredRecord()).Version != 0 {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.entries)+len(s.sealed) == 0
}

// noteUnknown notes that a listener has the content of a configuration that is not stored.
func (s *Store) noteUnknown(ctx context.Context, k naming.ServiceKey) error {
	if !s.unused() || s.lost() != "" {
		return nil
	}
	u := consistency.Update{RecordKey: lostRecord(), Value: []byte(recordKey(k).Name), IfVersion: new(uint64)}
	u.With = []consistency.Update{{RecordKey: consistency.DataKeyRecord(), IfVersion: new(uint64)}} // a publication makes it first
	if err := s.write(ownWork(ctx), s.records.Direct(), u); !errors.Is(err, consistency.ErrConflict) {
		return err
	}
	return nil // another listener, or a publication, was first
}

// lost returns the name of a configuration which shows that the data may be lost; "" if there is no such evidence.
func (s *Store) lost() string { return string(s.records.Record(lostRecord()).Value) }

// endLoss returns the updates with which the write of a configuration ends that state.
func (s *Store) endLoss(k naming.ServiceKey) []consistency.Update {
	if s.lost() == "" || quirks.WrittenByDubbo(k) {
		return nil
	}
	return []consistency.Update{{RecordKey: lostRecord(), Delete: true}}
}

// refuseIfLost takes as long as [Store.certain] to return its error, for the same reason.
func (s *Store) refuseIfLost(ctx context.Context) error {
	if s.lost() == "" {
		return nil
	}
	select {
	case <-time.After(certainty):
	case <-ctx.Done():
	}
	return errLost
}

// ReportLost sets or clears the problem of a cluster that may have lost its configurations.
func (s *Store) ReportLost() {
	if name := s.lost(); name != "" {
		problem.ConfigsLost.Raise(s.log, problem.Self(), "name", name)
	} else {
		problem.ConfigsLost.Set(s.log, problem.Self(), nil)
	}
}

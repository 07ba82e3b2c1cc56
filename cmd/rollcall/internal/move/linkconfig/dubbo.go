package linkconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/admin"
	"rollcall/internal/problem"
	"rollcall/internal/protocol/namingform"
	"rollcall/internal/protocol/quirks"
	"rollcall/internal/system/pause"
	"rollcall/naming"
)

// metadataWait is the time after which missing remote metadata is a fault, and the pause between further attempts.
const metadataWait = 30 * time.Second

var (
	errNoNames    = fmt.Errorf("%w: it is no list of Dubbo applications", admin.ErrConfigRefused)
	errNoMetadata = errors.New("neither side has it in this namespace, which must be that of Dubbo's metadata center too")
)

// metadata is a configuration with remote metadata, and the side that needs it.
type metadata struct {
	key, service naming.ServiceKey
	to           link.Side
}

// wait is the state of metadata that is not copied yet.
type wait struct{ since, retryAt time.Time }

// exchange is the session for the configurations of Dubbo.
func (t *Task) exchange(ctx context.Context, admins [2]*admin.Client, done func()) error {
	lists := t.cfg.newReaders(admins, t.namespace).inGroup(quirks.DubboMappingGroup)
	for ctx.Err() == nil {
		began := time.Now()
		stamps, err := lists.list(ctx)
		if err != nil {
			return err
		}
		rest := nacosimport.ListPause(time.Since(began))
		t.mu.Lock()
		if t.readers == (readers{}) {
			close(t.opened)
		}
		t.readers = lists.inGroup("") // a list must not overlap with the reads of BeforeCopy
		t.mu.Unlock()
		if err := cmp.Or(t.retryMetadata(ctx, lists, admins[link.Here]), t.mergeAll(ctx, lists, stamps)); err != nil {
			return err
		}
		done()
		pause.For(ctx, rest)
	}
	return nil
}

// merged is the result of a merge, which is valid while the mapping has these stamps.
type merged struct {
	stamps  [2]string
	refused bool
	retryAt time.Time // zero: only a change of the mapping can change the result
}

// mergeAll merges the mappings that differ, unless it has done so since their last change.
func (t *Task) mergeAll(ctx context.Context, r readers, stamps map[naming.ServiceKey][2]string) error {
	maps.DeleteFunc(t.merged, func(k naming.ServiceKey, m merged) bool {
		return stamps[k] != m.stamps || !m.retryAt.IsZero() && time.Now().After(m.retryAt)
	})
	for k, s := range stamps {
		if _, done := t.merged[k]; done || same(s) {
			continue
		}
		sums, err := t.merge(ctx, r, k)
		switch {
		case errors.Is(err, admin.ErrConfigRefused):
			m := merged{stamps: s, refused: true}
			if !errors.Is(err, errNoNames) || s == [2]string{} {
				m.retryAt = time.Now().Add(longestPause)
			}
			t.merged[k] = m
			line := fmt.Errorf("%s in group %s is %w", k.Name, k.Group, err)
			problem.LinkConfigRefused.Set(t.log, problem.Config(k), line, "reason", err)
		case err != nil:
			return fmt.Errorf("%s in group %s: %w", k.Name, k.Group, err)
		case sums != [2]string{}:
			t.merged[k] = merged{stamps: sums}
		}
	}
	problem.LinkConfigRefused.EndIf(t.log, func(s problem.Subject) bool {
		return s == problem.Config(s.Key) && s.Key.Namespace == t.namespace && !t.merged[s.Key].refused
	})
	return nil
}

// merge adds to a mapping at each side the applications that only the other has. It returns the resulting checksums.
func (t *Task) merge(ctx context.Context, r readers, k naming.ServiceKey) (sums [2]string, err error) {
	both, err := r.read(ctx, k)
	if err != nil {
		return sums, err
	}
	for _, to := range t.cfg.targets() {
		added, err := lacking(both[to].Content, both[to.Other()].Content)
		if err != nil {
			return sums, err
		}
		if len(added) == 0 {
			continue
		}
		next := both[to]
		next.Content = strings.TrimPrefix(next.Content+","+strings.Join(added, ","), ",")
		written, err := r.write(ctx, to, k, next, both[to].Checksum())
		if !written {
			return sums, err // after a conflict, the next round continues
		}
		both[to] = next
	}
	return [2]string{both[link.Here].Checksum(), both[link.There].Checksum()}, nil
}

// lacking returns the applications that the mapping other has, and own does not.
func lacking(own, other string) ([]string, error) {
	if other == "" || other == own {
		return nil, nil
	}
	have, ownOK := quirks.DubboApplications(own)
	names, otherOK := quirks.DubboApplications(other)
	if !otherOK || !ownOK && own != "" {
		return nil, errNoNames
	}
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(have, name) }), nil
}

// BeforeCopy creates the remote metadata of Dubbo instances at a side. What it cannot create before ctx ends is left to Run.
func (t *Task) BeforeCopy(ctx context.Context, svc naming.ServiceKey, copies []*naming.Instance, to link.Side) {
	if !slices.Contains(t.cfg.targets(), to) {
		return
	}
	needed := make(map[metadata]bool)
	for _, i := range copies {
		if k, ok := quirks.DubboMetadataOf(svc, i.Pack()); ok {
			needed[metadata{k, svc, to}] = true
		}
	}
	for m := range needed {
		if t.awaitMetadata(ctx, m) {
			continue
		}
		t.mu.Lock()
		t.missing[m] = wait{since: time.Now()}
		t.mu.Unlock()
	}
}

// awaitMetadata makes one attempt as soon as the task is connected, and reports whether the metadata is in place.
func (t *Task) awaitMetadata(ctx context.Context, m metadata) bool {
	select {
	case <-t.opened:
	case <-ctx.Done():
		return false
	}
	t.mu.Lock()
	r := t.readers
	t.mu.Unlock()
	return r.createMetadata(ctx, m) == nil
}

// retryMetadata creates the metadata that BeforeCopy has left, for as long as an instance needs it.
func (t *Task) retryMetadata(ctx context.Context, r readers, here *admin.Client) error {
	t.mu.Lock()
	missing := maps.Clone(t.missing)
	t.mu.Unlock()
	for m, w := range missing {
		if time.Now().Before(w.retryAt) {
			continue
		}
		var line error
		err := r.createMetadata(ctx, m)
		switch {
		case err == nil:
		case !errors.Is(err, errNoMetadata) && !errors.Is(err, admin.ErrConfigRefused):
			return fmt.Errorf("%s in group %s: %w", m.key.Name, m.key.Group, err)
		case time.Since(w.since) < metadataWait:
			continue
		case m.needed(ctx, here):
			line = fmt.Errorf("the Dubbo metadata of %s, revision %s, is not copied %s: %w",
				m.key.Name, m.key.Group, m.to, err)
		}
		about := problem.Subject{Name: m.key.Group, Key: m.service, Source: m.to.String()}
		problem.LinkDubboMetadata.Set(t.log, about, line, "reason", err)
		t.mu.Lock()
		if line == nil {
			delete(t.missing, m)
		} else {
			t.missing[m] = wait{w.since, time.Now().Add(metadataWait)}
		}
		t.mu.Unlock()
	}
	return nil
}

// needed reports whether an instance may still have the revision. The list here has the instances of both sides.
func (m metadata) needed(ctx context.Context, here *admin.Client) bool {
	list, err := here.Instances(ctx, m.service, "", false)
	return err != nil || slices.ContainsFunc(list.Hosts, func(i namingform.ListedInstance) bool {
		k, remote := quirks.DubboMetadataOf(m.service, &naming.Registration{Metadata: naming.MetadataOf(i.Metadata)})
		return remote && k == m.key
	})
}

// createMetadata copies metadata to a side that lacks it.
func (r readers) createMetadata(ctx context.Context, m metadata) error {
	present, err := r[m.to].read(ctx, m.key)
	if err != nil || present.Content != "" {
		return err
	}
	source, err := r[m.to.Other()].read(ctx, m.key)
	if err != nil || source.Content == "" {
		return cmp.Or(err, errNoMetadata)
	}
	_, err = r.write(ctx, m.to, m.key, source, "")
	return err
}

package events

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
)

const (
	maxEvents    = 32768
	maxBytes     = 9 << 20 // leaves 1 MB for the queue and the rounding of allocations
	entryBytes   = 168     // of an entry without its facts, with its share of the indexes
	serviceShare = 256     // newest events of a service that a busier service cannot displace
	mergeTime    = 10 * time.Minute
)

// facts are the texts of an event, joined by separator to save memory. Events with the same facts are equal.
type facts string

const separator = "\xff" // never part of valid UTF-8

// texts returns the fields that facts consist of. Those of the service and the instance are first.
func texts(e *api.Event) [12]*string {
	return [...]*string{
		&e.Namespace, &e.Group, &e.Service, &e.Cluster, &e.Address,
		(*string)(&e.Kind), &e.Cause, &e.Actor, &e.Text, (*string)(&e.TextMessage), &e.Old, &e.New,
	}
}

// The number of texts that name a service, and an instance.
const serviceTexts, instanceTexts = 3, 5

func factsOf(e *api.Event) facts {
	var parts [12]string
	for n, text := range texts(e) {
		parts[n] = strings.ToValidUTF8(*text, "?")
	}
	joined := strings.Join(parts[:], separator)
	if e.DataID == "" {
		return facts(joined)
	}
	// Only the events of configurations pay for these fields.
	return facts(strings.Join([]string{
		joined, strings.ToValidUTF8(e.DataID, "?"), strings.ToValidUTF8(e.Release, "?"),
		strconv.FormatInt(e.Version, 10), strconv.FormatInt(e.Origin, 10), strconv.FormatBool(e.Broken),
	}, separator))
}

// unpack sets the texts of an event, and the version of a configuration.
func (f facts) unpack(e *api.Event) {
	rest := string(f)
	for _, text := range texts(e) {
		*text, rest, _ = strings.Cut(rest, separator)
	}
	var version, origin string
	for _, text := range [...]*string{&e.DataID, &e.Release, &version, &origin} {
		*text, rest, _ = strings.Cut(rest, separator)
	}
	if e.Version, e.Origin, e.Broken = 0, 0, rest == "true"; e.DataID != "" {
		e.Version, _ = strconv.ParseInt(version, 10, 64) // factsOf has written them
		e.Origin, _ = strconv.ParseInt(origin, 10, 64)
	}
}

// head returns the first n texts, with their separators.
func (f facts) head(n int) string {
	end := 0
	for range n {
		end += strings.Index(string(f[end:]), separator) + 1
	}
	return string(f[:end])
}

// subject returns the instance of the facts, or all of them if they name no address.
func (f facts) subject() facts {
	if instance := f.head(instanceTexts); !strings.HasSuffix(instance, separator+separator) {
		return facts(instance)
	}
	return f
}

// position orders events.
type position struct {
	Time int64  `json:"time"` // nanoseconds since 1970
	ID   uint64 `json:"id"`
}

func positionOf(e *api.Event) position { return position{e.Time.UnixNano(), parseID(e.ID)} }

func (p position) compare(o position) int {
	return cmp.Or(cmp.Compare(p.Time, o.Time), cmp.Compare(p.ID, o.ID))
}

// entry is an event in memory. A merged one has the position of its last occurrence.
type entry struct {
	position
	facts         facts
	first         int64
	heartbeat     int64 // 0: not known
	count         int
	late, removal bool
}

func (x *entry) bytes() int { return entryBytes + len(x.facts) }

func (x *entry) event(node string) api.Event {
	e := api.Event{ID: formatID(x.ID), Time: time.Unix(0, x.Time).UTC(), Node: node, Count: x.count, Late: x.late}
	x.facts.unpack(&e)
	if x.count > 1 {
		e.First = time.Unix(0, x.first).UTC()
	}
	if x.heartbeat != 0 {
		e.LastHeartbeat = time.Unix(0, x.heartbeat).UTC()
	}
	return e
}

// store has the events in memory.
type store struct {
	entries []*entry // oldest first
	byID    map[uint64]*entry
	newest  map[facts]*entry // by [facts.subject]
	bytes   int
	since   int64 // start of the stored period
	seed    maphash.Seed
}

// search returns the index of the first entry that is not before a position.
func (s *store) search(p position) int {
	n, _ := slices.BinarySearchFunc(s.entries, p, func(x *entry, p position) int { return x.compare(p) })
	return n
}

// add stores an event, and merges an equal one into it, unless an operator has caused it, it is a
// version, or the instance had another event in between. It returns nil if the event is known.
func (s *store) add(e *api.Event) *entry {
	x := &entry{position: positionOf(e), facts: factsOf(e), count: max(e.Count, 1), late: e.Late, removal: e.Kind.Removal()}
	if s.byID[x.ID] != nil {
		return nil
	}
	if x.first = x.Time; !e.LastHeartbeat.IsZero() {
		x.heartbeat = e.LastHeartbeat.UnixNano()
	}
	equal := s.newest[x.facts.subject()]
	if equal != nil && equal.facts == x.facts && !byOperator(e) && e.DataID == "" && equal.Time <= x.Time && x.Time-equal.first <= int64(mergeTime) {
		x.first, x.count = equal.first, x.count+equal.count
		n := s.search(equal.position)
		s.entries = slices.Delete(s.entries, n, n+1)
		s.forget(equal)
	}
	s.entries = slices.Insert(s.entries, s.search(x.position), x)
	s.byID[x.ID], s.newest[x.facts.subject()] = x, x
	if s.bytes += x.bytes(); len(s.entries) > maxEvents || s.bytes > maxBytes {
		s.evict()
	}
	return x
}

func byOperator(e *api.Event) bool {
	return e.Cause == consistency.CauseOperator.String() || e.Kind == api.EventDrained || e.Kind == api.EventUndrained
}

func (s *store) forget(x *entry) {
	s.bytes -= x.bytes()
	delete(s.byID, x.ID)
	if s.newest[x.facts.subject()] == x {
		delete(s.newest, x.facts.subject())
	}
}

// rank is the order in which entries are evicted.
type rank uint8

const (
	beyondShare rank = iota // older than the newest serviceShare events of its service
	ordinary
	lastRemoval // of an instance; these may fill half of the store
)

// evict frees an eighth of the store: the lowest rank first, and the oldest within a rank.
func (s *store) evict() {
	ranks, left := s.ranks(), len(s.entries)
	for _, lowest := range []rank{beyondShare, ordinary} {
		for n, x := range s.entries {
			if left <= maxEvents*7/8 && s.bytes <= maxBytes*7/8 {
				break
			}
			if ranks[n] != lowest {
				continue
			}
			s.forget(x)
			s.entries[n], left = nil, left-1
			if lowest == ordinary {
				s.since = max(s.since, x.Time)
			}
		}
	}
	s.entries = slices.DeleteFunc(s.entries, func(x *entry) bool { return x == nil })
	// Maps grow under constant deletion and insertion.
	s.byID, s.newest = make(map[uint64]*entry, left), make(map[facts]*entry, left)
	for _, x := range s.entries {
		s.byID[x.ID], s.newest[x.facts.subject()] = x, x
	}
}

func (s *store) ranks() []rank {
	ranks := make([]rank, len(s.entries))
	ofService, removed := make(map[uint64]int32), make(map[uint64]bool)
	removedBytes := 0
	for n, x := range slices.Backward(s.entries) {
		if x.removal && len(removed) < maxEvents/2 && removedBytes < maxBytes/2 {
			if instance := maphash.String(s.seed, x.facts.head(instanceTexts)); !removed[instance] {
				removed[instance], ranks[n] = true, lastRemoval
				removedBytes += x.bytes()
				continue
			}
		}
		service := maphash.String(s.seed, x.facts.head(serviceTexts))
		if ofService[service]++; ofService[service] <= serviceShare {
			ranks[n] = ordinary
		}
	}
	return ranks
}

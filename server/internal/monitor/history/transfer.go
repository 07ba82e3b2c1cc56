package history

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sort"
	"time"

	"rollcall/internal/problem"
	"rollcall/internal/system/durable"
	"rollcall/naming"
)

const (
	pageSize = 500 // services

	// The time from one save to the next: without a change, with one, and with a new service.
	idleSaveInterval    = time.Hour
	saveInterval        = 5 * time.Minute
	savePausePerService = 10 * time.Millisecond
)

// page is a part of the history, as a peer sends it and as the file has it. Its encoding is gob, which unlike JSON
// has structs as keys; fields can be added. The first page also has what belongs to no service.
type page struct {
	Began, Saved time.Time
	Gaps         []gap
	Publications []*publication

	Services map[naming.ServiceKey]*service
	Listed   map[naming.ServiceKey]uint64 // see [Tracker.listed]; nil: the page is of a file
	Next     naming.ServiceKey            // the last service; zero: this is the last page

	agreed map[naming.ServiceKey]time.Time // when a service had the same instances at this node and at the peer
}

// encodePage returns the page of the file that follows a service.
func (t *Tracker) encodePage(after naming.ServiceKey) (encoded []byte, next naming.ServiceKey, err error) {
	t.lockCurrent()
	defer t.mu.Unlock()
	p := t.pageLocked(after)
	encoded, err = p.encode()
	return encoded, p.Next, err
}

// pageLocked returns the page that follows a service. Encode it before the lock is released.
func (t *Tracker) pageLocked(after naming.ServiceKey) *page {
	p := &page{Services: make(map[naming.ServiceKey]*service)}
	if after == (naming.ServiceKey{}) {
		p.Began, p.Saved, p.Gaps, p.Publications = t.began, time.Now(), t.gaps, slices.Collect(maps.Values(t.publications))
	}
	if t.paged == nil || after == (naming.ServiceKey{}) {
		t.paged = slices.SortedFunc(maps.Keys(t.all), naming.ServiceKey.Compare)
	}
	keys := t.paged[sort.Search(len(t.paged), func(n int) bool { return after.Compare(t.paged[n]) < 0 }):]
	keys = keys[:min(len(keys), pageSize)]
	for _, k := range keys {
		if s := t.all[k]; s != nil {
			s.Timeline.expire(time.Now())
			p.Services[k] = s
		}
	}
	if len(keys) == pageSize {
		p.Next = keys[pageSize-1]
	} else {
		t.paged = nil
	}
	return p
}

func (p *page) encode() ([]byte, error) {
	var buffer bytes.Buffer
	err := gob.NewEncoder(&buffer).Encode(p)
	return buffer.Bytes(), err
}

func decodePage(r io.Reader) (*page, error) {
	p := &page{Services: make(map[naming.ServiceKey]*service), agreed: make(map[naming.ServiceKey]time.Time)}
	if err := gob.NewDecoder(r).Decode(p); err != nil {
		return nil, fmt.Errorf("decode the history: %w", err)
	}
	return p, nil
}

// readPages joins all pages. read returns the page that follows a service.
func readPages(read func(after naming.ServiceKey) (*page, error)) (*page, error) {
	var all *page
	for after := (naming.ServiceKey{}); ; {
		p, err := read(after)
		if err != nil {
			return nil, err
		}
		if all == nil {
			all = p
		}
		maps.Copy(all.Services, p.Services)
		maps.Copy(all.agreed, p.agreed)
		if after = p.Next; after == (naming.ServiceKey{}) {
			return all, nil
		}
	}
}

// save replaces the file, unless ctx ends before the last page. The file is compressed for the checksum.
func (t *Tracker) save(ctx context.Context) (err error) {
	t.lockCurrent()
	t.saved, t.saveAfter = time.Now(), idleSaveInterval
	t.mu.Unlock()
	defer func() {
		if err != nil {
			t.mu.Lock()
			t.saveAfter = saveInterval
			t.mu.Unlock()
		}
	}()
	var buffer bytes.Buffer
	w, _ := gzip.NewWriterLevel(&buffer, gzip.HuffmanOnly) // the level is valid
	for after, more := (naming.ServiceKey{}), true; more; more = after != (naming.ServiceKey{}) {
		encoded, next, err := t.encodePage(after)
		if err != nil {
			return err
		}
		if next != (naming.ServiceKey{}) && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		_, _ = w.Write(encoded) // a buffer never fails
		after = next
	}
	_ = w.Close()
	return durable.WriteUnsynced(t.file, buffer.Bytes())
}

func (t *Tracker) readFile() (*page, error) {
	compressed, err := os.ReadFile(t.file)
	if err != nil {
		return nil, err
	}
	r, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, err
	}
	encoded, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	pages := bytes.NewReader(encoded)
	return readPages(func(naming.ServiceKey) (*page, error) { return decodePage(pages) })
}

// load takes the history of a peer, unless that began after the file was written: the peer may have started empty.
// It returns false if the context has ended.
func (t *Tracker) load(ctx context.Context) bool {
	for t.router.Store(true).Ready() != nil {
		select {
		case <-time.After(interval / 10):
		case <-ctx.Done():
			return false
		}
	}
	own, err := t.readFile()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		problem.Passing(t.log, "the history of services from before the start cannot be read", "file", t.file, "err", err)
	}
	before := time.Now().Add(day)
	if own != nil {
		before = own.Saved
	}
	asked, p := time.Now(), t.copyPeer(ctx, before)
	var copied time.Time
	switch now := time.Now(); {
	case ctx.Err() != nil:
		return false
	case p != nil:
		copied = asked
	case own != nil && now.Sub(own.Saved).Abs() < day:
		p = own
		p.Gaps = append(p.Gaps, gap{own.Saved, now})
	default:
		p = &page{Began: now, Gaps: []gap{{To: now}}}
	}
	t.install(p, copied)
	return true
}

// install replaces the history, and brings it up to the present instances.
func (t *Tracker) install(p *page, copied time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began, t.copied, t.agreed, t.gaps, t.saved = p.Began, copied, p.agreed, p.Gaps, time.Now()
	for k, s := range p.Services {
		s.convert()
		s.born = -day - retention // it has outlasted a restart
		t.all[k] = s
	}
	for _, published := range p.Publications {
		t.publications[published.Version] = published
		for k, r := range published.Sent {
			t.recipients += r.size()
			if s := t.all[k]; s != nil && r.Certain {
				s.received = append(s.received, published)
			}
		}
	}
	t.rereadLocked("not registered again after the restart of a node")
	for k, s := range t.all {
		if p.Services[k] == nil { // its instances did not arrive just now
			now, _ := t.router.Service(k)
			s.count(&now)
		}
	}
}

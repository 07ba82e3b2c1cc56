package appconfig

import (
	"context"
	"slices"
	"strings"

	"rollcall/consistency"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/request/panics"
)

// joining are the names that wait for the next write of one mapping.
type joining struct {
	next    *batch // nil: none wait
	writing bool
}

// batch holds names that are written together.
type batch struct {
	config Config // without its content
	names  []string
	write  Write              // that of one client; its checksum counts only for other content than names
	author consistency.Author // of that write
	doneCh chan struct{}
	result Result
	err    error
}

// join adds names to a mapping; see [quirks.IsDubboMapping]. Names that arrive during a write go into
// the next one together.
func (s *Store) join(ctx context.Context, k naming.ServiceKey, c Config, names []string, w Write) (Result, error) {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return Result{}, consistency.ErrClosed
	}
	j := s.joins[k]
	if j == nil {
		j = new(joining)
		s.joins[k] = j
	}
	if j.next == nil {
		j.next = &batch{config: c, write: w, author: consistency.AuthorOf(ctx), doneCh: make(chan struct{})}
	}
	b := j.next
	b.names = append(b.names, names...)
	if !j.writing {
		j.writing = true
		s.wg.Go(func() { s.writeJoins(k, j) })
	}
	s.mu.Unlock()
	select {
	case <-b.doneCh:
		return b.result, b.err
	case <-ctx.Done():
		return Result{}, ctx.Err()
	}
}

// writeJoins writes until no names wait.
func (s *Store) writeJoins(k naming.ServiceKey, j *joining) {
	for {
		s.mu.Lock()
		b := j.next
		if j.next = nil; b == nil {
			delete(s.joins, k)
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()
		w := Write{User: b.write.User, From: b.write.From, Syntax: SyntaxOff} // an interface can be named like a file
		b.err = panics.Catch(func() (err error) {
			b.result, err = s.Edit(consistency.WithAuthor(s.ctx, b.author), k, w, b.merge)
			return err
		})
		panics.Log(s.log, b.err, "dataId", k.Name)
		close(b.doneCh)
	}
}

// merge adds the names to a mapping.
func (b *batch) merge(c *Config) error {
	all, ok := quirks.DubboApplications(c.Content)
	if !ok || c.Content == "" {
		if all = nil; c.Content != "" && b.write.IfMD5 != gray.SumOf(c.Content).String() {
			return ErrChanged
		}
	}
	for _, name := range b.names {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	*c = b.config.over(c, b.write.Clears)
	c.Content = strings.Join(all, ",")
	return nil
}

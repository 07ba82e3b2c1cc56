package webhook

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/server/internal/monitor/audit"
)

const (
	collection = "webhooks" // of the bookmarks, by the name of the webhook; package raftstore keeps it in a restore

	pollInterval  = time.Second
	chatPause     = 5 * time.Second // between two messages; DingTalk and WeCom accept 20 a minute
	firstRetry    = 5 * time.Second
	lastRetry     = 10 * time.Minute
	failingDelay  = 5 * time.Minute
	maxPerAttempt = 100 // requests between two writes of the bookmark, and so the most that a new leader repeats
)

// sender serves one webhook. Only its goroutine uses its fields below Config.
type sender struct {
	*Set
	Config

	term      uint64 // in which this node leads; 0: none
	mark      bookmark
	watcher   watcher
	notBefore time.Time     // of the next attempt
	backoff   time.Duration // 0: the last attempt has succeeded
	lastErr   error
	detail    detail    // of the next message
	tested    time.Time // of the last test that the sender has noticed
}

func (s *sender) run(ctx context.Context) {
	problem.WebhookSelectsNothing.Set(s.log, problem.Named(s.name), s.mistake, "webhook", s.name)
	for {
		s.step(ctx)
		var failure error
		if b := &s.mark; !b.FailingSince.IsZero() && time.Since(b.FailingSince) >= failingDelay {
			failure = errors.New(b.LastError)
		}
		problem.WebhookFailing.Set(s.log, problem.Named(s.name), failure, "webhook", s.name)
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return
		}
	}
}

func (s *sender) step(ctx context.Context) {
	// A follower reloads the bookmark in every step, so that it can report a failing webhook too. A leader loads it
	// once in a term, because its own copy is then ahead of the stored one.
	if term := s.from.Leads(); term == 0 || term != s.term {
		s.term, s.mark, s.watcher = term, s.load(s.name), watcher{}
		s.notBefore, s.backoff, s.lastErr = time.Time{}, 0, nil
		s.tested = time.Now()
		if s.kind != standard { // the last leader may just have sent a message
			s.notBefore = time.Now().Add(chatPause)
		}
	}
	if s.term == 0 {
		return
	}
	s.resumeAfterTest()
	entries := s.from.Audit()
	s.mark.catchUp(&s.Config, entries, time.Now())
	s.watcher.observe(&s.Config, &s.mark, s.from.Problems(), entries)
	stored := s.store(ctx) // before the delivery, so that a new leader repeats the same notices
	if !stored || time.Now().Before(s.notBefore) {
		return
	}
	// 410 Gone stops the deliveries until a confirmed test, a new term or a change of the webhook.
	if r, ok := errors.AsType[*refusal](s.lastErr); ok && r.status == http.StatusGone {
		return
	}
	attempted, err := s.deliver(ctx, entries)
	if attempted && ctx.Err() == nil {
		s.record(err)
	}
	s.store(ctx)
}

// resumeAfterTest resumes the deliveries after a confirmed test, which counts as a message for the pause of a chat.
func (s *sender) resumeAfterTest() {
	if t := s.lastTest(s.name); t.confirmed && t.at.After(s.tested) {
		s.tested, s.notBefore, s.backoff, s.lastErr = t.at, t.at.Add(chatPause), 0, nil
	}
}

// deliver sends what is pending, and moves the bookmark past what the receiver has confirmed.
func (s *sender) deliver(ctx context.Context, entries audit.View) (attempted bool, err error) {
	before := s.mark // the iteration does not see the changes of the bookmark
	pending, count := before.pending(&s.Config, entries), 0
	if s.kind == standard {
		for n := range pending {
			count++
			if count > maxPerAttempt || s.from.Leads() != s.term {
				break
			}
			attempted = true
			if err := post(ctx, s.transport, &s.Config, s.standardPayload(&s.Config, n)); err != nil {
				return true, err
			}
			s.mark.confirm(&n)
			s.record(nil)
		}
		return attempted, nil
	}
	if s.mark.isIdle(&s.Config, entries) {
		return false, nil
	}
	pending = oneMessage(pending)
	m := compose(&s.Config, s.from.Cluster, pending, s.detail, time.Now())
	if err := post(ctx, s.transport, &s.Config, &payload{chat: m}); err != nil {
		return true, err
	}
	for n := range pending {
		s.mark.confirm(&n)
	}
	s.notBefore = time.Now().Add(chatPause)
	return true, nil
}

func (b *bookmark) isIdle(c *Config, entries audit.View) bool {
	for range b.pending(c, entries) {
		return false
	}
	return true
}

// record notes the result of an attempt, and plans the next after a failure.
func (s *sender) record(err error) {
	b, now := &s.mark, time.Now().UTC()
	s.lastErr = err
	if errors.Is(err, errContent) {
		s.detail = min(s.detail+1, noTexts)
	}
	if err == nil {
		s.detail = allTexts
		b.LastSuccess, b.FailingSince, b.LastError, s.backoff = now, time.Time{}, "", 0
		return
	}
	if b.FailingSince.IsZero() {
		b.FailingSince = now
		problem.Passing(s.log, "a webhook has failed", "webhook", s.name, "err", err)
	}
	b.changed, b.LastError = b.changed || b.LastError != err.Error(), err.Error()
	s.backoff = min(max(2*s.backoff, firstRetry), lastRetry)
	s.notBefore = now.Add(s.backoff)
	if r, ok := errors.AsType[*refusal](err); ok && r.retryAfter > 0 {
		s.notBefore = now.Add(max(r.retryAfter, firstRetry))
	}
}

// store writes the bookmark if it has changed, and reports whether the record is current. The write has no author, and
// so no entry in the audit. Other problems report a cluster that accepts no writes.
func (s *sender) store(ctx context.Context) bool {
	if !s.mark.changed {
		return true
	}
	value, err := json.Marshal(s.mark)
	if err == nil {
		err = s.from.Records.Update(ctx, consistency.Update{RecordKey: keyOf(s.name), Value: value})
	}
	if err == nil {
		s.mark.changed, s.mark.unstored = false, 0
	}
	return err == nil
}

func keyOf(name string) consistency.RecordKey {
	return consistency.RecordKey{Collection: collection, Name: name}
}

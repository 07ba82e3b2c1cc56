package webhook

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/panics"
)

const (
	compareInterval = 10 * time.Second
	testPause       = 1100 * time.Millisecond // between the nodes; Slack accepts one message a second
)

// ErrUnknown means that no node has a webhook with a name.
var ErrUnknown = errors.New("there is no such webhook")

// List returns the webhooks of this node with their stored state.
func (s *Set) List() []api.Webhook {
	out := []api.Webhook{}
	for _, c := range s.all() {
		b := s.load(c.name)
		w := api.Webhook{
			Name: c.name, Type: c.kind, Host: c.url.Host, Events: c.events, Namespaces: c.namespaces,
			LastSuccess: b.LastSuccess, FailingSince: b.FailingSince, LastError: b.LastError,
		}
		if b.After != "" {
			for range b.pending(&c, s.from.Audit()) {
				w.Backlog++
			}
		}
		out = append(out, w)
	}
	slices.SortFunc(out, func(a, b api.Webhook) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// Test has each node send one message, because any can become the leader. The results are sorted by node.
func (s *Set) Test(ctx context.Context, name string) ([]api.WebhookResult, error) {
	answers, failures := s.askDigests.Gather(ctx, fanout.Timeout, struct{}{})
	if !slices.ContainsFunc(answers, func(a fanout.Answer[map[string]string]) bool { return a.Value[name] != "" }) {
		return nil, ErrUnknown
	}
	results := make([]api.WebhookResult, len(answers))
	var wg panics.WaitGroup
	for n, a := range answers {
		wg.Go(func() {
			select {
			case <-time.After(time.Duration(n) * testPause):
			case <-ctx.Done():
			}
			failure, err := s.askTest.Ask(ctx, requestTimeout+fanout.Timeout, a.Node, name)
			if err != nil {
				failure = err.Error()
			}
			results[n] = api.WebhookResult{Node: a.Node, Error: failure}
		})
	}
	wg.Wait()
	for _, f := range failures {
		results = append(results, api.WebhookResult{Node: f.Node, Error: f.Err.Error()})
	}
	slices.SortFunc(results, func(a, b api.WebhookResult) int { return strings.Compare(a.Node, b.Node) })
	return results, nil
}

// test is the test of a webhook at this node.
type test struct {
	at        time.Time
	confirmed bool
}

func (s *Set) lastTest(name string) test {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tests[name]
}

// testHere returns why the test has failed; empty: it was confirmed.
func (s *Set) testHere(ctx context.Context, name string) (failure string, _ error) {
	configs := s.all()
	at := slices.IndexFunc(configs, func(c Config) bool { return c.name == name })
	if at < 0 {
		return "its --webhooks-file lacks this webhook", nil
	}
	c, now := &configs[at], time.Now().UTC()
	if c.mistake != nil {
		return c.mistake.Error(), nil
	}
	text := fmt.Sprintf("this is a test of the webhook %s from the node %s", name, s.node)
	n := notice{ID: idOf(typeTest, s.node, now), Type: typeTest, Time: now, Data: data{Text: text, Node: s.node}}
	p := s.standardPayload(c, n)
	p.chat = compose(c, s.from.Cluster, slices.Values([]notice{n}), allTexts, now)
	if err := post(ctx, s.transport, c, p); err != nil {
		failure = err.Error()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tests[name] = test{time.Now(), failure == ""}
	return failure, nil
}

func (s *Set) localDigests(context.Context, struct{}) (map[string]string, error) {
	digests := make(map[string]string)
	for _, c := range s.all() {
		digests[c.name] = c.digest()
	}
	return digests, nil
}

// compareNodes reports the webhooks of this node that another node lacks or has with other settings.
func (s *Set) compareNodes(ctx context.Context) {
	for {
		select {
		case <-time.After(compareInterval):
		case <-ctx.Done():
			return
		}
		configs := s.all()
		problem.WebhooksDiffer.EndIf(s.log, func(about problem.Subject) bool {
			return !slices.ContainsFunc(configs, func(c Config) bool { return c.name == about.Name })
		})
		if len(configs) == 0 {
			continue
		}
		answers, failures := s.askDigests.Gather(ctx, fanout.Timeout, struct{}{})
		for _, f := range failures {
			if errors.Is(f.Err, fanout.ErrOutdated) {
				answers = append(answers, fanout.Answer[map[string]string]{Node: f.Node})
			}
		}
		for _, c := range configs {
			problem.WebhooksDiffer.Set(s.log, problem.Named(c.name), difference(c.name, answers), "webhook", c.name)
		}
	}
}

// difference says which nodes have equal settings for a webhook; nil: all.
func difference(name string, answers []fanout.Answer[map[string]string]) error {
	nodes := make(map[string][]string) // by digest
	for _, a := range answers {
		nodes[a.Value[name]] = append(nodes[a.Value[name]], a.Node)
	}
	if len(nodes) < 2 {
		return nil
	}
	var parts []string
	for digest, names := range nodes {
		state := "one version on "
		if digest == "" {
			state = "missing on "
		}
		parts = append(parts, state+strings.Join(names, ", "))
	}
	slices.Sort(parts)
	return errors.New(strings.Join(parts, "; "))
}

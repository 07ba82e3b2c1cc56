// Package fanout asks all nodes of a cluster for facts that each has alone, such as its subscribers.
//
// Questions and answers travel as JSON, so their fields can only be added. A node that does not answer
// in time, or is too old to know the question, is named as missing; its data is never guessed.
//
// A question runs one goroutine for each node until it returns. A panic in one continues in the caller.
package fanout

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"rollcall/server/internal/request/panics"
)

// Timeout is how long a read waits for other nodes.
const Timeout = time.Second

// ErrOutdated is in the error for a node that does not know a question.
var ErrOutdated = errors.New("runs an older release")

// Peers are the other nodes.
type Peers interface {
	// Names returns their names, also of members that are down.
	Names() []string
	// Ask passes a question to [Nodes.Answer] of a node. Its errors name the node.
	Ask(ctx context.Context, node, name string, question []byte) ([]byte, error)
}

// Nodes are this node and its peers.
type Nodes struct {
	self    string
	peers   Peers // nil: standalone
	answers map[string]func(context.Context, []byte) ([]byte, error)
}

// New returns the nodes. peers is nil on a standalone node.
func New(self string, peers Peers) *Nodes {
	return &Nodes{self, peers, make(map[string]func(context.Context, []byte) ([]byte, error))}
}

// Self returns the name of this node.
func (n *Nodes) Self() string { return n.self }

// Answer answers the question of another node.
func (n *Nodes) Answer(ctx context.Context, name string, question []byte) ([]byte, error) {
	answer := n.answers[name]
	if answer == nil {
		return nil, fmt.Errorf("node %s does not know the request %q", n.self, name)
	}
	return answer(ctx, question)
}

// Question is a question Q to which each node has an answer A.
type Question[Q, A any] struct {
	nodes *Nodes
	name  string
	local func(context.Context, Q) (A, error)
}

// Register adds a question; call it before the node starts. local answers for this node, and must
// return when its context ends.
func Register[Q, A any](n *Nodes, name string, local func(context.Context, Q) (A, error)) Question[Q, A] {
	if n.answers[name] != nil {
		panic("two questions are named " + name)
	}
	n.answers[name] = func(ctx context.Context, encoded []byte) ([]byte, error) {
		var q Q
		if err := json.Unmarshal(encoded, &q); err != nil {
			return nil, fmt.Errorf("decode request %s: %w", name, err)
		}
		a, err := local(ctx, q)
		if err != nil {
			return nil, err
		}
		return json.Marshal(a)
	}
	return Question[Q, A]{n, name, local}
}

// Answer is the answer of one node.
type Answer[A any] struct {
	Node  string
	Value A
}

// Alone returns the question as a standalone node would ask it: only this node answers.
func (q Question[Q, A]) Alone() Question[Q, A] {
	q.nodes = New(q.nodes.self, nil)
	return q
}

// Ask asks one node, which may be this one. The error is for users, and names the node.
func (q Question[Q, A]) Ask(ctx context.Context, timeout time.Duration, node string, question Q) (A, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return q.ask(ctx, node, question)
}

// AskAll asks all nodes at once, this one included. Both results are sorted by node.
func (q Question[Q, A]) AskAll(ctx context.Context, timeout time.Duration, question Q) (answers []Answer[A], missing []string) {
	return q.AskExcept(ctx, timeout, question, nil)
}

// AskExcept is AskAll without some nodes, such as those that missed the question before.
func (q Question[Q, A]) AskExcept(ctx context.Context, timeout time.Duration, question Q, except []string) (answers []Answer[A], missing []string) {
	answers, failures := q.gather(ctx, timeout, question, except)
	return answers, Names(failures)
}

// Gather is AskAll with the cause for each missing node.
func (q Question[Q, A]) Gather(ctx context.Context, timeout time.Duration, question Q) ([]Answer[A], []Failure) {
	return q.gather(ctx, timeout, question, nil)
}

// Failure is a node without an answer. The error is for users, and names the node.
type Failure struct {
	Node string
	Err  error
}

// Names returns the nodes of some failures.
func Names(failures []Failure) (names []string) {
	for _, f := range failures {
		names = append(names, f.Node)
	}
	return names
}

func (q Question[Q, A]) gather(ctx context.Context, timeout time.Duration, question Q, except []string) (answers []Answer[A], failures []Failure) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	names := []string{q.nodes.self}
	if q.nodes.peers != nil {
		names = append(names, q.nodes.peers.Names()...)
	}
	names = slices.DeleteFunc(names, func(node string) bool { return slices.Contains(except, node) })
	var mu sync.Mutex
	var calls panics.WaitGroup
	for _, node := range names {
		calls.Go(func() {
			value, err := q.ask(ctx, node, question)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures = append(failures, Failure{node, err})
			} else {
				answers = append(answers, Answer[A]{node, value})
			}
		})
	}
	calls.Wait()
	slices.SortFunc(answers, func(a, b Answer[A]) int { return strings.Compare(a.Node, b.Node) })
	slices.SortFunc(failures, func(a, b Failure) int { return strings.Compare(a.Node, b.Node) })
	return answers, failures
}

func (q Question[Q, A]) ask(ctx context.Context, node string, question Q) (a A, err error) {
	if node == q.nodes.self {
		a, err = q.local(ctx, question)
		if err != nil {
			return a, fmt.Errorf("node %s: %w", node, err)
		}
		return a, nil
	}
	encoded, err := json.Marshal(question)
	if err != nil {
		return a, fmt.Errorf("encode the request to node %s: %w", node, err)
	}
	encoded, err = q.nodes.peers.Ask(ctx, node, q.name, encoded)
	if err != nil {
		return a, err
	}
	if err := json.Unmarshal(encoded, &a); err != nil {
		return a, fmt.Errorf("decode the answer of node %s: %w", node, err)
	}
	return a, nil
}

package links

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

// coverageLifetime is the time in which a link posts its coverage at least twice.
const coverageLifetime = 10 * time.Second

// Board passes the coverage of each link to the other links of the cluster. Safe for concurrent use.
type Board struct {
	ask fanout.Question[coverageQuestion, []copies.Coverage]

	mu    sync.Mutex
	posts map[string]post // by connection
}

type post struct {
	copies.Coverage
	at time.Time
}

type coverageQuestion struct {
	Connection, Namespace string
	Services              []uint64
}

// NewBoard returns an empty board. Call it before the node starts.
func NewBoard(nodes *fanout.Nodes) *Board {
	b := &Board{posts: make(map[string]post)}
	b.ask = fanout.Register(nodes, "links.coverage", b.local)
	return b
}

// ReadCoverage decodes and checks the coverage of a link. The caller checks the permission for its namespace.
func ReadCoverage(body []byte) (c copies.Coverage, err error) {
	if err := decode("coverage", body, &c); err != nil {
		return c, err
	}
	c.Age = min(max(c.Age, 0), retention)
	return c, naming.CheckNamespace(c.Namespace)
}

// Exchange replaces the coverage of a connection, and returns that of the others at the nodes that answer.
func (b *Board) Exchange(ctx context.Context, connection string, c copies.Coverage) (out copies.Covered) {
	b.mu.Lock()
	b.posts[connection] = post{c, time.Now()}
	b.mu.Unlock()
	q := coverageQuestion{connection, c.Namespace, slices.AppendSeq(c.Others, maps.Keys(c.Current))}
	answers, _ := b.ask.AskAll(ctx, fanout.Timeout, q)
	for _, a := range answers {
		out.By = append(out.By, a.Value...)
	}
	return out
}

func (b *Board) local(_ context.Context, q coverageQuestion) (out []copies.Coverage, _ error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.posts, func(_ string, p post) bool { return time.Since(p.at) >= coverageLifetime })
	for connection, p := range b.posts {
		if connection == q.Connection || p.Namespace != q.Namespace {
			continue
		}
		shared := make(map[uint64]uint64)
		for _, service := range q.Services {
			if list, current := p.Current[service]; current {
				shared[service] = list
			}
		}
		if len(shared) > 0 {
			out = append(out, copies.Coverage{From: p.From, Age: p.Age + time.Since(p.at), Current: shared})
		}
	}
	return out, nil
}

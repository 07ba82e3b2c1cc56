package consistency

import (
	"context"
	"strings"
)

// Author is the sender of a request that changes something.
type Author struct {
	Actor                string // see [WithActor]
	User, Address, Agent string // the user is empty without a login
	UserID               string // stable id of the user at its identity provider; empty for a local user
	// Routine marks the requests of applications. The audit keeps their lines apart, so that they cannot
	// displace those of operators.
	Routine bool
	// Publishes marks a registration, a deregistration or a heartbeat.
	Publishes bool
	// Auditor is nil if the changes of the request get no lines in the audit.
	Auditor Auditor
}

// Auditor belongs to one request. Safe for concurrent use.
type Auditor interface {
	// Note adds a line for a change that is not in the persistent store. It blocks briefly.
	Note(a Author, n Note)
	// Wrote reports a write to the persistent store, which makes the line itself.
	Wrote()
}

// Note describes a change for the audit. The values are encoded as JSON; nil: there was none.
type Note struct {
	Key           RecordKey // its collection is the kind of the change
	Action        string    // empty: created, changed or deleted, by the values
	Before, After any
	// ID is set by the auditor. A note with an ID makes one line, however often it is written.
	ID string
}

// Collections that only lines of the audit have.
const (
	CollectionInstances = "instances" // by address
	CollectionNodes     = "nodes"
	CollectionBackups   = "backups"
	CollectionRequests  = "requests" // that change the node which serves them
)

// CollectionAudit has no records. A deletion in it carries a [Note] into the audit.
const CollectionAudit = "audit"

type authorKey struct{}

// WithAuthor returns a context for the changes of a request.
func WithAuthor(ctx context.Context, a Author) context.Context {
	a.Actor = strings.ToValidUTF8(a.Actor, "?") // protobuf takes no other text
	return context.WithValue(ctx, authorKey{}, a)
}

// AuthorOf returns the author of a context; it is zero for the work of a node itself.
func AuthorOf(ctx context.Context) Author {
	a, _ := ctx.Value(authorKey{}).(Author)
	return a
}

// WithActor returns a context for changes that have an actor, but no lines in the audit. The actor is
// "user@address", or the address alone for a caller without a login.
func WithActor(ctx context.Context, actor string) context.Context {
	return WithAuthor(ctx, Author{Actor: actor})
}

// ActorOf returns the actor of a context; it is empty for the work of a node itself.
func ActorOf(ctx context.Context) string { return AuthorOf(ctx).Actor }

// Audit adds a line for a change that the request of ctx has made outside the persistent store.
func Audit(ctx context.Context, n Note) {
	if a := AuthorOf(ctx); a.Auditor != nil {
		a.Auditor.Note(a, n)
	}
}

// AuditUnchanged reports that the request of ctx has changed nothing, so that it gets no line.
func AuditUnchanged(ctx context.Context) {
	if a := AuthorOf(ctx); a.Auditor != nil {
		a.Auditor.Wrote()
	}
}

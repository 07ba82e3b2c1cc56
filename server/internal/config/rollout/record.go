package rollout

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// Collection has the records of the rollouts, by their IDs.
const Collection = "rollouts"

// rollout is the record of a rollout.
type rollout struct {
	State      string           `json:"state"`
	Configs    []api.ConfigName `json:"configs"`
	MinHealthy time.Duration    `json:"minHealthy"`
	Author     author           `json:"author"`
	Started    time.Time        `json:"started"`
	Ended      time.Time        `json:"ended,omitzero"`

	Step       int         `json:"step"`
	StepBegan  time.Time   `json:"stepBegan"`
	Recipients []recipient `json:"recipients"`
	Addresses  int         `json:"addresses"`         // of all listeners
	Skipped    int         `json:"skipped,omitempty"` // applications without a listener that can prove anything
	Until      time.Time   `json:"until,omitzero"`    // when the step passes; zero: its time does not run

	Text     *api.Message `json:"text"`               // see [api.Rollout]
	Rejected bool         `json:"rejected,omitempty"` // it is withdrawn because of its content
	Decider  *author      `json:"decider,omitempty"`  // nil: no person has ended it

	id      string
	version uint64 // of the record; 0: it is not stored
}

// recipient is an address that gets the content of a gray release.
type recipient struct {
	Address   string    `json:"address"`
	Step      int       `json:"step"`
	Since     time.Time `json:"since"`               // earlier events are no evidence
	Registers bool      `json:"registers,omitempty"` // it had an instance when it was chosen
	Excused   bool      `json:"excused,omitempty"`
}

// author has what the history and the audit show of a request.
type author struct {
	User string `json:"user,omitempty"`
	From string `json:"from,omitempty"`
	Note string `json:"note,omitempty"`

	Actor   string `json:"actor,omitempty"`
	Login   string `json:"login,omitempty"` // of an approver, if User has proposed the change
	LoginID string `json:"loginId,omitempty"`
	Address string `json:"address,omitempty"`
}

func authorOf(ctx context.Context, w appconfig.Write) author {
	a := consistency.AuthorOf(ctx)
	return author{
		User: w.User, From: w.From, Note: w.Note, Actor: a.Actor, Login: a.User, LoginID: a.UserID, Address: a.Address,
	}
}

func (a *author) write() appconfig.Write {
	return appconfig.Write{User: a.User, From: a.From, Note: a.Note}
}

// signed returns a context whose writes the audit attributes to the author.
func (a *author) signed(ctx context.Context) context.Context {
	return consistency.WithAuthor(ctx, consistency.Author{
		Actor: a.Actor, User: a.Login, UserID: a.LoginID, Address: a.Address, Auditor: writesOnly{},
	})
}

// writesOnly is the auditor of work that makes only persistent writes, whose lines the store adds.
type writesOnly struct{}

func (writesOnly) Note(consistency.Author, consistency.Note) {}
func (writesOnly) Wrote()                                    {}

func recordKey(id string) consistency.RecordKey {
	return consistency.RecordKey{Collection: Collection, Name: id}
}

// decode returns the rollout of a record; nil if it is absent or damaged.
func decode(r consistency.Record) *rollout {
	x := &rollout{id: r.Name, version: r.Version}
	if json.Unmarshal(r.Value, x) != nil || len(x.Configs) == 0 {
		return nil
	}
	return x
}

func (r *Runner) load(id string) *rollout {
	record := r.from.Records.Record(recordKey(id))
	record.Name = id
	return decode(record)
}

// store writes a rollout, unless its record has changed since it was read. It then has to be read again.
func (r *Runner) store(ctx context.Context, x *rollout) error {
	value, err := json.Marshal(x)
	if err != nil {
		return err
	}
	u := consistency.Update{RecordKey: recordKey(x.id), IfVersion: &x.version, Value: value}
	return r.from.Records.Direct().Update(consistency.WithActor(ctx, ""), u)
}

// update passes the newest state of a rollout to write, again if another write comes in between. It does nothing if
// there is no such rollout.
func (r *Runner) update(ctx context.Context, id string, write func(*rollout) error) error {
	tx, err := r.from.Records.Current(ctx)
	if err != nil {
		return err
	}
	return tx.UntilUnchanged(ctx, consistency.Everything, func(*consistency.Tx) error {
		if x := r.load(id); x != nil {
			return write(x)
		}
		return nil
	})
}

func (r *Runner) delete(ctx context.Context, x *rollout) error {
	deletion := consistency.Update{RecordKey: recordKey(x.id), IfVersion: &x.version, Delete: true}
	return r.from.Records.Direct().Update(consistency.WithActor(ctx, ""), deletion)
}

func (x *rollout) isOver() bool { return !x.Ended.IsZero() }

func (x *rollout) keys() []naming.ServiceKey {
	keys := make([]naming.ServiceKey, len(x.Configs))
	for n, name := range x.Configs {
		keys[n] = name.ConfigKey()
	}
	return keys
}

func (x *rollout) rule() appconfig.Rule {
	return appconfig.Rule{Addresses: strings.Join(addressesOf(x.Recipients), ",")}
}

func addressesOf(recipients []recipient) []string {
	addresses := make([]string, len(recipients))
	for n, r := range recipients {
		addresses[n] = r.Address
	}
	return addresses
}

func (x *rollout) clone() *rollout {
	next := *x
	next.Recipients = slices.Clone(x.Recipients)
	return &next
}

func (x *rollout) describe() api.Rollout {
	out := api.Rollout{
		ID: x.id, State: x.State, Configs: x.Configs, User: x.Author.User, Started: x.Started, Ended: x.Ended,
		Step: x.Step, Addresses: x.Addresses, MinHealthyMs: x.MinHealthy.Milliseconds(),
		Text: message.Text(x.Text), TextMessage: x.Text.Encode(),
	}
	if x.State == api.RolloutRunning && !x.Until.IsZero() {
		out.LeftMs = max(time.Until(x.Until).Milliseconds(), 0)
	}
	for _, r := range x.Recipients {
		out.Recipients = append(out.Recipients, api.RolloutRecipient{Address: r.Address, Step: r.Step, Excused: r.Excused})
	}
	return out
}

// records decodes each version of a record once. Safe for concurrent use.
type records struct {
	mu      sync.Mutex
	decoded map[string]*rollout // never modified
}

// all returns the rollouts that this node has. The caller must not modify them.
func (c *records) all(from appconfig.Records) []*rollout {
	c.mu.Lock()
	defer c.mu.Unlock()
	present := make(map[string]*rollout)
	for _, r := range from.Records(naming.ServiceKey{}, Collection) {
		x := c.decoded[r.Name]
		if x == nil || x.version != r.Version {
			x = decode(r)
		}
		if x != nil {
			present[r.Name] = x
		}
	}
	c.decoded = present
	return slices.Collect(maps.Values(present))
}

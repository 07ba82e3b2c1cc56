package raftstore

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"

	"rollcall/consistency"
	"rollcall/naming/namingpb"
)

// AuditLines is the number of lines that the audit keeps of operators, and again of applications.
// It is part of the format.
const AuditLines = 10_000

// trail is the audit: the newest lines, which are never modified. Only the FSM writes.
type trail struct {
	mu        sync.Mutex
	operators []*AuditLine // oldest first
	routine   []*AuditLine
}

// compareLines orders lines by time. The version alone does not: a backup can come from another cluster.
func compareLines(a, b *AuditLine) int {
	return cmp.Or(cmp.Compare(a.GetTimeMs(), b.GetTimeMs()), cmp.Compare(a.GetVersion(), b.GetVersion()))
}

// add adds a line, unless there is one with its id.
func (t *trail) add(line *AuditLine) (added bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	lines := &t.operators
	if line.GetRoutine() {
		lines = &t.routine
	}
	if id := line.GetId(); id != "" && slices.ContainsFunc(*lines, func(l *AuditLine) bool { return l.GetId() == id }) {
		return false
	}
	at, _ := slices.BinarySearchFunc(*lines, line, compareLines) // the end, unless a backup came from a faster clock
	*lines = slices.Insert(*lines, at, line)
	if len(*lines) > AuditLines {
		(*lines)[0], *lines = nil, (*lines)[1:]
	}
	return true
}

// all returns the lines, oldest first.
func (t *trail) all() []*AuditLine {
	t.mu.Lock()
	lines := slices.Concat(t.operators, t.routine)
	t.mu.Unlock()
	slices.SortFunc(lines, compareLines)
	return lines
}

// replace keeps the newest of the given lines, each one once.
func (t *trail) replace(lines []*AuditLine) {
	slices.SortStableFunc(lines, compareLines)
	var operators, routine []*AuditLine
	for _, line := range slices.CompactFunc(lines, func(a, b *AuditLine) bool { return compareLines(a, b) == 0 }) {
		if line.GetRoutine() {
			routine = append(routine, line)
		} else {
			operators = append(operators, line)
		}
	}
	newest := func(lines []*AuditLine) []*AuditLine { return slices.Clone(lines[max(0, len(lines)-AuditLines):]) }
	t.mu.Lock()
	defer t.mu.Unlock()
	t.operators, t.routine = newest(operators), newest(routine)
}

// Audit returns the audit that this node has applied, oldest first. The lines must not be modified.
func (s *Store) Audit() []*AuditLine { return s.fsm.trail.all() }

// applyAudited applies an operation, and adds its line if it has changed something.
func (f *fsm) applyAudited(op operation, v consistency.Version) error {
	line := op.audit
	if line == nil || op.format < auditFormat {
		return f.change(op.change, v)
	}
	before := f.valueOf(op.change)
	if err := f.change(op.change, v); err != nil {
		return err
	}
	if line.GetAction() != "" || line.describe(before, f.valueOf(op.change)) {
		f.addLine(line, v)
	}
	return nil
}

// valueOf returns the stored value that a change concerns; nil if there is none.
func (f *fsm) valueOf(change any) []byte {
	switch c := change.(type) {
	case consistency.Update:
		return f.table.Record(c.RecordKey).Value
	case consistency.Publication:
		if instances := f.table.Published(c.Service, c.Publisher); len(instances) > 0 {
			return encodeValue(instances[0]) // a persistent publisher has one
		}
	}
	return nil
}

func (f *fsm) addLine(line *AuditLine, v consistency.Version) {
	line.TimeMs, line.Version = f.timeMs, v.Time
	line.redact()
	if f.trail.add(line) && f.audited != nil {
		f.audited(line)
	}
}

// restoreAudit adds the lines of a backup to the present ones, so that a restore hides no change. The
// line of the restore itself has no version yet.
func (f *fsm) restoreAudit(lines []*AuditLine, v consistency.Version) {
	isNew := func(l *AuditLine) bool { return l.GetVersion() == 0 }
	f.trail.replace(slices.DeleteFunc(append(f.trail.all(), lines...), isNew))
	if n := slices.IndexFunc(lines, isNew); n >= 0 {
		f.addLine(lines[n], v)
	}
}

// logLine logs a line, unless the node is catching up after its start.
func (s *Store) logLine(l *AuditLine) {
	if s.ready.Load() == 0 {
		return
	}
	level := slog.LevelInfo
	if l.GetRoutine() {
		level = slog.LevelDebug
	}
	service := ""
	if l.GetService() != nil {
		service = l.GetService().Key().String()
	}
	//nolint:forbidigo // an audit entry is no warning
	s.auditLog.Log(s.ctx, level, "audit", "component", "audit", "collection", l.GetCollection(), "action", l.GetAction(),
		"service", service, "name", l.GetName(), "user", l.GetUser(), "from", l.GetAddress(), "via", l.GetNode(),
		"before", string(l.GetBefore()), "after", string(l.GetAfter()))
}

// newLine returns the parts of a line that are known before the write.
func newLine(a consistency.Author, node string, k consistency.RecordKey) *AuditLine {
	line := &AuditLine{
		User: clip(a.User, maxAuthorBytes), Address: clip(a.Address, maxAuthorBytes), Agent: clip(a.Agent, maxAuthorBytes), Node: node,
		Routine: a.Routine, Collection: k.Collection, Name: clip(k.Name, maxValueBytes),
		UserId: clip(a.UserID, maxValueBytes),
	}
	if k.Service.Name != "" {
		line.Service = namingpb.FromKey(k.Service)
	}
	return line
}

// noteLine returns a line whose values the writer has described.
func noteLine(a consistency.Author, node string, n *consistency.Note) *AuditLine {
	line := newLine(a, node, n.Key)
	before, after := encodeValue(n.Before), encodeValue(n.After)
	if !line.describe(before, after) {
		line.Action, line.Before, line.After = actionChanged, shown(decodeValue(before)), shown(decodeValue(after))
	}
	line.Action, line.Id = cmp.Or(n.Action, line.GetAction()), n.ID
	return line
}

// AuditedUpdate encodes a change of a record for [Store.Write], with the author of ctx. A change that an
// operator asks for gets a line, whatever its collection is.
func AuditedUpdate(ctx context.Context, node string, u consistency.Update) ([]byte, error) {
	if err := u.Check(); err != nil {
		return nil, err
	}
	u = u.By(ctx, node)
	op := updateOperation(u)
	if a := consistency.AuthorOf(ctx); a.Auditor != nil && u.Cause == consistency.CauseOperator {
		a.Auditor.Wrote()
		switch {
		case u.Note != nil:
			op.Audit = noteLine(a, node, u.Note)
		case !a.Publishes: // the records that a registration touches are side effects
			op.Audit = newLine(a, node, u.RecordKey)
		}
	}
	return encode(op)
}

// AuditedPublish encodes a publication for [Store.Write], with the author of ctx. The registrations
// of SDKs get no line, and those of other programs count as routine.
func AuditedPublish(ctx context.Context, node string, p consistency.Publication) ([]byte, error) {
	op := publishOperation(p)
	a := consistency.AuthorOf(ctx)
	registers := a.Publishes && len(p.Instances) > 0
	sdkRegistration := registers && a.Routine
	if a.Auditor != nil && !sdkRegistration {
		a.Auditor.Wrote()
		a.Routine = a.Routine || registers
		op.Audit = newLine(a, node, consistency.RecordKey{Collection: consistency.CollectionInstances, Service: p.Service, Name: p.Publisher})
	}
	return encode(op)
}

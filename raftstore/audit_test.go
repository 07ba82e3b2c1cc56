package raftstore

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

type idleAuditor struct{}

func (idleAuditor) Note(consistency.Author, consistency.Note) {}
func (idleAuditor) Wrote()                                    {}

// auditedWrite returns an operation of a request, as a leader writes it.
func auditedWrite(t *testing.T, routine bool, u consistency.Update) []byte {
	t.Helper()
	ctx := consistency.WithAuthor(t.Context(), consistency.Author{Actor: "ann@host", User: "ann", Routine: routine, Auditor: idleAuditor{}})
	raised, ok := withAudit(must(AuditedUpdate(ctx, "n1", u)))
	require.True(t, ok)
	return raised
}

func applyToAudit(f *fsm, operations ...[]byte) {
	f.Apply(&raft.Log{Index: f.index.load() + 1, Data: encodeCommand(operations, time.Now())})
}

func TestAudit_KeepsTheNewestLines_AndRoutineDisplacesNoOperator(t *testing.T) {
	f := newFSM(consistency.NewDataStore(), 1<<30)
	for _, routine := range []bool{false, true} {
		var operations [][]byte
		for n := range AuditLines + 5 {
			operations = append(operations, auditedWrite(t, routine, consistency.Update{RecordKey: consistency.RecordKey{Collection: "new"}, Value: []byte(strconv.Itoa(n))}))
		}
		applyToAudit(f, operations...)
	}
	lines := f.trail.all()
	require.Len(t, lines, 2*AuditLines)
	require.Equal(t, []any{false, `"4"`, `"5"`}, []any{lines[0].GetRoutine(), string(lines[0].GetBefore()), string(lines[0].GetAfter())})

	var saved, again bytes.Buffer
	i, other := f.image(), newFSM(consistency.NewDataStore(), 1<<30)
	require.NoError(t, i.write(&saved))
	require.NoError(t, other.Restore(io.NopCloser(bytes.NewReader(saved.Bytes()))))
	i = other.image()
	require.NoError(t, i.write(&again))
	require.True(t, bytes.Equal(saved.Bytes(), again.Bytes()))
}

func TestAudit_NoLineForOlderFormatsConflictsAndRepetitions(t *testing.T) {
	t.Parallel()
	f, key := newFSM(consistency.NewDataStore(), 1<<30), consistency.RecordKey{Collection: "new"}
	ctx := consistency.WithAuthor(t.Context(), consistency.Author{Actor: "ann@host", Auditor: idleAuditor{}})
	plain := must(AuditedUpdate(ctx, "n1", consistency.Update{RecordKey: key, Value: []byte("1")}))
	format, err := formatOf(plain)
	require.NoError(t, err)
	require.Zero(t, format, "every release must read it")
	applyToAudit(f, plain, auditedWrite(t, false, consistency.Update{RecordKey: key, Value: []byte("2"), IfVersion: new(uint64)}))
	require.Equal(t, "1", string(f.table.Record(key).Value))
	require.Empty(t, f.trail.all())
	note := auditedWrite(t, false, consistency.Update{RecordKey: key, Delete: true, Note: &consistency.Note{Key: key, Action: "left", ID: "once"}})
	applyToAudit(f, note, note)
	require.Len(t, f.trail.all(), 1)
}

func TestAuditLine_ShowsDifferencesWithoutSecrets(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ before, after, wantBefore, wantAfter string }{
		{`{"a":1,"m":{"x":1,"y":2}}`, `{"a":1,"m":{"x":1,"y":3}}`, `{"m":{"y":2}}`, `{"m":{"y":3}}`},
		{`{"password":"a"}`, `{"password":"b","l":[{"apiKey":"c"}]}`, `{"password":"***"}`, `{"l":[{"apiKey":"***"}],"password":"***"}`},
		{`{}`, `{"checker":{"headers":"a:b","path":"/up?t=1"}}`, `{}`, `{"checker":{"headers":"***","path":"/up?***"}}`},
		{`{}`, `{"rules":{"r a:*:naming/token":true}}`, `{}`, `{"rules":{"r a:*:naming/token":true}}`},
	} {
		var line AuditLine
		require.True(t, line.describe([]byte(c.before), []byte(c.after)))
		require.Equal(t, []string{c.wantBefore, c.wantAfter}, []string{string(line.GetBefore()), string(line.GetAfter())})
	}
	var line AuditLine
	line.describe([]byte("\xffbinary"), []byte(`{"a secret":"h1dden","b":"`+strings.Repeat(`\"中`, 5000)+`"}`))
	require.LessOrEqual(t, len(line.GetAfter()), maxValueBytes)
	require.NotContains(t, string(line.GetAfter()), "h1dden")
	require.NotContains(t, string(line.GetBefore()), "binary")
}

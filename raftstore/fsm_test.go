package raftstore

import (
	"bytes"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/naming"
)

func encoded(t testing.TB, op *Operation) []byte {
	t.Helper()
	b, err := proto.Marshal(op)
	require.NoError(t, err)
	return b
}

func TestFSM_MalformedCommandStopsIt(t *testing.T) {
	t.Parallel()
	command := func(ops ...*Operation) []byte {
		var all [][]byte
		for _, op := range ops {
			all = append(all, encoded(t, op))
		}
		return encodeCommand(all, time.UnixMilli(1))
	}
	framed := func(body []byte) []byte { // a body with the checksum that it should have
		b := binary.LittleEndian.AppendUint32(nil, checksum(body))
		return append(b, body...)
	}
	good := command(publishOperation(publication(service(1), host(1))))
	for name, c := range map[string]struct {
		data []byte
		says string
	}{
		"empty":             {nil, "0 bytes"},
		"newer format":      {newerEntry(t), "operation 0: a newer version of the program has written this"},
		"no operation":      {framed(protowire.AppendVarint(protowire.AppendTag(nil, 2, protowire.VarintType), 1)), "0 operations"},
		"cut short":         {[]byte{1, 2}, "2 bytes"},
		"truncated":         {good[:len(good)-3], "checksum"},
		"bit flipped":       {append(slices.Clone(good[:len(good)-20]), append([]byte{good[len(good)-20] ^ 4}, good[len(good)-19:]...)...), "checksum"},
		"garbage":           {framed([]byte{0xff, 0xff, 0xff}), "malformed"},
		"short request":     {command(&Operation{Request: []byte("x"), Change: publishOperation(publication(service(1))).Change}), "a request of 1 bytes"},
		"unknown operation": {command(&Operation{}), "unknown operation"},
		"bad second": {command(
			publishOperation(publication(service(1), host(1))), &Operation{}), "operation 1"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFSM(consistency.NewDataStore(), 1<<20)
			var told []error
			f.failed = func(err error) { told = append(told, err) }
			err, _ := f.Apply(&raft.Log{Index: 7, Term: 3, Data: c.data}).(error)
			require.ErrorContains(t, err, c.says)
			require.ErrorContains(t, err, "log entry 7 of term 3 cannot be applied")
			require.ErrorContains(t, err, "start that version")
			require.NotContains(t, err.Error(), "\n")

			// Nothing goes on from a state that lacks an entry.
			require.Equal(t, err, f.Apply(&raft.Log{Index: 8, Term: 3, Data: good}))
			_, again := f.Snapshot()
			require.Equal(t, err, again)
			require.Equal(t, err, f.Restore(io.NopCloser(bytes.NewReader(nil))))
			require.Zero(t, f.index.load())
			require.Equal(t, []error{err}, told)
		})
	}
}

// Three replicas apply the same log. One starts again from its snapshot now and
// then, one gets the snapshot of another: nothing of that may show, to the byte.
func TestFSM_SameEntriesGiveTheSameState(t *testing.T) {
	t.Parallel()
	for range 5 {
		seed := rand.Uint64()
		t.Logf("seed %d", seed)
		random := rand.New(rand.NewPCG(seed, 0))
		var replicas []*fsm
		for range 3 {
			f := newFSM(consistency.NewDataStore(), 1<<20)
			f.requests.limit = 20
			replicas = append(replicas, f)
		}
		for index := uint64(1); index < 300; index++ {
			entry := &raft.Log{Index: index, Data: randomCommand(t, random)}
			var want []result
			for n, f := range replicas {
				results, ok := f.Apply(entry).([]result)
				require.True(t, ok)
				if n == 0 {
					want = results
				}
				require.Equal(t, want, results)
			}
			switch {
			case index%50 == 0: // a restart
				replicas[1] = restored(t, replicas[1])
			case index%70 == 0: // a snapshot from the leader
				replicas[2] = restored(t, replicas[0])
			}
		}
		require.NotEmpty(t, content(replicas[0].table))
		require.NotEmpty(t, replicas[0].requests.all())
		want := persisted(t, replicas[0])
		for _, f := range replicas {
			require.Equal(t, want, persisted(t, f))
			require.Equal(t, want, persisted(t, restored(t, f)))
		}
	}
}

func TestFSM_EntryAppliedBeforeTheStartIsSkipped(t *testing.T) {
	t.Parallel()
	f := newFSM(consistency.NewDataStore(), 1<<20)
	f.Apply(&raft.Log{Index: 1, Data: encodeCommand([][]byte{encoded(t, publishOperation(publication(service(1), host(1))))}, time.UnixMilli(1))})
	f.Apply(&raft.Log{Index: 2, Data: encodeCommand([][]byte{encoded(t, publishOperation(publication(service(1))))}, time.UnixMilli(1))})
	f.table.Listen(func(consistency.ServiceChanged) { t.Error("what was deleted came back") })
	f.Apply(&raft.Log{Index: 1, Data: encodeCommand([][]byte{encoded(t, publishOperation(publication(service(1), host(1))))}, time.UnixMilli(1))})
	require.Empty(t, f.table.Services(""))
}

func TestFSM_TheFirstNameOfTheClusterCounts(t *testing.T) {
	t.Parallel()
	f := newFSM(consistency.NewDataStore(), 1<<20)
	for n, name := range []string{"a", "b"} {
		f.Apply(&raft.Log{Index: uint64(n + 1), Data: encodeCommand([][]byte{encoded(t, &Operation{Change: &Operation_SetCluster{name}})}, time.UnixMilli(1))})
	}
	require.Equal(t, "a", *f.cluster.Load())
	require.Equal(t, "a", *restored(t, f).cluster.Load())
}

// randomCommand returns a command of some operations. Requests are repeated now and
// then, and times jump.
func randomCommand(t *testing.T, random *rand.Rand) []byte {
	t.Helper()
	var all [][]byte
	for range 1 + random.IntN(4) {
		name := ""
		if random.IntN(2) == 0 {
			name = "request-" + strconv.Itoa(random.IntN(8))
		}
		op, err := encode(randomOperation(random))
		require.NoError(t, err)
		all = append(all, marked(op, name))
	}
	return encodeCommand(all, time.UnixMilli(1_700_000_000_000+random.Int64N(2*requestMemory.Milliseconds())))
}

func randomOperation(random *rand.Rand) *Operation {
	svc, i := service(random.IntN(5)), host(random.IntN(5))
	u := []consistency.Update{
		settings(svc, random.Float64()), override(svc, i, random.Float64()),
		{RecordKey: consistency.RecordKey{Collection: "things", Name: strconv.Itoa(random.IntN(2))}, Value: []byte(strconv.Itoa(random.IntN(3)))},
	}[random.IntN(3)]
	switch random.IntN(7) {
	case 0, 1, 2:
		return publishOperation(consistency.Publication{
			Service: svc, Publisher: service(random.IntN(3)).Name,
			Instances: []*naming.Registration{i, host(7)}[:random.IntN(3)],
		})
	case 3, 4:
		u = removal(u)
	case 5:
		version := uint64(0)
		u.IfVersion = &version
	}
	return updateOperation(u)
}

func TestVersionAt_GrowsAlongTheLog(t *testing.T) {
	t.Parallel()
	require.Positive(t, versionAt(2, 0).Compare(versionAt(1, maxOperations)))
	require.Positive(t, versionAt(1, 1).Compare(versionAt(1, 0)))
	require.Less(t, maxOperations, 1<<positionBits)
}

// due writes entries with some operations to the FSM until it asks for a snapshot, and returns how many
// bytes they hold; 0 when it does not ask within most entries.
func due(t testing.TB, f *fsm, most int, operations ...*Operation) (entries, size int) {
	t.Helper()
	data := entriesOf(t, len(operations), func(n int) *Operation { return operations[n] })()
	for n := range most {
		f.Apply(&raft.Log{Index: f.index.load() + 1, Data: data})
		select {
		case <-f.fullCh:
			return n + 1, (n + 1) * len(data)
		default:
		}
	}
	return 0, 0
}

// A large state is not written again for every few entries.
func TestFSM_SnapshotsCostNoMoreThanTheLog(t *testing.T) {
	const limit, each = 256 << 10, 100 << 10
	write := updateOperation(blob(0, each))
	f := filledFSM(t, 1)
	f.growth.limit = 4 * limit
	_, size := due(t, f, 100, write)
	require.InDelta(t, 4*limit, size, 2*each)

	large := filledFSM(t, 5_000)
	kept := len(persisted(t, large))
	require.Greater(t, kept, 2*limit)
	for name, f := range map[string]*fsm{"written": large, "restored": restored(t, large)} {
		f.growth.limit = limit
		_, size := due(t, f, kept, write)
		require.InDelta(t, kept*5/4, size, 2*each, name)
	}
}

// A start spends its time on entries and operations, however small they are.
func TestFSM_SmallEntriesDoNotOutnumberTheState(t *testing.T) {
	const items = 20_000
	state, tiny := filledFSM(t, items/4), updateOperation(blob(0, 0))
	state.growth.limit = DefaultConfig().SnapshotBytes
	single, _ := due(t, restored(t, state), items, tiny)
	require.Greater(t, single, items/4)
	full, _ := due(t, restored(t, state), 2*items/maxOperations, slices.Repeat([]*Operation{tiny}, maxOperations)...)
	require.Greater(t, full*maxOperations, single)
}

func TestFSM_SnapshotAnswersEarlierRequests(t *testing.T) {
	t.Parallel()
	f := filledFSM(t, 1)
	wake(f.fullCh)
	persisted(t, f)
	require.Empty(t, f.fullCh)
}

// Most verdicts of health checks have an empty value.
func TestFSM_SnapshotKeepsEmptyRecords(t *testing.T) {
	t.Parallel()
	f, k := filledFSM(t, 1), consistency.RecordKey{Collection: "marks", Name: "a"}
	require.NoError(t, f.table.Update(consistency.Update{RecordKey: k, Value: []byte{}}, 7))
	require.EqualValues(t, 7, restored(t, f).table.Record(k).Version)
}

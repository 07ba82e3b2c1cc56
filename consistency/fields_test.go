package consistency

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// referenceSet defines the result of one field. Existing logs were applied with it, so it must not change.
func referenceSet(object json.RawMessage, path []string, value json.RawMessage) (json.RawMessage, error) {
	if len(path) == 0 {
		return value, nil
	}
	var fields map[string]json.RawMessage
	if len(object) > 0 {
		if err := json.Unmarshal(object, &fields); err != nil {
			return nil, err
		}
	}
	inner, err := referenceSet(fields[path[0]], path[1:], value)
	if err != nil {
		return nil, err
	}
	if fields == nil {
		fields = make(map[string]json.RawMessage)
	}
	fields[path[0]] = inner
	if len(inner) == 0 {
		delete(fields, path[0])
	}
	if len(fields) == 0 {
		return nil, nil
	}
	return json.Marshal(fields)
}

// requireAsReference compares the bytes, whether they are nil, and whether there is an error, which it returns.
func requireAsReference(t *testing.T, stored []byte, fields []Field) (failed bool) {
	t.Helper()
	want := stored
	for _, f := range fields {
		var err error
		want, err = referenceSet(want, f.Path, f.Value)
		if err != nil {
			failed = true
			break
		}
	}
	got, err := (&Update{Set: fields}).Apply(stored)
	if failed != (err != nil) || !sameValue(want, got) {
		t.Fatalf("%.200q with %.200q:\nwant %.200q, failed: %t\ngot  %.200q, %v", stored, fields, want, failed, got, err)
	}
	return failed
}

// oddJSON makes the texts that decoding and encoding change: spaces, escapes, repeated names and invalid UTF-8.
type oddJSON struct{ *rand.Rand }

func (r oddJSON) pick(choices ...string) string { return choices[r.IntN(len(choices))] }

func (r oddJSON) name() string {
	if r.IntN(4) > 0 {
		return r.pick("a", "b", "c")
	}
	return r.pick("", "A", "<&>", "\u2028", "é", "\ufffd", "\uff5e", "😀", "\xff", "\xfe", "\xe2\x80", "\"", "\x00")
}

func (r oddJSON) object(depth int) string {
	members := make([]string, r.IntN(5))
	for n := range members {
		name := strings.NewReplacer(`"`, `\"`, "\x00", `\u0000`).Replace(r.name())
		if r.IntN(10) == 0 {
			name = r.pick(`\u0061`, `\ud800`, `\ud83d\ude00`, `\/`, `\u003c\u0026>`)
		}
		members[n] = `"` + name + r.pick(`":`, `" : `) + r.value(depth-1)
	}
	return r.pick("{", " {\n") + strings.Join(members, r.pick(",", " , ")) + r.pick("}", "} ")
}

func (r oddJSON) value(depth int) string {
	if depth > 0 && r.IntN(5) > 0 {
		return r.object(depth)
	}
	return r.pick("null", "null", "{}", "{ }", "true", "-0", "1.50", "1E+400", `""`, `"<\u0041\/>"`, "\"\u2028\xff\"",
		`"\ud800"`, `[ 1, {"b":1, "a":2} ]`)
}

// text returns the value of a record or of a field, which can be absent or invalid.
func (r oddJSON) text(depth int) []byte {
	switch n := r.IntN(100); {
	case n < 2:
		return []byte(r.pick("{", " ", "1,2", `{"a":}`, "{}x"))
	case n < 5:
		return []byte{}
	case n < 30:
		return nil
	}
	return []byte(r.value(depth))
}

func TestUpdate_Apply_EqualsReference(t *testing.T) {
	t.Parallel()
	const seed, cases = 1, 5_000
	r := oddJSON{rand.New(rand.NewPCG(seed, 0))}
	failures := 0
	for range cases {
		fields := make([]Field, r.IntN(9))
		for n := range fields {
			for range []int{0, 1, 1, 1, 1, 2, 2, 2, 2, 3}[r.IntN(10)] {
				fields[n].Path = append(fields[n].Path, r.name())
			}
			fields[n].Value = r.text(3 - len(fields[n].Path))
		}
		if requireAsReference(t, r.text(3), fields) {
			failures++
		}
	}
	t.Logf("seed %d: %d of %d updates fail", seed, failures, cases)
	require.Positive(t, failures)
	require.Less(t, failures, cases/2)
}

func TestUpdate_Apply_DeepestValue_EqualsReference(t *testing.T) {
	t.Parallel()
	for depth := 9_998; depth <= 10_001; depth++ { // encoding/json allows 10,000 levels
		deep := Field{Path: []string{"a", "b"}, Value: []byte(strings.Repeat("[", depth) + strings.Repeat("]", depth))}
		requireAsReference(t, nil, []Field{deep})
		requireAsReference(t, nil, []Field{deep, {Path: []string{"a"}}})
	}
}

func keyFields(count int, prefix, value string) []Field {
	fields := make([]Field, count)
	for n := range fields {
		fields[n] = Field{Path: []string{"metadata", prefix + strconv.Itoa(n)}, Value: []byte(value)}
	}
	return fields
}

// The test is not parallel, because it counts the allocations of the process.
func TestUpdate_Apply_CostIsLinear(t *testing.T) {
	allocations := func(keys int) float64 {
		stored, err := (&Update{Set: keyFields(keys, "stored", "1")}).Apply(nil)
		require.NoError(t, err)
		u := Update{Set: slices.Concat(keyFields(keys, "new", "1"), keyFields(keys, "absent", ""))}
		return testing.AllocsPerRun(1, func() {
			_, err := u.Apply(stored)
			require.NoError(t, err)
		})
	}
	require.Less(t, allocations(1_000), 15*allocations(100))
}

func TestUpdate_Check_RefusesWhatTheTableStillApplies(t *testing.T) {
	t.Parallel()
	one := Update{RecordKey: RecordKey{Collection: "c"}, Set: keyFields(1, "k", "1")}
	for name, c := range map[string]struct {
		limit  int
		update func(n int) Update
	}{
		"fields":  {maxFields, func(n int) Update { return Update{With: []Update{one}, Set: keyFields(n-1, "k", "")} }},
		"levels":  {maxDepth, func(n int) Update { return Update{Set: []Field{{Path: make([]string, n)}}} }},
		"repeats": {maxRepeats, func(n int) Update { return Update{With: slices.Repeat([]Update{one}, n)} }},
	} {
		require.NoError(t, new(c.update(c.limit)).Check(), name)
		beyond := c.update(c.limit + 1)
		var invalid *naming.InvalidError
		require.ErrorAs(t, beyond.Check(), &invalid, name)
		require.Equal(t, strconv.Itoa(c.limit), invalid.Detail, name)
		require.NoError(t, NewDataStore().Update(beyond, 1), name)
	}
}

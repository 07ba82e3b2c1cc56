package naming_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// texts has lengths on both sides of a varint's byte, and bytes that look like lengths.
func texts() []string {
	return []string{
		"", "a", "ab", "b", "\x00", "\x01a", "\x80\xff", "天气", strings.Repeat("x", 126), strings.Repeat("x", 127),
		strings.Repeat("x", 128), strings.Repeat("y", 20_000),
	}
}

func requireEntries(t *testing.T, want map[string]string, m naming.Metadata) {
	t.Helper()
	var keys []string
	for key := range m.All() {
		keys = append(keys, key)
	}
	require.Equal(t, slices.Sorted(maps.Keys(want)), keys)
	require.True(t, maps.Equal(want, m.Map()))
	require.Equal(t, len(want), m.Len())
	require.Equal(t, len(want) == 0, m.IsZero())
	for _, key := range texts() {
		value, found := m.Lookup(key)
		wanted, exists := want[key]
		require.Equal(t, exists, found)
		require.Equal(t, wanted, value)
	}
}

func TestMetadata_BehavesLikeAMapWhateverItShares(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // a seeded test
	pick := func() string { return texts()[random.IntN(len(texts()))] }
	want := make(map[string]string)
	var m naming.Metadata
	for range 2000 {
		before := maps.Clone(want)
		previous := m
		key := pick()
		switch random.IntN(3) {
		case 0:
			delete(want, key)
			m = m.Without(func(k string) bool { return k == key })
		case 1:
			want[key] = pick()
			m = m.With(map[string]string{key: want[key]})
		default:
			want[key] = pick()
			m = naming.MetadataOf(want).Sharing(m)
		}
		requireEntries(t, want, m)
		requireEntries(t, before, previous)
		require.Equal(t, maps.Equal(before, want), m.Equal(previous))
		require.True(t, m.Equal(naming.MetadataOf(want)))
	}
}

func TestPackMetadata_LastValueOfAKeyCounts(t *testing.T) {
	m := naming.PackMetadata([]naming.Pair{{Key: "b", Value: "1"}, {Key: "a", Value: "2"}, {Key: "b", Value: "3"}})
	requireEntries(t, map[string]string{"a": "2", "b": "3"}, m)
}

func TestMetadata_ProcessesOfOneReleaseShareItsTexts(t *testing.T) {
	var last naming.Metadata
	for _, release := range []string{"list,get", "list,get,create,update,delete"} {
		copies := make(map[*byte]bool)
		for pid := range 100 {
			entries := map[string]string{"interface": "com.example.Orders", "methods": release, "pid": fmt.Sprint(pid)}
			last = naming.MetadataOf(entries).Sharing(last)
			requireEntries(t, entries, last)
			copies[unsafe.StringData(last.Get("methods"))] = true
		}
		require.LessOrEqual(t, len(copies), 2, release)
	}
}

func TestMetadata_HasTheJSONOfAMap(t *testing.T) {
	for _, text := range []string{`null`, `{"":"","a":"1"}`} {
		var m naming.Metadata
		require.NoError(t, json.Unmarshal([]byte(text), &m))
		written, err := json.Marshal(m)
		require.NoError(t, err)
		require.Equal(t, text, string(written))
	}
}

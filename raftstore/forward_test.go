package raftstore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

func TestStore_WriteOfAnotherNode(t *testing.T) {
	t.Parallel()
	s := ready(t, start(t, testConfig(t.TempDir())))
	write := func(operation []byte, request string) uint64 {
		t.Helper()
		index, err := s.Write(t.Context(), operation, request)
		require.NoError(t, err)
		return index
	}
	publish := must(EncodePublish(publication(service(1), host(1))))
	index := write(publish, "r")
	write(must(EncodeUpdate(settings(service(1), 0.5))), "")
	write(must(EncodeUpdate(override(service(1), host(1), 3))), "")
	stat := s.Stat(service(1))
	require.Equal(t, []int{1, 1}, []int{stat.Instances, stat.Overrides})
	require.InDelta(t, 0.5, stat.Settings.ProtectThreshold, 0)
	write(must(EncodePublish(publication(service(1)))), "")
	require.Equal(t, index, write(publish, "r"))
	require.Zero(t, s.Stat(service(1)).Instances, "a repeated one is applied once")

	for name, b := range map[string][]byte{
		"nothing":        nil,
		"garbage":        {0xff},
		"unknown":        encoded(t, &Operation{}),
		"a newer format": encoded(t, &Operation{Format: newestFormat + 1, Change: publishOperation(publication(service(1))).Change}),
	} {
		_, err := s.Write(t.Context(), b, "")
		require.ErrorIs(t, err, consistency.ErrNotReady, name)
	}
	require.NoError(t, s.fsm.failure())
}

// An answer that was lost must not turn a conflict into success, nor success into one.
func TestStore_RepeatedConditionalWrite(t *testing.T) {
	t.Parallel()
	s := ready(t, start(t, testConfig(t.TempDir())))
	u := settings(service(1), 0.5)
	u.IfVersion = new(uint64)
	create := must(EncodeUpdate(u))
	first, err := s.Write(t.Context(), create, "one")
	require.NoError(t, err)
	again, err := s.Write(t.Context(), create, "one")
	require.NoError(t, err)
	require.Equal(t, first, again)
	for range 2 {
		_, err = s.Write(t.Context(), create, "two")
		require.ErrorIs(t, err, consistency.ErrConflict)
	}
}

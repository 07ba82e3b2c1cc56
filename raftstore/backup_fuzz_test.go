package raftstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	"rollcall/naming"
)

// snapshotRecord returns a record with its length, which has some bytes at a path of field numbers.
func snapshotRecord(content []byte, path ...protowire.Number) []byte {
	for _, number := range slices.Backward(path) {
		content = protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), content)
	}
	return protowire.AppendBytes(nil, content)
}

func snapshotHeader(records uint64) []byte {
	return snapshotRecord(binary.AppendUvarint([]byte{0x10}, records))
}

// inspectCost inspects a backup with a valid checksum, and returns the allocated bytes.
func inspectCost(content []byte) (uint64, error) {
	file := append([]byte(snapshotMagic), content...)
	sum := sha256.Sum256(file)
	file = append(file, sum[:]...)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := inspect(bytes.NewReader(file))
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc, err
}

func TestInspect_ForgedBackup_IsRefusedCheaply(t *testing.T) {
	const many = 200_000
	empty := func(tag byte) []byte { return bytes.Repeat([]byte{tag, 0}, many) }
	for name, content := range map[string][]byte{
		"count":            snapshotHeader(1 << 40),
		"length of header": binary.AppendUvarint(nil, maxRecord),
		"length of record": binary.AppendUvarint(snapshotHeader(1), maxRecord),
		"instances":        append(snapshotHeader(1), snapshotRecord(empty(0x1a), 3, 1)...),
		"updates":          append(snapshotHeader(1), snapshotRecord(empty(0x52), 3, 3)...),
		"records":          append(snapshotHeader(many), bytes.Repeat(snapshotRecord(nil, 3, 1, 3), many)...),
	} {
		t.Run(name, func(t *testing.T) {
			allocated, err := inspectCost(content)
			require.Less(t, allocated, uint64(8<<20))
			require.ErrorContains(t, err, "the backup is damaged")
		})
	}
}

func FuzzInspect(f *testing.F) {
	f.Add(append(snapshotHeader(1), snapshotRecord([]byte("\x12\x09127.0.0.1\x4a\x01k\x4a\x01v"), 3, 1, 3)...))
	f.Add(append(snapshotHeader(1), snapshotRecord([]byte("\x0a\x05users\x1a\x01a\x22\x02{}"), 3, 3)...))
	legacyHeader := snapshotRecord([]byte{0x08, 1, 0x10, 1, 0x18, 1})
	f.Add(append(legacyHeader, snapshotRecord([]byte("\x12\x09127.0.0.1"), 2, 3)...))
	f.Fuzz(func(t *testing.T, content []byte) {
		allocated, err := inspectCost(content)
		require.Less(t, allocated, uint64(8<<20+100*len(content)))
		if err != nil {
			require.ErrorAs(t, err, new(*naming.InvalidError))
		}
	})
}

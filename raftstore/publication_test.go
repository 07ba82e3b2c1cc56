package raftstore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
)

// The protobuf library must decode the same from whatever readPublications accepts.
func FuzzReadPublications(f *testing.F) {
	f.Add([]byte{})
	for _, all := range [][]consistency.Publication{
		{publication(service(1), host(1))},
		{{}, publication(service(1), host(1), host(2)), {Service: service(2), Publisher: "p", Cause: consistency.CauseOperator, Actor: "ann@host"}},
	} {
		var operations [][]byte
		for _, p := range all {
			b, err := EncodePublish(p)
			require.NoError(f, err)
			operations = append(operations, b, marked(b, "request"))
		}
		b := encodeCommand(operations, time.UnixMilli(1))[checksumBytes:]
		_, ok := readPublications(b)
		require.True(f, ok)
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		got, ok := readPublications(b)
		if !ok {
			return
		}
		want, err := unmarshalCommand(b)
		require.NoError(t, err)
		require.Equal(t, want.timeMs, got.timeMs)
		require.Len(t, got.operations, len(want.operations))
		for n, op := range want.operations {
			require.Zero(t, op.format)
			require.Equal(t, string(op.request), string(got.operations[n].request))
			// Messages, because a weight can be NaN.
			a, b := publishOperation(op.change.(consistency.Publication)), publishOperation(got.operations[n].change.(consistency.Publication))
			require.True(t, proto.Equal(a, b), "%v\n%v", a, b)
		}
	})
}

package legacy

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"
)

func db() *ServiceKey { return &ServiceKey{Namespace: "public", Group: "g", Name: "db"} }

func entry(t testing.TB, timeMs uint64, ops ...*Operation) []byte {
	t.Helper()
	body, err := proto.Marshal(&Command{Operations: ops, TimeMs: timeMs})
	require.NoError(t, err)
	return append(binary.LittleEndian.AppendUint32([]byte{Format}, crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))), body...)
}

func snapshot(t testing.TB, messages ...proto.Message) *bufio.Reader {
	t.Helper()
	file := bytes.NewBufferString(magic)
	for _, m := range messages {
		_, err := protodelim.MarshalTo(file, m)
		require.NoError(t, err)
	}
	sum := sha256.Sum256(file.Bytes())
	file.Write(sum[:])
	return bufio.NewReader(file)
}

func setSwitch(request byte, value string) *Operation {
	return &Operation{Request: bytes.Repeat([]byte{request}, 16), Change: &Operation_PutSwitch{&SwitchOp{Name: "s", Value: value}}}
}

func TestState_RepeatedRequest_IsSkippedForTenMinutes(t *testing.T) {
	first := setSwitch(1, "first")
	s, err := ReadSnapshot(snapshot(t,
		&SnapshotHeader{Format: Format, Index: 7, Records: 2, TimeMs: 1000},
		&SnapshotRecord{Content: &SnapshotRecord_Request{&RequestRecord{Request: first.GetRequest(), TimeMs: 1000}}},
		&SnapshotRecord{Content: &SnapshotRecord_Switch{first.GetPutSwitch()}},
	))
	require.NoError(t, err)
	require.NotZero(t, s.records[switchKey("s")].Version, "or the record would not exist")

	require.NoError(t, s.Apply(8, entry(t, 2000, setSwitch(2, "second"), setSwitch(3, "third"), setSwitch(2, "second"))))
	require.NoError(t, s.Apply(9, entry(t, 1000+requestMemoryMs-1, first)))
	require.Equal(t, "third", string(s.records[switchKey("s")].Value))
	require.Equal(t, uint64(8<<16|1), s.records[switchKey("s")].Version)

	require.NoError(t, s.Apply(10, entry(t, 1000+requestMemoryMs, first)))
	require.Equal(t, "first", string(s.records[switchKey("s")].Value))
}

func TestState_Instances(t *testing.T) {
	s := NewState()
	publish := func(publisher string, instances ...*Instance) *Operation {
		return &Operation{Change: &Operation_Publish{&PublishOp{Service: db(), Publisher: publisher, Instances: instances}}}
	}
	require.NoError(t, s.Apply(2, entry(t, 0,
		publish("a", &Instance{Ip: "replaced"}),
		publish("a", &Instance{Ip: "twice", Weight: 1}, &Instance{Ip: "deleted"}, &Instance{Ip: "twice", Weight: 2}),
		publish("b", &Instance{Ip: "withdrawn"}),
		publish("b"),
		&Operation{Change: &Operation_PutInstance{&InstanceOp{Service: db(), Publisher: "a", Instance: &Instance{Ip: "added", Weight: 3}}}},
		&Operation{Change: &Operation_Delete{&DeleteOp{Service: db(), Kind: DatumKind_DATUM_KIND_INSTANCE, Publisher: "a", Instance: &InstanceKey{Ip: "deleted"}}}},
		&Operation{Change: &Operation_SetCluster{&ClusterOp{Id: "first"}}},
		&Operation{Change: &Operation_SetCluster{&ClusterOp{Id: "second"}}},
	)))
	datums, _ := s.Content()
	weights := make(map[string]float64)
	for _, d := range datums {
		weights[d.Instance.IP] = d.Instance.Weight
	}
	require.Equal(t, map[string]float64{"twice": 2, "added": 3}, weights)
	require.Equal(t, "first", s.Cluster)
}

func TestState_EarlierFormats(t *testing.T) {
	b := entry(t, 0, setSwitch(1, "on"))
	for _, earlier := range [][]byte{append([]byte{1}, b[5:]...), append([]byte{2}, b[1:]...)} {
		s := NewState()
		require.NoError(t, s.Apply(2, earlier))
		require.Equal(t, "on", string(s.records[switchKey("s")].Value))
	}
	empty := snapshot(t, &SnapshotHeader{Format: 1, Index: 9})
	require.True(t, IsSnapshot(empty))
	s, err := ReadSnapshot(empty)
	require.NoError(t, err)
	require.Equal(t, uint64(9), s.Index)
}

func TestState_MalformedEntry_IsAnError(t *testing.T) {
	for _, op := range []*Operation{
		{},
		{Request: []byte{1}, Change: setSwitch(1, "on").GetChange()},
		{Change: &Operation_Publish{}},
		{Change: &Operation_PutInstance{&InstanceOp{Service: db()}}},
		{Change: &Operation_PutSettings{&SettingsOp{Service: db()}}},
		{Change: &Operation_PutSettings{&SettingsOp{Service: db(), Settings: &Settings{Kind: 9}}}},
		{Change: &Operation_PutOverride{&OverrideOp{Service: db()}}},
		{Change: &Operation_PutSwitch{}},
		{Change: &Operation_PutNamespace{}},
		{Change: &Operation_PutCluster{&ClusterSettingsOp{Service: db()}}},
		{Change: &Operation_Delete{&DeleteOp{Service: db()}}},
	} {
		require.ErrorContains(t, NewState().Apply(2, entry(t, 0, op)), "operation 0", "%v", op)
	}
	require.Error(t, NewState().Apply(2, nil))
	require.Error(t, NewState().Apply(2, entry(t, 1)))
}

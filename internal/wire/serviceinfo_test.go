package wire_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
	"rollcall/naming"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// example returns a service in which every field has a value other than its default.
func example() *naming.ServiceInfo {
	plain := naming.NewRegistration("10.0.0.1", 8080)
	full := naming.Registration{
		ID: `own "id"`, IP: "host-2.example", Port: 65535, Cluster: "C-2", Weight: 0.25, Enabled: true,
		Metadata: naming.MetadataOf(map[string]string{
			"zone": "west", "a": "", naming.MetaBeatInterval: "1000", naming.MetaBeatTimeout: "3000", naming.MetaDeleteTimeout: "9000",
			naming.MetaIDGenerator: "snowflake", "text": "<a&b> 服务 \"quoted\"\n",
		}),
	}
	six := naming.NewRegistration("fe80::1", 0)
	six.Weight = 10000
	six.Metadata = naming.MetadataOf(map[string]string{naming.MetaBeatInterval: "no number"})
	return &naming.ServiceInfo{
		Key:      naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: "providers:com.example.Api:1.0:"},
		Clusters: "DEFAULT,C-2", Hosts: []*naming.Registration{&plain, &full, &six},
		ReachedProtection: true, CacheMs: 10000, LastRefTimeMs: 1748766600123,
	}
}

func TestServiceInfo_Golden(t *testing.T) {
	empty := &naming.ServiceInfo{Key: naming.ServiceKey{Namespace: "dev", Group: "g", Name: "s"}, CacheMs: 3000, LastRefTimeMs: 1}
	for name, got := range map[string][]byte{
		"grpc.json":       wire.ServiceInfoGRPC(example()),
		"http.json":       wire.ServiceInfoHTTP(example()),
		"udp.json":        datagramList(t, example()),
		"datagram.json":   gunzip(t, wire.Datagram(482735119021, example())),
		"grpc-empty.json": wire.ServiceInfoGRPC(empty),
		"http-empty.json": wire.ServiceInfoHTTP(empty),
		"udp-empty.json":  datagramList(t, empty),
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join("testdata", "serviceinfo", name)
			if *update {
				require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o750))
				require.NoError(t, os.WriteFile(path, append(bytes.Clone(got), '\n'), 0o600))
			}
			want, err := os.ReadFile(path)
			require.NoError(t, err, "run the tests with -update once")
			require.Equal(t, strings.TrimSuffix(string(want), "\n"), string(got))
			require.True(t, json.Valid(got))
		})
	}
}

func TestServiceInfo_Differences(t *testing.T) {
	keys := func(b []byte) map[string]any {
		m := make(map[string]any)
		require.NoError(t, json.Unmarshal(b, &m))
		return m
	}
	g, h, u := keys(wire.ServiceInfoGRPC(example())), keys(wire.ServiceInfoHTTP(example())), keys(datagramList(t, example()))
	require.Equal(t, "providers:com.example.Api:1.0:", g["name"])
	require.Equal(t, "DEFAULT_GROUP@@providers:com.example.Api:1.0:", h["name"])
	require.Equal(t, h["name"], u["name"])
	require.Equal(t, "DEFAULT_GROUP", g["groupName"])
	require.NotContains(t, u, "groupName")
	require.Equal(t, true, g["reachProtectionThreshold"])
	require.Equal(t, false, u["reachProtectionThreshold"])
	for _, host := range h["hosts"].([]any) { // only lists over HTTP have the derived fields
		for _, key := range []string{"instanceHeartBeatInterval", "instanceHeartBeatTimeOut", "ipDeleteTimeout"} {
			require.Contains(t, host, key)
			delete(host.(map[string]any), key)
		}
		delete(host.(map[string]any), "instanceIdGenerator")
	}
	require.Equal(t, g["hosts"], h["hosts"])
	require.Equal(t, g["hosts"], u["hosts"])
	hosts := g["hosts"].([]any)
	require.Equal(t, "10.0.0.1#8080#DEFAULT#DEFAULT_GROUP@@providers:com.example.Api:1.0:", hosts[0].(map[string]any)["instanceId"])
}

func TestServiceInfoHTTP_HasTheHeartbeatTimesOfEachInstance(t *testing.T) {
	plain := naming.NewRegistration("127.0.0.1", 1)
	own := naming.NewRegistration("127.0.0.1", 2)
	own.Metadata = naming.MetadataOf(map[string]string{
		naming.MetaBeatInterval: "1000", naming.MetaBeatTimeout: "4000", naming.MetaDeleteTimeout: "9000",
	})
	type times struct{ InstanceHeartBeatInterval, InstanceHeartBeatTimeOut, IPDeleteTimeout int }
	var list struct{ Hosts []times }
	require.NoError(
		t, json.Unmarshal(wire.ServiceInfoHTTP(&naming.ServiceInfo{Hosts: []*naming.Registration{&plain, &own}}), &list),
	)
	require.Equal(t, []times{{5000, 15000, 30000}, {1000, 4000, 9000}}, list.Hosts)
}

func TestServiceInfo_EncodedOnce(t *testing.T) {
	info := example()
	var wg sync.WaitGroup
	got := make([][]byte, 8)
	for n := range got {
		wg.Go(func() { got[n] = wire.ServiceInfoGRPC(info) })
	}
	wg.Wait()
	for _, b := range got {
		require.Same(t, &got[0][0], &b[0])
	}
	require.NotEqual(t, string(wire.ServiceInfoHTTP(info)), string(wire.ServiceInfoGRPC(info)))
}

func TestDatagram(t *testing.T) {
	var d struct {
		Type        string `json:"type"`
		Data        string `json:"data"`
		LastRefTime uint64 `json:"lastRefTime"`
	}
	require.NoError(t, json.Unmarshal(gunzip(t, wire.Datagram(1<<53-1, example())), &d))
	require.Equal(t, "dom", d.Type)
	require.Equal(t, uint64(1<<53-1), d.LastRefTime)
	require.True(t, json.Valid([]byte(d.Data)))
}

func TestDatagramAck(t *testing.T) {
	for in, want := range map[string]uint64{
		`{"type": "push-ack", "lastRefTime":"482735119021", "data":""}`: 482735119021, // Java and Go
		`{"type":"push-ack","lastRefTime":482735119021,"data":""}`:      482735119021, // Node
		`{"type":"push-ack","lastRefTime":0}`:                           0,
	} {
		seq, push, ok := wire.DatagramAck([]byte(in))
		require.True(t, ok, in)
		require.True(t, push, in)
		require.Equal(t, want, seq)
	}
	for _, in := range []string{
		``, `x`, `null`, `[]`, `{}`, `{"type":"push-ack"}`,
		`{"type":"push-ack","lastRefTime":"x"}`, `{"type":"push-ack","lastRefTime":-1}`, `{"type":"push-ack","lastRefTime":1.5}`,
		`{"type":"push-ack","lastRefTime":{}}`, `{"lastRefTime":"1"}`, "\x1f\x8b\x08",
	} {
		_, _, ok := wire.DatagramAck([]byte(in))
		require.False(t, ok, in)
	}
	seq, push, ok := wire.DatagramAck([]byte(`{"type":"unknown-ack","lastRefTime":"1","data":""}`))
	require.Equal(t, []any{uint64(1), false, true}, []any{seq, push, ok})
}

package raftstore

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"rollcall/consistency"
	"rollcall/naming"
)

const (
	wait = time.Minute
	tick = 2 * time.Millisecond
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(childFolder); dir != "" {
		child(dir)
		os.Exit(1) // it should have been killed
	}
	goleak.VerifyTestMain(m)
}

// tcpConfig returns a configuration for a node on loopback.
func tcpConfig(dir string) Config {
	cfg := DefaultConfig()
	cfg.Dir, cfg.Node, cfg.Bind = dir, filepath.Base(dir), "127.0.0.1:0"
	return cfg
}

// testConfig returns a configuration for a node with a transport in memory.
func testConfig(dir string) Config {
	cfg := tcpConfig(dir)
	_, cfg.Transport = raft.NewInmemTransport("")
	return cfg
}

// start returns a started store that is closed at the end of the test. prepare is called
// before the start.
func start(t testing.TB, cfg Config, prepare ...func(*Store)) *Store {
	t.Helper()
	s, err := New(cfg, problem.NewReporter(nil))
	require.NoError(t, err)
	for _, fn := range prepare {
		fn(s)
	}
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	require.NoError(t, s.Start(nil))
	return s
}

func ready(t testing.TB, s *Store) *Store {
	t.Helper()
	require.Eventually(t, func() bool { return s.Ready() == nil }, wait, tick)
	return s
}

func service(n int) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: "service-" + strconv.Itoa(n)}
}

func host(n int) *naming.Registration {
	i := naming.NewRegistration(fmt.Sprintf("10.0.%d.%d", n/256, n%256), 8080)
	i.Ephemeral = false
	i.Metadata = naming.MetadataOf(map[string]string{"zone": "a", "number": strconv.Itoa(n)})
	return &i
}

func publication(svc naming.ServiceKey, hosts ...*naming.Registration) consistency.Publication {
	return consistency.Publication{Service: svc, Publisher: "10.0.0.1:8080", Instances: hosts}
}

func settings(svc naming.ServiceKey, threshold float64) consistency.Update {
	return consistency.Update{
		RecordKey: consistency.RecordKey{Collection: consistency.CollectionSettings, Service: svc},
		Value:     fmt.Appendf(nil, `{"protectThreshold":%v}`, threshold),
	}
}

// override sets one field of an override.
func override(svc naming.ServiceKey, i *naming.Registration, weight float64) consistency.Update {
	return consistency.Update{
		RecordKey: consistency.OverrideKey(svc, i.Key()),
		Set:       []consistency.Field{{Path: []string{"weight"}, Value: fmt.Append(nil, weight)}},
	}
}

// removal deletes the record that an update changes.
func removal(u consistency.Update) consistency.Update {
	return consistency.Update{RecordKey: u.RecordKey, Delete: true}
}

// newerEntry returns a log entry as a newer version of the program might write it.
func newerEntry(t testing.TB) []byte {
	t.Helper()
	op := publishOperation(publication(service(1), host(1)))
	op.Format = newestFormat + 1
	return encodeCommand([][]byte{encoded(t, op)}, time.UnixMilli(1))
}

// writeAll writes publications for n services, with settings and an override in
// every third.
func writeAll(t testing.TB, s *Store, from, n int) {
	t.Helper()
	for i := from; i < from+n; i++ {
		require.NoError(t, s.Publish(t.Context(), publication(service(i), host(i), host(i+1))))
		if i%3 == 0 {
			require.NoError(t, s.Update(t.Context(), settings(service(i), 0.5)))
			require.NoError(t, s.Update(t.Context(), override(service(i), host(i), 7)))
		}
	}
}

// content returns everything in the table, comparable with require.ElementsMatch.
func content(table *consistency.DataStore) []string {
	var out []string
	datums, records := table.Datums()
	for _, d := range datums {
		out = append(out, fmt.Sprintf("%+v %d %+v", d.Key, d.Version.Time, *d.Instance))
	}
	for _, r := range records {
		out = append(out, fmt.Sprintf("%+v %d %s", r.RecordKey, r.Version, r.Value))
	}
	return out
}

// values returns the content without versions, which a restore replaces.
func values(table *consistency.DataStore) []string {
	var out []string
	datums, records := table.Datums()
	for _, d := range datums {
		out = append(out, fmt.Sprintf("%+v %+v", d.Key, *d.Instance))
	}
	for _, r := range records {
		out = append(out, fmt.Sprintf("%+v %x", r.RecordKey, sha256.Sum256(r.Value)))
	}
	slices.Sort(out)
	return out
}

// blob returns an update that stores a record of a size.
func blob(n, size int) consistency.Update {
	return consistency.Update{
		RecordKey: consistency.RecordKey{Collection: "blobs", Name: strconv.Itoa(n)},
		Value:     fmt.Appendf(nil, "%q", strings.Repeat("x", size)),
	}
}

// takeSnapshot makes the store take a snapshot and returns the folder of it.
func takeSnapshot(t testing.TB, s *Store) string {
	t.Helper()
	<-time.After(time.Millisecond) // the name of a snapshot has its time
	require.NoError(t, s.raft.Snapshot().Error())
	list, err := listSnapshots(s.cfg.Dir)
	require.NoError(t, err)
	require.NotEmpty(t, list)
	return filepath.Join(s.cfg.Dir, snapshotFolder, list[0].name)
}

package server

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha1"
	"crypto/subtle"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
	"rollcall/raftstore"
)

// fixtureInstances is what the fixtures since release 0.6.0 record about ephemeral instances and health checks.
type fixtureInstances struct {
	Ephemeral map[string][]any        `json:"ephemeral"` // the instances of each service, as the file "instances" has them
	Probes    map[string]fixtureProbe `json:"probes"`    // by service; by "http" and "mysql" for release 0.6.0
}

// fixtureProbe is what a health check sends to an address.
type fixtureProbe struct {
	Address        string
	Path           string
	Authorization  string // release 0.6.0 records only this header
	Headers        map[string]string
	User, Password string // of a MySQL check
}

func TestFormats_EphemeralInstances_AreListed(t *testing.T) {
	t.Parallel()
	for commit, services := range map[string]int{"3fa0bae3": 2, "ac904b98": 3} {
		t.Run(releases()[commit]+"/standalone", func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				f := readRelease(t, commit)
				n := runNode(t, f.config(folderConfig(t, f.unpack(t, "standalone-15"))))
				require.Len(t, f.Parts["standalone-15"].Ephemeral, services)
				f.Parts["standalone-15"].checkEphemeral(t, n)
			})
		})
		t.Run(releases()[commit]+"/cluster", func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				f := readRelease(t, commit)
				require.Len(t, f.Parts["cluster"].Ephemeral, services)
				for _, member := range []string{"cluster-n1", "cluster-n2", "cluster-n3"} {
					n := f.startAlone(t, member)
					f.Parts["cluster"].checkEphemeral(t, n)
					require.NoError(t, n.Close())
				}
			})
		})
	}
}

// startAlone returns a standalone node with the data and the file of instances of a member. A member would ignore that
// file because of its age.
func (f *fixture) startAlone(t *testing.T, member string) *Node {
	t.Helper()
	dir := f.unpack(t, member)
	var backup bytes.Buffer
	_, err := ExportBackup(dir, false, &backup)
	require.NoError(t, err)
	restored := f.restoredNode(t, backup.Bytes(), f.secretFile(t, "cluster-secret"))
	file, err := raftstore.ReadBackup(&backup)
	require.NoError(t, err)
	for _, r := range file.Content() { // a recovery leaves out the drains of ephemeral instances
		if r.Collection == consistency.CollectionOverrides {
			u := consistency.Update{RecordKey: r.RecordKey, Value: r.Value}
			require.NoError(t, restored.router.Direct().Update(t.Context(), u))
		}
	}
	require.NoError(t, restored.Close())
	require.NoError(t, os.Rename(filepath.Join(dir, "instances"), filepath.Join(restored.cfg.DataDir, "instances")))
	return runNode(t, restored.cfg)
}

// The file of instances has the start marker of each process, so a node can still tell its successor from it.
func TestFormats_DrainOfRelease070_EndsOnlyWithItsProcess(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		f := readRelease(t, "ac904b98")
		n := runNode(t, f.config(folderConfig(t, f.unpack(t, "standalone-15"))))
		token := OperatorToken(n.cfg.DataDir, n.HTTPAddr())
		register := func(marker string) {
			status, body := request(t, n, "POST", "/nacos/v1/ns/instance", url.Values{
				"serviceName": {"search"}, "ip": {"127.1.9.4"}, "port": {"8080"}, "weight": {"2"},
				"metadata": {"rollcall.start=" + marker}, "accessToken": {token},
			})
			require.Equal(t, http.StatusOK, status, body)
		}
		listed := func() api.Instance {
			var list api.List[api.Instance]
			readInstances(t, n, "search", &list)
			at := slices.IndexFunc(list.Items, func(i api.Instance) bool { return i.Address == "127.1.9.4:8080" })
			require.GreaterOrEqual(t, at, 0)
			return list.Items[at]
		}

		register("first")
		<-time.After(5 * time.Second)
		require.False(t, listed().InTraffic)
		register("second")
		wait(t, func() bool { return listed().InTraffic })
		require.InDelta(t, 5, listed().Weight, 0, "the rest of the override stays")
		require.Equal(t, "2", listed().Metadata["v"])
	})
}

// The API masks the credentials of a check, so only its target can tell whether they were kept.
func TestFormats_ChecksOfReleases_SendTheirCredentials(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{"3fa0bae3", "ac904b98"} {
		run := func(part string, start func(*testing.T, *fixture)) {
			t.Run(releases()[commit]+"/"+part, func(t *testing.T) {
				simulation.Run(t, func(t *testing.T) {
					f := readRelease(t, commit)
					start(t, f)
					f.Parts[part].checkProbes(t)
				})
			})
		}
		run("standalone-15", func(t *testing.T, f *fixture) {
			runNode(t, f.config(folderConfig(t, f.unpack(t, "standalone-15"))))
		})
		run("backup", func(t *testing.T, f *fixture) {
			f.restoredNode(t, readAll(t, f.unpack(t, "backup")), f.secretFile(t, "standalone-15/secret"))
		})
		run("cluster", func(t *testing.T, f *fixture) { f.startCluster(t, "cluster-n") })
	}
}

// checkEphemeral compares the instances of a node that has just started. They expire without their clients.
func (i fixtureInstances) checkEphemeral(t *testing.T, n *Node) {
	t.Helper()
	for service, want := range i.Ephemeral {
		var got struct{ Items []any }
		readInstances(t, n, service, &got)
		want = slices.DeleteFunc(slices.Clone(want), hasOutlivedItsDrain)
		if service == "mail" { // its only instance fails its check, and a check never empties a list
			want[0].(map[string]any)["inTraffic"] = true
		}
		require.Equal(t, want, withFieldsOf(want, slices.DeleteFunc(got.Items, hasOutlivedItsDrain)), service)
	}
}

// hasOutlivedItsDrain reports whether an instance is the one whose drain has an end, and that end has come.
func hasOutlivedItsDrain(instance any) bool {
	fields, _ := instance.(map[string]any)
	end := time.Date(2028, time.January, 6, 0, 0, 0, 0, time.UTC)
	return fields["address"] == "127.1.9.6:8080" && time.Now().After(end)
}

// readInstances decodes the list of a service's instances.
func readInstances(t *testing.T, n *Node, service string, list any) {
	t.Helper()
	status, _, body := auditCall(t, n, "GET /rollcall/v1/instances?service="+service, "",
		"Authorization", "Bearer "+OperatorToken(n.cfg.DataDir, n.HTTPAddr()))
	require.Equal(t, http.StatusOK, status, body)
	require.NoError(t, json.Unmarshal([]byte(body), list))
}

// checkProbes listens at the addresses of the checks, and compares the credentials that arrive.
func (i fixtureInstances) checkProbes(t *testing.T) {
	t.Helper()
	require.NotEmpty(t, i.Probes)
	for name, want := range i.Probes {
		conn := acceptProbe(t, want.Address)
		if want.User != "" {
			login, proof := mysqlLogin(t, conn, want.Password)
			require.Contains(t, login, want.User+"\x00\x14"+proof, name)
			continue
		}
		request, err := http.ReadRequest(bufio.NewReader(conn))
		require.NoError(t, err, name)
		require.Equal(t, want.Path, request.RequestURI, name)
		if want.Authorization != "" {
			require.Equal(t, want.Authorization, request.Header.Get("Authorization"), name)
		}
		for header, value := range want.Headers {
			require.Equal(t, value, request.Header.Get(header), name)
		}
	}
}

// acceptProbe returns the first connection to an address.
func acceptProbe(t *testing.T, address string) net.Conn {
	t.Helper()
	listener, err := socket.Listen(address)
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	conn, err := listener.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// mysqlLogin greets a client as a MySQL server. It returns the client's answer, and the proof of the password that
// mysql_native_password requires in it.
func mysqlLogin(t *testing.T, conn net.Conn, password string) (login, proof string) {
	t.Helper()
	const nonce = "12345678abcdefghijkl"
	greeting := "\x0a8.0.0\x00\x01\x00\x00\x00" + nonce[:8] + "\x00\x00\x82\x21\x02\x00\x08\x00\x15" +
		string(make([]byte, 10)) + nonce[8:] + "\x00mysql_native_password\x00"
	_, err := conn.Write(append([]byte{byte(len(greeting)), 0, 0, 0}, greeting...))
	require.NoError(t, err)
	answer := make([]byte, 1<<10)
	size, err := io.ReadAtLeast(conn, answer, 64)
	require.NoError(t, err)

	hash := sha1.Sum([]byte(password))
	stored := sha1.Sum(hash[:])
	mask := sha1.Sum(append([]byte(nonce), stored[:]...))
	subtle.XORBytes(hash[:], hash[:], mask[:])
	return string(answer[:size]), string(hash[:])
}

package server

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/internal/admin"
	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
	"rollcall/raftstore"
)

// firstRelease is the format of the first release.
const firstRelease = "3"

// passwordInURLs is in metadata of the fixtures since release 0.6.0.
const passwordInURLs = "Pv7-gtwe-25Ns"

// fixtureAge keeps the previous versions and the replaced token keys of a fixture, whatever the date.
const fixtureAge = 100 * 365 * 24 * time.Hour

// fixture is what scripts/make-fixture.sh has made for one format.
type fixture struct {
	format, archive, admin string
	Password               string                 `json:"password"` // of the user admin
	Parts                  map[string]fixturePart `json:"parts"`
	without                []string               // IPs of instances that are not compared
	cached                 map[string]string      // contents in the cache of the SDK, by data id
	providers              string                 // the file with its identity providers; empty: none
	webhooks               string                 // the file with its webhooks; empty: none
}

// fixturePart is what the program has answered for a directory or a backup.
type fixturePart struct {
	Token   string `json:"token"` // of an application; empty: the program had no users
	Answers map[string]struct {
		Status int `json:"status"`
		Body   any `json:"body"`
	} `json:"answers"`
	fixtureAccess
	fixtureOperation
	fixtureInstances
}

func readFixture(t *testing.T, format string) *fixture {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", "formats", format, "expected.json"))
	require.NoError(t, err)
	f := &fixture{format: format, archive: filepath.Join("testdata", "formats", format, "data.tar.gz"), admin: "admin"}
	require.NoError(t, json.Unmarshal(b, f))
	return f
}

// unpack returns the path of a new copy of a file or folder of the fixture; "." is all of it.
func (f *fixture) unpack(t *testing.T, name string) string {
	t.Helper()
	dir := t.TempDir()
	// Package archive/tar would fill the holes of each raft.db with 16 MB of zeros.
	out, err := exec.CommandContext(t.Context(), "tar", "-xzmof", f.archive, "-C", dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return filepath.Join(dir, name)
}

// secretFile returns the path of a secret of the fixture; empty if the program had none.
func (f *fixture) secretFile(t *testing.T, name string) string {
	t.Helper()
	names, err := exec.CommandContext(t.Context(), "tar", "-tzf", f.archive).Output()
	require.NoError(t, err)
	if !slices.Contains(strings.Split(string(names), "\n"), name) {
		return ""
	}
	return f.unpack(t, name)
}

// check writes to a node, and compares its answers with those of a part. They may have gained
// fields.
func (f *fixture) check(t *testing.T, n *Node, name string) {
	t.Helper()
	part := f.Parts[name]
	require.NotEmpty(t, part.Answers)
	token := OperatorToken(n.cfg.DataDir, n.HTTPAddr())
	// call repeats a request until it has the status: a node reads restored users and keys a moment later.
	call := func(method, target string, want int) (body string) {
		path, query, _ := strings.Cut(target, "?")
		params, err := url.ParseQuery(query)
		require.NoError(t, err)
		params.Set("accessToken", token)
		for begun, status, retry := time.Now(), 0, time.Tick(20*time.Millisecond); ; <-retry {
			if strings.HasPrefix(path, "/rollcall/") { // our own API reads no token in the query
				status, _, body = auditCall(t, n, method+" "+target, "", "Authorization", "Bearer "+token)
			} else {
				status, body = request(t, n, method, path, params)
			}
			if status == want {
				return body
			}
			require.Less(t, time.Since(begun), nodeWait, "%s %s: %d %s", method, target, status, body)
		}
	}
	if part.Token != "" {
		token = part.Token
		require.Contains(t, call("GET", "/nacos/v1/ns/service/list?namespaceId=shop&groupName=G1&pageNo=1&pageSize=9", 200), "cache")
		var login struct {
			Token string `json:"accessToken"`
		}
		require.NoError(t, json.Unmarshal([]byte(call("POST", "/nacos/v1/auth/login?username="+f.admin+"&password="+f.Password, 200)), &login))
		token = login.Token
	}
	// After this write, the node has applied its whole log. It answers false if an attempt that timed out has succeeded.
	call("POST", "/nacos/v1/console/namespaces?customNamespaceId=new&namespaceName=New", 200)
	require.Contains(t, call("GET", "/nacos/v1/console/namespaces", 200), `"namespace":"new"`)
	require.Equal(t, "true", call("DELETE", "/nacos/v1/console/namespaces?namespaceId=new", 200))
	for target, want := range part.Answers {
		var got any
		// On a busy machine a peer may not answer in time, and is then listed as missing.
		for begun := time.Now(); got == nil || missingIn(got) > missingIn(want.Body) && time.Since(begun) < nodeWait; {
			body := call("GET", target, want.Status)
			got = body
			if _, isText := want.Body.(string); !isText && want.Body != nil {
				require.NoError(t, json.Unmarshal([]byte(body), &got), target)
				require.NotNil(t, got, target)
			}
		}
		if want.Body != nil {
			model := withPresentMasks(t, stillPromised(target, f.compared(want.Body)))
			require.Equal(t, model, withFieldsOf(model, f.compared(got)), target)
		}
	}
	for path := range part.Monitor.Statuses {
		if strings.Contains(path, "dataId=") { // release 0.6.0 showed contents to the role monitor
			part.Monitor.Statuses[path] = http.StatusForbidden
		}
	}
	f.checkAccess(t, n, part.fixtureAccess)
	part.checkApprovers(t, n)
	part.checkMutes(t, n, name == "backup")
	if name != "backup" { // a restore does not bring back the state of deliveries
		part.checkWebhooks(t, n)
	}
}

// compared returns a copy of an answer without the instances that are not compared.
func (f *fixture) compared(answer any) any {
	object, ok := answer.(map[string]any)
	if !ok {
		return answer
	}
	object = maps.Clone(object)
	for name, value := range object {
		if list, ok := value.([]any); ok {
			object[name] = slices.DeleteFunc(slices.Clone(list), func(item any) bool {
				fields, _ := item.(map[string]any)
				ip, _ := fields["ip"].(string)
				return slices.Contains(f.without, ip)
			})
		}
	}
	return object
}

// withPresentMasks returns an answer of an older program with masks for all header values and queries of its checks.
func withPresentMasks(t *testing.T, answer any) (masked any) {
	t.Helper()
	text, err := json.Marshal(answer)
	require.NoError(t, err)
	header := regexp.MustCompile(`("headers":"|checker\.headers=)(a|X-Access-Code):[\w-]+`)
	text = header.ReplaceAll(text, []byte("$1$2:******"))
	text = regexp.MustCompile(`(/up|/health)\?\w+=[\w*-]+`).ReplaceAll(text, []byte("$1?******"))
	require.NoError(t, json.Unmarshal(text, &masked))
	return masked
}

// stillPromised returns an answer of an older program without the checksums and passwords that its audit and its events
// revealed, and without the descriptions of built-in roles, which are not stored.
func stillPromised(target string, answer any) any {
	path, _, _ := strings.Cut(strings.TrimPrefix(target, "/rollcall/v1/"), "?")
	dropped := map[string]string{"audit": "md5", "events": "md5", "roles": "builtIn"}[path]
	if dropped == "" {
		return answer
	}
	switch v := answer.(type) {
	case map[string]any:
		out := make(map[string]any)
		for name, value := range v {
			if name != dropped {
				out[name] = stillPromised(target, value)
			}
		}
		return out
	case []any:
		out := make([]any, len(v))
		for n, value := range v {
			out[n] = stillPromised(target, value)
		}
		return out
	case string:
		if strings.Contains(v, passwordInURLs) {
			return "***"
		}
	}
	return answer
}

// withFieldsOf returns a JSON value without the fields that the model lacks. Metadata stays whole.
func withFieldsOf(model, value any) any {
	switch v := value.(type) {
	case map[string]any:
		m, _ := model.(map[string]any)
		for name := range v {
			if _, ok := m[name]; !ok {
				delete(v, name)
			} else if name == "configCount" && m[name] == 0.0 { // earlier programs answered with a constant
				v[name] = m[name]
			} else if name != "metadata" {
				v[name] = withFieldsOf(m[name], v[name])
			}
		}
	case []any:
		m, _ := model.([]any)
		for n := range min(len(m), len(v)) {
			v[n] = withFieldsOf(m[n], v[n])
		}
	}
	return value
}

// folderConfig returns the configuration of a standalone node that requires logins.
func folderConfig(t *testing.T, dir string) Config {
	t.Helper()
	cfg := nodeConfig(t)
	cfg.DataDir, cfg.Auth, cfg.AppConfigVersionAge = dir, DefaultConfig().Auth, fixtureAge
	return cfg
}

// config adds what a node needs for the fixture to a configuration.
func (f *fixture) config(cfg Config) Config {
	cfg.AppConfigVersionAge, cfg.TokenTTL, cfg.ProvidersFile = fixtureAge, fixtureAge, f.providers
	cfg.WebhooksFile = f.webhooks
	return cfg
}

// restoredNode returns a new node with the content of a backup.
func (f *fixture) restoredNode(t *testing.T, backup []byte, secretFile string) *Node {
	t.Helper()
	cfg := f.config(folderConfig(t, t.TempDir()))
	cfg.SecretFile = secretFile
	n := runNode(t, cfg)
	admin, err := admin.New(n.HTTPAddr(), OperatorToken(cfg.DataDir, n.HTTPAddr()), "test")
	require.NoError(t, err)
	described, err := InspectBackup(bytes.NewReader(backup))
	require.NoError(t, err)
	require.GreaterOrEqual(t, described.Instances, 5)
	planned, err := admin.RestoreSnapshot(t.Context(), bytes.NewReader(backup), true)
	require.NoError(t, err)
	require.Greater(t, planned.Change.Added, described.Instances)
	require.Zero(t, n.hosts("db"), "after a dry run")
	for begun, retry := time.Now(), time.Tick(20*time.Millisecond); ; <-retry { // the node may have just begun to lead
		if _, err := admin.RestoreSnapshot(t.Context(), bytes.NewReader(backup), false); err == nil || time.Since(begun) > nodeWait {
			require.NoError(t, err)
			return n
		}
	}
}

// listing returns the name, time and content of all that a folder contains.
func listing(t *testing.T, dir string) (lines []string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		require.NoError(t, err)
		info, err := e.Info()
		require.NoError(t, err)
		sum := sha256.New()
		if !e.IsDir() {
			file, err := os.Open(path)
			require.NoError(t, err)
			_, err = io.Copy(sum, io.LimitReader(file, 1<<20)) // raft.db has no pages after that
			require.NoError(t, errors.Join(err, file.Close()))
		}
		lines = append(lines, fmt.Sprintf("%s %d %v %x", strings.TrimPrefix(path, dir), info.Size(), info.ModTime(), sum.Sum(nil)))
		return nil
	}))
	return lines
}

func TestFormats(t *testing.T) {
	t.Parallel()
	formats, err := os.ReadDir(filepath.Join("testdata", "formats"))
	require.NoError(t, err)
	require.GreaterOrEqual(t, len(formats), 4)
	for _, format := range formats {
		f := readFixture(t, format.Name())
		run := func(name string, test func(*testing.T)) {
			t.Run(f.format+"/"+name, func(t *testing.T) { simulation.Run(t, test) })
		}
		for _, part := range []string{"log", "snapshot", "restored"} {
			run("start "+part, func(t *testing.T) { f.checkStart(t, part) })
			run("export "+part, func(t *testing.T) { f.checkExport(t, part, part+"/secret", part) })
		}
		run("export n2", func(t *testing.T) { f.checkExport(t, "n2", "cluster-secret", "cluster") })
		run("backup", f.checkBackup)
		run("sdk-cache", f.checkCache)
		if f.format != firstRelease { // see TestNew_ClusterOfTheFirstRelease_IsRefusedUnchanged
			run("cluster", func(t *testing.T) { f.checkCluster(t, "n") })
		}
	}
}

func (f *fixture) checkStart(t *testing.T, part string) {
	t.Helper()
	cfg := f.config(folderConfig(t, f.unpack(t, part)))
	original := listing(t, filepath.Join(cfg.DataDir, "raft"))
	for range 2 {
		n := runNode(t, cfg)
		f.check(t, n, part)
		require.NoError(t, n.Close())
	}
	if kept := filepath.Join(cfg.DataDir, "raft.first-release"); f.format == firstRelease {
		require.Equal(t, original, listing(t, kept))
	} else {
		require.NoDirExists(t, kept)
	}
}

func (f *fixture) checkExport(t *testing.T, folder, secret, part string) {
	t.Helper()
	dir := f.unpack(t, folder)
	before := listing(t, dir)
	var backup bytes.Buffer
	log, err := ExportBackup(dir, false, &backup)
	require.NoError(t, err)
	require.Positive(t, log.Term)
	require.Greater(t, log.Index, uint64(20))
	require.Equal(t, before, listing(t, dir))
	f.check(t, f.restoredNode(t, backup.Bytes(), f.secretFile(t, secret)), part)
}

func (f *fixture) checkBackup(t *testing.T) {
	t.Helper()
	backup, err := os.ReadFile(f.unpack(t, "backup"))
	require.NoError(t, err)
	f.check(t, f.restoredNode(t, backup, f.secretFile(t, "snapshot/secret")), "backup")
	if f.format == firstRelease {
		described, err := InspectBackup(bytes.NewReader(backup))
		require.NoError(t, err)
		require.Equal(t, 3, described.Format)
	}
	for at := len("rollcall snapshot\n"); at < len(backup); at += 1 + at/100 {
		_, err := InspectBackup(bytes.NewReader(backup[:at]))
		require.ErrorContains(t, err, "the backup is damaged", "cut at %d", at)
		flipped := bytes.Clone(backup)
		flipped[at] ^= 1 << (at % 8)
		_, err = InspectBackup(bytes.NewReader(flipped))
		require.ErrorContains(t, err, "the backup is damaged", "flipped at %d", at)
	}
}

func (f *fixture) checkCluster(t *testing.T, prefix string) []*Node {
	t.Helper()
	nodes := f.startCluster(t, prefix)
	for _, n := range nodes {
		f.check(t, n, "cluster")
	}
	return nodes
}

// startCluster starts the directories with the prefix and the numbers 1 to 3, and waits until the nodes are ready.
func (f *fixture) startCluster(t *testing.T, prefix string) (nodes []*Node) {
	t.Helper()
	const network = "127.0.1."
	secret := f.secretFile(t, "cluster-secret")
	for _, k := range []string{"1", "2", "3"} {
		cfg := f.config(DefaultConfig())
		cfg.Node, cfg.DataDir, cfg.Bind, cfg.SecretFile = "n"+k, f.unpack(t, prefix+k), network+k, secret
		cfg.BootstrapExpect, cfg.Join = 3, network+"1:7847,"+network+"2:7847,"+network+"3:7847"
		cfg.ShutdownTimeout = time.Second
		n, err := newNode(cfg)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, n.Close()) })
		require.NoError(t, n.Start())
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		wait(t, func() bool { return n.Ready() == nil })
	}
	return nodes
}

func (f *fixture) checkCache(t *testing.T) {
	t.Helper()
	silent, err := socket.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, silent.Close()) }()
	cfg := client.DefaultConfig()
	cfg.Servers = []string{fmt.Sprint("127.0.0.1:", silent.Addr().(*net.TCPAddr).Port-cfg.GRPCOffset)}
	cfg.CacheDir, cfg.LoadCacheAtStart = f.unpack(t, "sdk-cache"), true
	cfg.ConnectWait, cfg.CallTimeout = time.Millisecond, 10*time.Millisecond
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	want := naming.NewInstance("127.1.0.1", 1)
	want.Weight, want.Metadata = 3, map[string]string{"z": "ü"}
	for _, name := range []string{"db", "..", "../../x", "a%41+b"} {
		s, err := c.Instances(t.Context(), naming.ServiceKey{Name: name}, naming.Filter{})
		require.NoError(t, err, name)
		require.Len(t, s.Instances, 1, name)
		want.ID = s.Instances[0].ID
		require.True(t, want.Equal(s.Instances[0]), "%s: %+v", name, s.Instances[0])
	}
	for id, content := range f.cached {
		config, err := c.GetConfig(t.Context(), client.ConfigKey{DataID: id})
		require.NoError(t, err, id)
		require.Equal(t, content, config.Content)
	}
}

func TestNew_ClusterOfTheFirstRelease_IsRefusedUnchanged(t *testing.T) {
	f := readFixture(t, firstRelease)
	for folder, expect := range map[string]int{"n1": 3, "n2": 1, "n3": 0} {
		cfg := nodeConfig(t)
		cfg.DataDir, cfg.BootstrapExpect = filepath.Join(cfg.DataDir, "Joe's data"), expect
		if expect > 1 {
			cfg.Port, cfg.Join = 8848, "127.0.0.1:7847" // never opened
		}
		require.NoError(t, os.Rename(f.unpack(t, folder), cfg.DataDir))
		before := listing(t, cfg.DataDir)
		_, err := newNode(cfg)
		require.ErrorIs(t, err, raftstore.ErrLegacyCluster)
		require.ErrorContains(t, err, "rollcall snapshot export rollcall.backup --data-dir '"+filepath.Dir(cfg.DataDir)+`/Joe'\''s data'`)
		require.Equal(t, before, listing(t, cfg.DataDir))
	}
}

func TestNew_DamagedFolderOfTheFirstRelease_IsRefusedUnchanged(t *testing.T) {
	cfg := folderConfig(t, readFixture(t, firstRelease).unpack(t, "snapshot"))
	log := filepath.Join(cfg.DataDir, "raft", "raft.db")
	for _, damage := range []func() error{
		func() error { return os.Truncate(log, 8<<10) },
		func() error { return os.Truncate(log, 0) },
		func() error { return os.Remove(log) },
	} {
		require.NoError(t, damage())
		before := listing(t, cfg.DataDir)
		_, err := newNode(cfg)
		require.ErrorContains(t, err, log+" is missing or damaged")
		require.ErrorContains(t, err, "state.bin is a backup")
		require.Equal(t, before, listing(t, cfg.DataDir))
	}
}

func TestExportBackup_Refusals(t *testing.T) {
	cfg := nodeConfig(t)
	_, err := ExportBackup(cfg.DataDir, false, io.Discard)
	require.ErrorContains(t, err, "name the data directory of a node")
	runNode(t, cfg)
	_, err = ExportBackup(cfg.DataDir, false, io.Discard)
	require.ErrorIs(t, err, raftstore.ErrInUse)
	require.ErrorContains(t, err, "stop the node")
}

// missingIn counts the nodes that an answer lacks.
func missingIn(answer any) int {
	fields, _ := answer.(map[string]any)
	nodes, _ := fields["missing"].([]any)
	return len(nodes)
}

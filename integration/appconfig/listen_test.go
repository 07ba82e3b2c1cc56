package appconfig

import (
	"crypto/md5"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// configListener listens to one configuration over gRPC as the SDKs do: after a notification it reads the
// content, and listens again with its checksum.
type configListener struct {
	*Conn

	name    Fields
	content string
}

func listenToConfig(t *testing.T, n *Node, tenant, id, content string) *configListener {
	t.Helper()
	l := &configListener{Connect(t, n.GRPCAddr()), Fields{"tenant": tenant, "group": ConfigGroup, "dataId": id}, content}
	require.Empty(t, l.listen(t))
	return l
}

// listen returns the part of the answer that names changed configurations.
func (l *configListener) listen(t *testing.T) []Fields {
	t.Helper()
	sum := ""
	if l.content != "" {
		b := md5.Sum([]byte(l.content)) //nolint:gosec // the protocol's checksum
		sum = hex.EncodeToString(b[:])
	}
	r := l.Call(t, "ConfigBatchListenRequest", Fields{"listen": true, "configListenContexts": []Fields{l.name.With(Fields{"md5": sum})}}).OK(t)
	var answer struct{ ChangedConfigs []Fields }
	require.NoError(t, json.Unmarshal([]byte(r.Body), &answer))
	return answer.ChangedConfigs
}

// read returns the content that the server has, and whether it says that there is none.
func (l *configListener) read(t *testing.T) (content string, missing bool) {
	t.Helper()
	r := l.Call(t, "ConfigQueryRequest", l.name)
	var answer struct{ Content string }
	require.NoError(t, json.Unmarshal([]byte(r.Body), &answer))
	return answer.Content, r.ErrorCode == 300
}

// notified waits for a notification, and returns when it came.
func (l *configListener) notified(t *testing.T) time.Time {
	t.Helper()
	for {
		m := l.Next(t, Secs(20))
		if m.Type != "ConfigChangeNotifyRequest" {
			continue
		}
		var what Fields
		require.NoError(t, json.Unmarshal(m.Body, &what))
		tenant, _ := what["tenant"].(string)
		require.Equal(t, l.name["tenant"], tenant, "clients look the configuration up by the name that they gave")
		l.content, _ = l.read(t)
		require.Empty(t, l.listen(t))
		return m.At
	}
}

// undisturbed requires that no notification comes for some time.
func (l *configListener) undisturbed(t *testing.T, d time.Duration) {
	t.Helper()
	for end := time.Now().Add(d); ; {
		m, ok := l.TryNext(time.Until(end))
		if !ok {
			return
		}
		require.NotEqual(t, "ConfigChangeNotifyRequest", m.Type, "%s", m.Body)
	}
}

// Each change reaches all clients of all nodes, whether they call the default namespace by its name or not.
func TestAppConfig_EveryListenerIsNotified(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c, count := StartCluster(t, 3), 60
		if FullSize() {
			count = 1000
		}
		PublishConfig(t, c.Nodes[0], "app.yaml", "a: 0")
		listeners := make([]*configListener, count)
		for k := range listeners {
			tenant := "public"
			if k%2 == 0 {
				tenant = ""
			}
			Eventually(t, Secs(10), func() error { // a follower may be behind
				if got := c.Nodes[k%3].Do(t, http.MethodGet, "/nacos/v1/cs/configs",
					Params{"dataId": "app.yaml", "group": ConfigGroup}); got.Body != "a: 0" {
					return fmt.Errorf("%s has %q", c.Nodes[k%3].Name, got.Body)
				}
				return nil
			})
			listeners[k] = listenToConfig(t, c.Nodes[k%3], tenant, "app.yaml", "a: 0")
		}
		for round := range 5 {
			content, last := fmt.Sprint("a: ", round+1), time.Duration(0)
			began := time.Now()
			PublishConfig(t, c.Nodes[round%3], "app.yaml", content)
			for _, l := range listeners {
				last = max(last, l.notified(t).Sub(began))
				require.Equal(t, content, l.content)
			}
			t.Logf("%d clients were notified within %v", count, last.Round(time.Millisecond))
		}
	})
}

// A partitioned node never answers that a configuration does not exist, and no client gets an older content
// than its own.
func TestAppConfig_PartitionedNodeClaimsNothing(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		network := StartNetwork(t)
		c := StartCluster(t, 3, network.On())
		leader := c.AwaitLeader(t)
		alone, other := c.Nodes[0], c.Nodes[1]
		if alone == leader {
			alone, other = other, alone
		}
		PublishConfig(t, other, "old.yaml", "a: 1")
		Eventually(t, Secs(10), func() error {
			if got := alone.Do(t, http.MethodGet, "/nacos/v1/cs/configs",
				Params{"dataId": "old.yaml", "group": ConfigGroup}); got.Body != "a: 1" {
				return fmt.Errorf("%s has %q", alone.Name, got.Body)
			}
			return nil
		})
		network.Isolate(t, alone, c.Nodes...)
		PublishConfig(t, other, "old.yaml", "a: 2")
		PublishConfig(t, other, "new.yaml", "b: 1")

		old := listenToConfig(t, alone, "", "old.yaml", "a: 2") // it has moved from another node
		fresh := listenToConfig(t, alone, "", "new.yaml", "b: 1")
		during := Secs(6)
		if FullSize() {
			during = Secs(30)
		}
		for end := time.Now().Add(during); time.Now().Before(end); Pause(t, Secs(0.2)) {
			_, missing := fresh.read(t)
			require.False(t, missing, "the client would forget its copy")
		}
		old.undisturbed(t, time.Millisecond)
		fresh.undisturbed(t, time.Millisecond)
		network.Heal(t)
		Eventually(t, Secs(30), func() error {
			content, _ := fresh.read(t)
			if content != "b: 1" {
				return fmt.Errorf("the node has %q", content)
			}
			return nil
		})
		PublishConfig(t, other, "old.yaml", "a: 3")
		for old.content != "a: 3" {
			old.notified(t)
			require.NotEqual(t, "a: 1", old.content)
		}
	})
}

// Clients come to a cluster that does not have their configurations yet. They keep their copies, and are
// notified of changes after the import.
func TestAppConfig_ClientsKeepTheirCopyUntilTheImport(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		l := listenToConfig(t, n, "", "app.yaml", "a: 1")
		Eventually(t, Secs(10), func() error {
			if !strings.Contains(n.Logs(), "a client has a configuration that was never here") {
				return fmt.Errorf("the log does not name the configuration")
			}
			return nil
		})
		PublishConfig(t, n, "app.yaml", "a: 1") // the import
		l.undisturbed(t, Secs(2))
		PublishConfig(t, n, "app.yaml", "a: 2")
		l.notified(t)
		require.Equal(t, "a: 2", l.content)
	})
}

// A backup has the configurations with their history. Neither it nor the data folder shows a content.
func TestAppConfig_BackupAndRestore(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		from, to := StartNode(t), StartNode(t)
		for k := range 3 {
			PublishConfig(t, from, "app.yaml", fmt.Sprint("password: needle-", k))
		}
		path := filepath.Join(t.TempDir(), "saved")
		from.RequireTool(t, "snapshot", "save", path)
		l := listenToConfig(t, to, "", "app.yaml", "")
		to.RequireTool(t, "snapshot", "restore", path, "--yes")
		l.notified(t)
		require.Equal(t, "password: needle-2", l.content)
		require.Equal(t, 4, strings.Count(to.RequireTool(t, "appconfig", "history", "app.yaml"), "\n"), "a line for the names, and one for each version")
		to.RequireTool(t, "appconfig", "rollback", "app.yaml", "--to", "1")
		l.notified(t)
		require.Equal(t, "password: needle-0", l.content)

		from.Stop(t)
		files := []string{path}
		require.NoError(t, filepath.WalkDir(from.DataDir(), func(file string, d os.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				files = append(files, file)
			}
			return err
		}))
		require.Greater(t, len(files), 2)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			require.NotContains(t, string(text), "needle", file)
		}
		require.NotContains(t, from.Logs(), "needle")
	})
}

// A user who may read one configuration can listen to it, and learns nothing about another one.
func TestAppConfig_ReaderOfOneConfiguration(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		n.RequireTool(t, "role", "allow", "shop", "r", "public:DEFAULT_GROUP:config/app.yaml")
		token := n.AddApplication(t, "shop", "shop")
		listen := func(id string) *configListener {
			l := &configListener{
				Conn: Connect(t, n.GRPCAddr(), WithLogin(token)), name: Fields{"tenant": "", "group": ConfigGroup, "dataId": id},
			}
			require.Empty(t, l.listen(t))
			PublishConfig(t, n, id, "a: 1")
			return l
		}
		other, own := listen("other.yaml"), listen("app.yaml")
		own.notified(t)
		require.Equal(t, "a: 1", own.content)
		own.Call(t, "ConfigPublishRequest", own.name.With(Fields{"content": "a: 2"})).Refused(t, http.StatusForbidden)
		own.Call(t, "ConfigRemoveRequest", own.name).Refused(t, http.StatusForbidden)
		other.Call(t, "ConfigQueryRequest", other.name).Refused(t, http.StatusForbidden)
		require.Empty(t, other.listen(t))
		other.undisturbed(t, Secs(0.1))

		r := n.Do(t, http.MethodPost, "/nacos/v1/cs/configs/listener",
			Params{"accessToken": token, "Listening-Configs": "other.yaml\x02DEFAULT_GROUP\x02\x01app.yaml\x02DEFAULT_GROUP\x02\x01"},
			WithoutLogin(), WithHeader("Long-Pulling-Timeout", "30000"))
		require.Equal(t, "app.yaml%02DEFAULT_GROUP%01", strings.TrimSpace(r.Body))
	})
}

func TestAppConfig_LongPollAnswersOncePermitted(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		n.RequireTool(t, "role", "allow", "shop", "r", "public:DEFAULT_GROUP:config/a")
		token := n.AddApplication(t, "shop", "shop")
		PublishConfig(t, n, "b", "1")
		answerCh := make(chan string, 1)
		go func() {
			form := Params{"accessToken": token, "Listening-Configs": "a\x02DEFAULT_GROUP\x02\x01b\x02DEFAULT_GROUP\x02\x01"}
			r, err := n.TryRaw(http.MethodPost, "/nacos/v1/cs/configs/listener", "", form.Encode(), WithoutLogin(),
				WithHeader("Long-Pulling-Timeout", "30000"))
			if err != nil {
				r.Body = err.Error()
			}
			answerCh <- r.Body
		}()
		n.RequireTool(t, "role", "allow", "shop", "r", "public:DEFAULT_GROUP:config/b")
		require.Equal(t, "b%02DEFAULT_GROUP%01", strings.TrimSpace(<-answerCh))
	})
}

func TestAppConfig_OversizedContentIsNamed(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		r, err := StartNode(t).TryRaw(http.MethodPost, "/nacos/v1/cs/configs", "dataId=a&group=g", "content="+strings.Repeat("x", 2<<20+1))
		require.NoError(t, err)
		require.Equal(t, http.StatusRequestEntityTooLarge, r.Status)
		require.Contains(t, r.Body, "content")
	})
}

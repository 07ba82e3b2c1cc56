package server

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/consistency/peernet"
	"rollcall/internal/account"
	"rollcall/internal/problem"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
)

// markers are secrets, by their kind.
type markers map[string]string

// addContent adds the content of a configuration, and the checksum that would confirm a guess of it.
func (m markers) addContent(kind, content string) {
	sum := md5.Sum([]byte(content))
	m[kind], m["MD5 of "+kind], m["binary MD5 of "+kind] = content, hex.EncodeToString(sum[:]), string(sum[:])
}

// in returns the kinds that a text has, plain or in Base64.
func (m markers) in(text string) (kinds []string) {
	for kind, secret := range m {
		forms := []string{secret}
		for skip := range 3 { // one of them is aligned with the groups of a longer encoded text
			aligned := secret[skip:]
			forms = append(forms, base64.StdEncoding.EncodeToString([]byte(aligned[:len(aligned)/3*3])))
		}
		for _, form := range forms {
			if strings.Contains(text, form) {
				kinds = append(kinds, kind)
				break
			}
		}
	}
	return kinds
}

func (m markers) absentFrom(t *testing.T, where, text string) {
	t.Helper()
	if kinds := m.in(text); kinds != nil {
		t.Errorf("%s reveals %q", where, kinds)
	}
}

// transcript collects what several goroutines write.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (r *transcript) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(p)
}

func (r *transcript) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}

// markedNode has a marker in every kind of secret.
type markedNode struct {
	world
	secrets       markers
	log, webhooks transcript
	auditFile     string
}

// urlInMetadata is data that clients get, so only the records of changes hide it.
const urlInMetadata = "mysql://shop:UrlKettle42x@db/orders"

func startMarkedNode(t *testing.T) *markedNode {
	t.Helper()
	m := &markedNode{secrets: markers{
		"password of a user": "UserKettle42x", "password of a failed login": "WrongKettle42x", "LDAP password": "LdapKettle42x",
		"MySQL password": "MysqlKettle42x", "header": "HeaderKettle42x", "query": "QueryKettle42x", "replaced header": "FormerKettle42x",
		"header with a harmless name": "PlainKettle42x", "parameter with a harmless name": "CodeKettle42x",
		"URL of a webhook": "HookKettle42x", "secret of a webhook": base64.StdEncoding.EncodeToString([]byte("SignKettle42x-SignKettle42x-Sign")),
	}}
	for _, kind := range []string{"previous", "live", "gray", "proposed"} {
		m.secrets.addContent(kind+" content", "password="+kind+"Kettle42x")
	}
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a part is searched as well
		_, _ = fmt.Fprintln(&m.webhooks, "signed:", r.Header.Get("Webhook-Id") != "", r.Header, string(body))
	}))
	t.Cleanup(receiver.Close)
	dir := t.TempDir()
	file := func(name, content string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
		return filepath.Join(dir, name)
	}
	cfg := nodeConfig(t)
	cfg.Auth, cfg.AuditLog, cfg.SecretFile = DefaultConfig().Auth, file("audit", ""), file("secret", "")
	m.secrets["secret of the cluster"] = strings.TrimSpace(peernet.NewSecret())
	file("secret", m.secrets["secret of the cluster"])
	hook := file("url", receiver.URL+"/"+m.secrets["URL of a webhook"])
	cfg.WebhooksFile = file("webhooks.yaml", fmt.Sprintf(
		"program: {type: standard, url-file: %[1]s, secret-file: %[2]s, events: [config, proposal, operator]}\n"+
			"chat: {type: slack, url-file: %[1]s, events: [config, proposal, operator]}\n",
		hook, file("sign", "whsec_"+m.secrets["secret of a webhook"])))
	cfg.ProvidersFile = file("providers.yaml", fmt.Sprintf(
		"dir: {type: ldap, servers: ['ldap://%s'], plain-text: true, bind-dn: cn=a, bind-password-file: %s, user-base: o=u, group-base: o=g}\n",
		receiver.Listener.Addr(), file("ldap", m.secrets["LDAP password"])))

	n, err := New(cfg, "test", problem.NewReporter(slog.New(slog.NewTextHandler(&m.log, &slog.HandlerOptions{Level: slog.LevelDebug}))))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	wait(t, func() bool { return n.Ready() == nil })
	m.Node, m.auditFile, m.client = n, cfg.AuditLog, &http.Client{Transport: new(http.Transport), Timeout: nodeWait}
	t.Cleanup(m.client.CloseIdleConnections)
	m.admin, m.token = m.addUser(t, "root", account.RoleAdmin), m.addUser(t, "prometheus", account.RoleMonitor)
	m.secrets["token of an application"] = m.admin
	wait(t, func() bool { return len(n.router.Records(naming.ServiceKey{}, "webhooks")) == 2 }) // they skip what precedes their start
	m.plant(t, listenForProbes(t))
	return m
}

func (m *markedNode) must(t *testing.T, call, body string) string {
	t.Helper()
	method, target, _ := strings.Cut(call, " ")
	a := attempt{method: method, target: target, body: body}
	if body != "" {
		a.contentType = "application/json"
	}
	answer := m.send(t, m.admin, a)
	require.Equal(t, "20", answer[:2], "%s: %s", call, answer)
	return answer[len("200 "):]
}

// plant stores the markers under the key for which the requests of [endpointsOf] ask, through our API and that of Nacos.
func (m *markedNode) plant(t *testing.T, port int) {
	t.Helper()
	s := m.secrets
	require.NoError(t, operatorOf(t, m.Node).AddUser(t.Context(), "bert", s["password of a user"], "", []string{account.RoleAdmin}, true))
	s["token of a login"], _ = nacosLogin(t, m.Node, "bert", s["password of a user"])
	status, _ := request(t, m.Node, "POST", "/nacos/v1/auth/login", url.Values{"username": {"bert"}, "password": {s["password of a failed login"]}})
	require.Equal(t, http.StatusForbidden, status)

	const config, service = "/rollcall/v1/config?namespace=shop&group=OPEN&dataId=orders", "?namespace=shop&group=OPEN&service=orders"
	const nacosConfig = "/nacos/v1/cs/configs?tenant=shop&group=OPEN&dataId=orders&content="
	const nacosService = "?namespaceId=shop&serviceName=OPEN@@orders&ip=127.0.0.1&ephemeral=false&port="
	m.must(t, "POST /rollcall/v1/namespaces?namespace=shop", "{}")
	m.must(t, "POST "+nacosConfig+url.QueryEscape(s["previous content"]), "")
	m.must(t, "PATCH "+config, fmt.Sprintf(`{"content":%q}`, s["live content"]))
	m.must(t, "POST "+nacosConfig+url.QueryEscape(s["gray content"])+"&tag=b", "")
	m.must(t, "PATCH /rollcall/v1/namespaces?namespace=shop", `{"approvers":"ROLE_ADMIN"}`)
	proposal := m.must(t, "PATCH "+config, fmt.Sprintf(`{"content":%q,"propose":true,"note":"why"}`, s["proposed content"]))
	m.proposals = map[string]string{"proposal-open": gjson.Get(proposal, "proposal").String()}

	metadata := "&metadata=" + url.QueryEscape(fmt.Sprintf(`{"url":%q}`, urlInMetadata))
	m.must(t, "POST /nacos/v1/ns/instance"+nacosService+fmt.Sprint(port)+metadata, "")
	m.must(t, "PATCH /rollcall/v1/service"+service, fmt.Sprintf(`{"metadata":{"url":%q}}`, urlInMetadata))
	for _, header := range []string{"replaced header", "header"} {
		m.must(t, "PATCH /rollcall/v1/checks/settings"+service+"&force=true",
			fmt.Sprintf(`{"type":"HTTP","timeoutMs":100,"path":"/up?key=%s","headers":"Authorization:Bearer %s"}`, s["query"], s[header]))
	}
	m.must(t, "PATCH /rollcall/v1/checks/settings"+service+"&cluster=plain&force=true", fmt.Sprintf(
		`{"type":"HTTP","path":"/up?code=%s","headers":"X-Site:%s"}`,
		s["parameter with a harmless name"], s["header with a harmless name"]))
	mysql := fmt.Sprintf(`{"type":"MYSQL","user":"probe","pwd":%q}`, s["MySQL password"])
	m.must(t, "PUT /nacos/v1/ns/cluster?namespaceId=shop&serviceName=OPEN@@orders&clusterName=db&checkPort=80&useInstancePort4Check=true&"+
		"healthChecker="+url.QueryEscape(mysql), "")
	m.must(t, "POST /rollcall/v1/checks/probe"+service, "")
	m.must(t, "PATCH /rollcall/v1/config?dataId=last", `{"content":"a","note":"the last change"}`)
}

// walk passes on the response to each request for the marked key: those of all endpoints, and of all types of gRPC.
func (m *markedNode) walk(
	t *testing.T, endpoints []*describedEndpoint, writes bool, visit func(request, response string),
) {
	t.Helper()
	marked := keyOf("shop/OPEN/orders")
	for _, e := range endpoints {
		for _, a := range e.attempts {
			if a.writes() == writes && (a.key == marked || a.key.Name == "") {
				visit(a.String(), m.ask(t, a))
			}
		}
	}
	if writes {
		conn := connectRawCaller(t, m.Node)
		go acknowledgePushes(conn)
		for _, typ := range rpcTypes(t) {
			for _, body := range rpcBodies(marked, 80) {
				visit(typ+" "+body, conn.invoke(t, m.token, typ, body))
			}
		}
	}
}

func TestSecrets_EveryKind_IsAbsentFromFilesLogsMessagesAndTheViewOfMonitor(t *testing.T) {
	t.Parallel()
	m := startMarkedNode(t)
	var backup bytes.Buffer
	require.NoError(t, operatorOf(t, m.Node).SaveSnapshot(t.Context(), &backup, false))
	require.Contains(t, backup.String(), "probe", "the search can read a backup")
	m.secrets.absentFrom(t, "the backup", backup.String())
	live := m.must(t, "GET /rollcall/v1/config?namespace=shop&group=OPEN&dataId=orders", "")
	require.Subset(t, m.secrets.in(live), []string{"live content", "MD5 of live content"}, "the search finds what is there")

	endpoints, served := endpointsOf(t, m.Node), 0
	for _, writes := range []bool{false, true} {
		m.walk(t, endpoints, writes, func(request, response string) {
			m.secrets.absentFrom(t, request, response)
			if strings.HasPrefix(response, "200 ") {
				served++
			}
		})
	}
	require.Greater(t, served, 100)

	wait(t, func() bool {
		return strings.Contains(m.webhooks.String(), "the last change") && strings.Contains(m.webhooks.String(), "signed: false")
	})
	changes := map[string]string{
		"the audit":  m.must(t, "GET /rollcall/v1/audit?size=100", ""),
		"the events": m.must(t, "GET /rollcall/v1/events?size=100&namespace=shop", ""), "the metrics": m.must(t, "GET /metrics", ""),
	}
	require.NoError(t, m.Close())
	changes["the log"], changes["the audit log"], changes["a webhook"] = m.log.String(), string(readAll(t, m.auditFile)), m.webhooks.String()
	all := maps.Clone(m.secrets)
	all["password in a URL"], all["token of monitor"] = "UrlKettle42x", m.token
	for where, text := range changes {
		require.True(t, where == "the metrics" || strings.Contains(text, "orders"), "%s has the changes", where)
		all.absentFrom(t, where, text)
	}
	require.NoError(t, filepath.WalkDir(m.cfg.DataDir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			m.secrets.absentFrom(t, path, strings.TrimRight(string(readAll(t, path)), "\x00"))
		}
		return err
	}))
}

func TestSecrets_OfRelease060_AreAbsentFromABackupAfterTheMigration(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testing.T, *fixture) *Node{
		"upgrade": func(t *testing.T, f *fixture) *Node {
			return runNode(t, f.config(folderConfig(t, f.unpack(t, "standalone-15"))))
		},
		"restore": func(t *testing.T, f *fixture) *Node {
			return f.restoredNode(t, readAll(t, f.unpack(t, "backup")), f.secretFile(t, "standalone-15/secret"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				f := readRelease(t, "3fa0bae3")
				n, part := start(t, f), f.Parts["backup"]
				web := part.Probes["http"]
				_, key, _ := strings.Cut(web.Path, "=")
				secrets := markers{"query": key, "header": web.Authorization, "MySQL password": part.Probes["mysql"].Password}
				pool, err := operatorOf(t, n).ReadConfig(t.Context(), naming.ServiceKey{Name: "pool.yaml"})
				require.NoError(t, err)
				secrets["MD5"] = pool.MD5
				require.Len(t, secrets.in(string(readAll(t, f.unpack(t, "backup")))), len(secrets), "the old backup has them all")

				var backup bytes.Buffer
				require.NoError(t, operatorOf(t, n).SaveSnapshot(t.Context(), &backup, false))
				secrets.absentFrom(t, "the backup", backup.String())
				require.True(t, encryptedChecks(n, "guarded", "ledger"))
				require.NotContains(t, backup.String(), `"md5"`)
				for _, line := range n.persistent.Audit() {
					require.NotContains(t, line.String(), passwordInURLs)
				}
				part.checkProbes(t)
			})
		})
	}
}

func TestSecrets_WithHarmlessNamesInRelease070_AreAbsentFromABackupAndTheEvents(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		f := readRelease(t, "ac904b98")
		secrets := markers{"header": "Lr3-dwyq-52Mc", "query": "Bn6-ufka-48Xs"}
		require.Len(t, secrets.in(string(readAll(t, f.unpack(t, "backup")))), len(secrets), "the old backup has them all")
		n := runNode(t, f.config(folderConfig(t, f.unpack(t, "standalone-15"))))
		backup, _ := backupOf(t, n)
		secrets.absentFrom(t, "the backup", string(backup))
		token := "Bearer " + OperatorToken(n.cfg.DataDir, n.HTTPAddr())
		_, _, events := auditCall(t, n, "GET /rollcall/v1/events?kind=service-changed&size=500", "", "Authorization", token)
		require.Contains(t, events, "X-Access-Code:******")
		secrets.absentFrom(t, "the events", events)
	})
}

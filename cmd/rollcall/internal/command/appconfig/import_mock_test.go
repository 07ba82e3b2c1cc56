package appconfig_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/wire"
)

// mockNacos answers as Nacos 2.5.1 or 3.0.3 does, for a user of the namespace shop.
type mockNacos struct {
	v3, noPolls bool
	staleCache  bool // long polls answer at once
	contextPath string

	mu       sync.Mutex
	configs  map[string]string // stored contents by data id
	betas    map[string]string
	accounts map[string][]map[string]string // user, role, permission
	token    string
	locked   bool // logins fail
	logins   int
	polls    []time.Time
	onPage   func() // called after each page of configurations
}

func (m *mockNacos) start(t *testing.T) string {
	t.Helper()
	if m.contextPath == "" {
		m.contextPath = "/nacos"
	}
	for { // until the port of gRPC is free, too
		s := httptest.NewServer(http.StripPrefix(m.contextPath, m))
		t.Cleanup(s.Close)
		port := netip.MustParseAddrPort(s.Listener.Addr().String()).Port()
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", int(port)+1000))
		if err == nil {
			g := grpc.NewServer(grpc.ForceServerCodecV2(wire.Codec{}), grpc.UnknownServiceHandler(m.query))
			go func() { _ = g.Serve(l) }()
			t.Cleanup(g.Stop)
			return s.URL
		}
	}
}

// query serves the stored content over gRPC.
func (m *mockNacos) query(_ any, stream grpc.ServerStream) error {
	p := new(wire.Payload)
	if err := stream.RecvMsg(p); err != nil || p.Type == wire.TypeConnectionSetup {
		return err
	}
	var q struct{ DataID string }
	if err := json.Unmarshal(p.JSON(), &q); err != nil {
		return err
	}
	var body []byte
	m.with(func() {
		body = fmt.Appendf(nil, `{"content":%q,"encryptedDataKey":"wrapped key"}`, m.configs[q.DataID])
	})
	return stream.SendMsg(&wire.Payload{Type: "ConfigQueryResponse", Body: [][]byte{body}})
}

func (m *mockNacos) with(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

func (m *mockNacos) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	defer m.mu.Unlock()
	status, body := m.answer(r)
	w.WriteHeader(status)
	if text, ok := body.(string); ok {
		_, _ = w.Write([]byte(text))
		return
	}
	_ = json.NewEncoder(w).Encode(body)
}

type mockObject = map[string]any

func (m *mockNacos) answer(r *http.Request) (int, any) {
	path := r.URL.Path
	poll := path == "/v1/cs/configs/listener"
	switch {
	case m.v3 && strings.HasPrefix(path, "/v1/") && (!poll || m.noPolls):
		return http.StatusGone, "deprecated"
	case !poll && !strings.HasPrefix(path, map[bool]string{false: "/v1/", true: "/v3/"}[m.v3]):
		return http.StatusNotFound, "No message available"
	case strings.HasSuffix(path, "/login") && !m.locked && r.FormValue("password") == "secret":
		m.logins++
		m.token = "token" + strconv.Itoa(m.logins)
		return http.StatusOK, mockObject{"accessToken": m.token, "tokenTtl": 18000}
	case m.token == "" || r.Header.Get("Authorization") != "Bearer "+m.token:
		return http.StatusForbidden, "user not found!"
	case strings.Contains(path, "/auth/"):
		return m.data(mockPage(r, m.accounts[strings.TrimSuffix(strings.Split(path, "/")[3], "s")]))
	case r.FormValue("tenant")+r.FormValue("namespaceId") != "shop":
		return http.StatusForbidden, "authorization failed!"
	case poll:
		return m.poll(r)
	}
	return m.config(r)
}

func (m *mockNacos) data(v any) (int, any) {
	if m.v3 {
		v = mockObject{"code": 0, "data": v}
	}
	return http.StatusOK, v
}

func mockPage[T any](r *http.Request, all []T) mockObject {
	no, _ := strconv.Atoi(r.FormValue("pageNo"))
	size, _ := strconv.Atoi(r.FormValue("pageSize"))
	return mockObject{
		"totalCount": len(all), "pagesAvailable": (len(all) + size - 1) / size,
		"pageItems": all[min((no-1)*size, len(all)):min(no*size, len(all))],
	}
}

// shown returns a configuration as administrators see it: decrypted.
func (m *mockNacos) shown(id string) mockObject {
	c := mockObject{"dataId": id, "group": "DEFAULT_GROUP", "content": m.configs[id], "md5": checksum(m.configs[id])}
	if strings.HasPrefix(id, "cipher-") {
		c["content"], c["encryptedDataKey"] = "plain text", "wrapped key"
	}
	return c
}

func (m *mockNacos) config(r *http.Request) (int, any) {
	id := r.FormValue("dataId")
	_, stored := m.configs[id]
	missing := mockObject{"code": 20004, "message": "resource not found"}
	beta := r.FormValue("beta") != "" || strings.HasSuffix(r.URL.Path, "/beta")
	switch {
	case id == "":
		var all []mockObject
		for _, id := range slices.Sorted(maps.Keys(m.configs)) {
			all = append(all, m.shown(id))
		}
		if m.onPage != nil {
			m.onPage()
		}
		return m.data(mockPage(r, all))
	case m.v3 && (!stored || beta && m.betas[id] == ""):
		return http.StatusNotFound, missing
	case beta && m.betas[id] == "":
		return http.StatusOK, mockObject{"data": nil}
	case beta && m.v3:
		return m.data(mockObject{"grayRule": fmt.Sprintf(`{"expr":%q}`, m.betas[id])})
	case beta:
		return http.StatusOK, mockObject{"data": mockObject{"betaIps": m.betas[id]}}
	case !stored:
		return http.StatusOK, ""
	case r.URL.Path == "/v3/client/cs/config":
		return m.data(mockObject{"content": m.configs[id], "encryptedDataKey": ""}) // as after a restart
	}
	return m.data(m.shown(id))
}

// poll answers at once. An empty answer is that of a long poll that timed out.
func (m *mockNacos) poll(r *http.Request) (int, any) {
	m.polls = append(m.polls, time.Now())
	lines := strings.Split(strings.TrimSuffix(r.FormValue("Listening-Configs"), "\x01"), "\x01")
	if len(lines) > 10_000 {
		return http.StatusBadRequest, "invalid probeModify"
	}
	var changed strings.Builder
	for _, line := range lines {
		if f := strings.Split(line, "\x02"); m.staleCache || f[2] != checksum(m.configs[f[0]]) {
			_, _ = changed.WriteString(f[0] + "\x02" + f[1] + "\x01")
		}
	}
	return http.StatusOK, url.QueryEscape(changed.String())
}

// importRun is an import that runs.
type importRun struct{ *clitest.Process }

// String returns all output so far.
func (r importRun) String() string { return r.Out() + r.Notes() }

// startImport runs a command with the password of a Nacos user.
func startImport(sh clitest.Shell, password string, args ...string) importRun {
	if password != "" {
		args = append(args, "--password-file", "-")
	}
	return importRun{sh.Input(password).Start(args...)}
}

func runImport(sh clitest.Shell, password string, args ...string) (string, error) {
	r := startImport(sh, password, args...)
	err := r.Wait().Err
	return r.String(), err
}

package web

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/test/bufconn"

	"rollcall/internal/problem"
	"rollcall/server/internal/access"
	"rollcall/server/internal/request/admission"
)

// budgetPort serves a form for configurations within a budget. The token "valid" is known.
type budgetPort struct {
	*admission.Budget
	listener *bufconn.Listener
}

func withBudget(t *testing.T, test func(*testing.T, budgetPort)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := budgetPort{admission.NewBudget(512 << 20), bufconn.Listen(64 << 10)}
		knows := func(_ context.Context, c access.Credentials) bool { return c.Token == "valid" }
		route := Route{Method: "POST", Path: "/form", Permission: access.Open}
		route.Serve = func(w http.ResponseWriter, r *http.Request) {
			ExpectForm(r, Size{Limit: MaxConfigForm}, knows)
			if _, err := ParseConfig(r, knows); err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
			}
		}
		cfg := Config{Budget: p.Budget, ShutdownTimeout: time.Second}
		s := New(cfg, p.listener, problem.NewReporter(nil), FrontEnd{Routes: []Route{route}})
		ctx, stop := context.WithCancel(t.Context())
		go func() { _ = s.Run(ctx, time.Now) }()
		defer time.Sleep(time.Minute) // net/http lingers before it closes a connection with an unread body
		defer stop()
		test(t, p)
	})
}

// exhaust takes all memory for a kind of request.
func (p budgetPort) exhaust(t *testing.T, c admission.Claim) {
	t.Helper()
	for err := error(nil); err == nil; {
		_, err = p.Reserve(t.Context(), c, nil)
	}
}

// send writes a whole request before it reads, as many clients do.
func (p budgetPort) send(t *testing.T, query, header, body string) net.Conn {
	t.Helper()
	conn, err := p.listener.Dial()
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	const request = "POST /form?%s HTTP/1.1\r\nHost: n1\r\nContent-Type: %s\r\n%s\r\n\r\n%s"
	_, err = fmt.Fprintf(conn, request, query, formType, header, body)
	require.NoError(t, err)
	return conn
}

func (p budgetPort) post(t *testing.T, query, body string) string {
	t.Helper()
	return answerOf(t, p.send(t, query, fmt.Sprint("Content-Length: ", len(body)), body))
}

func (p budgetPort) postChunked(t *testing.T, query, body string) string {
	t.Helper()
	chunks := fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", len(body), body)
	return answerOf(t, p.send(t, query, "Transfer-Encoding: chunked", chunks))
}

// answerOf returns the status, Retry-After and the body.
func answerOf(t *testing.T, conn net.Conn) string {
	t.Helper()
	answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return strings.TrimSpace(fmt.Sprint(answer.StatusCode, " ", answer.Header.Get("Retry-After"), " ", string(text)))
}

func formOf(size int) string { return "a=" + strings.Repeat("x", size-2) }

const (
	knownCaller = "accessToken=valid"
	noMemory    = `^503 5 \{.*busy with other large requests[^{]*\}$`
)

func TestBudget_LargeBodiesWaitOrGet503_AndSmallOnesPass(t *testing.T) {
	withBudget(t, func(t *testing.T, p budgetPort) {
		for range 3 {
			require.Equal(t, "200", p.post(t, knownCaller, formOf(MaxConfigForm)), "each returns its memory")
		}
		p.exhaust(t, admission.Claim{Bytes: 1 << 20})
		require.Regexp(t, noMemory, p.post(t, knownCaller, formOf(1<<20)))
		require.Regexp(t, noMemory, p.postChunked(t, knownCaller, formOf(1<<20)))
		unsent := p.send(t, knownCaller, "Content-Length: 1048576\r\nExpect: 100-continue", "")
		require.Regexp(t, noMemory, answerOf(t, unsent))
		require.Regexp(t, noMemory, p.post(t, "", knownCaller+"&"+formOf(3<<20)), "the body has the credentials")

		began := time.Now()
		require.Equal(t, "200", p.post(t, knownCaller, formOf(100<<10)))
		require.Equal(t, "200", p.postChunked(t, knownCaller, formOf(1<<10)))
		require.Zero(t, time.Since(began))
	})
}

func TestBudget_StrangersTakeNoMemoryOfKnownCallers(t *testing.T) {
	withBudget(t, func(t *testing.T, p budgetPort) {
		for range 10 {
			p.send(t, "accessToken=wrong", "Content-Length: 7000000", "a=")
		}
		synctest.Wait()
		began := time.Now()
		require.Equal(t, "200", p.post(t, knownCaller, formOf(MaxConfigForm)))
		require.Zero(t, time.Since(began))
	})
}

func TestBudget_StalledSenderYieldsItsMemory(t *testing.T) {
	withBudget(t, func(t *testing.T, p budgetPort) {
		stalled := p.send(t, knownCaller, "Content-Length: 7000000", "a=")
		time.Sleep(10 * time.Second)
		began := time.Now()
		require.Equal(t, "200", p.post(t, knownCaller, formOf(MaxConfigForm)))
		require.Less(t, time.Since(began), time.Second)
		require.Regexp(t, "^503 5 .*less than 256 KB a second", answerOf(t, stalled))
	})
}

func TestBudget_SenderOfARefusedBodyGetsItsAnswer(t *testing.T) {
	withBudget(t, func(t *testing.T, p budgetPort) {
		require.Regexp(t, "^400 ", p.post(t, "accessToken=wrong", formOf(MaxConfigForm)))
	})
}

package appconfig_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/account"
	"rollcall/internal/problem"
	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
	"rollcall/internal/wire"
	"rollcall/server"
)

// startThreeNodes returns the nodes of one simulated cluster. The commands of the shell call the first.
func startThreeNodes(t *testing.T) (clitest.Shell, []*clitest.Node) {
	t.Helper()
	const network = "127.0.1."
	nodes := make([]*clitest.Node, 3)
	for k := range nodes {
		cfg := server.DefaultConfig()
		cfg.Anonymous, cfg.Node, cfg.DataDir, cfg.Bind, cfg.Port = "none", fmt.Sprint("n", k+1), t.TempDir(),
			network+fmt.Sprint(k+1), 18848
		cfg.BootstrapExpect, cfg.ShutdownTimeout = 3, time.Second
		cfg.Join = network + "1:17847," + network + "2:17847," + network + "3:17847"
		n, err := server.New(cfg, "test", problem.NewReporter(nil))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, n.Close()) })
		require.NoError(t, n.Start())
		nodes[k] = &clitest.Node{Node: n, DataDir: cfg.DataDir}
	}
	clitest.Eventually(t, func() bool { return nodes[0].Ready() == nil && nodes[1].Ready() == nil && nodes[2].Ready() == nil })
	sh := clitest.New(t).With("ROLLCALL_SERVER", nodes[0].HTTPAddr())
	token := strings.TrimSpace(sh.OK("token", "add", clitest.User, "--role", account.RoleAdmin, "--data-dir", nodes[0].DataDir))
	sh = sh.With("ROLLCALL_TOKEN", token)
	for _, n := range nodes {
		n.Token = token
		clitest.Eventually(t, func() bool {
			return runLine(sh, "x", "gray set ready --tag a --wait=1s --server "+n.HTTPAddr()).Err == nil
		})
	}
	return sh, nodes
}

// callNacos returns the body of a successful call; otherwise an empty text.
func callNacos(ctx context.Context, method string, at *clitest.Node, path string, query url.Values, header http.Header) string {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+at.HTTPAddr()+path+"?"+query.Encode(), nil)
	if err != nil {
		return ""
	}
	req.Header, req.Close = header, true
	req.Header.Set("Authorization", "Bearer "+at.Token)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return ""
	}
	return string(body)
}

// startPoller listens with long polls, each at the next of the nodes, until it has read a number of contents.
func startPoller(t *testing.T, id, tag string, reads int, nodes ...*clitest.Node) {
	t.Helper()
	ctx := t.Context()
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for n := 0; n < reads && ctx.Err() == nil; n++ {
			at := nodes[n%len(nodes)]
			header := http.Header{"Long-Pulling-Timeout": {"50000"}, "Vipserver-Tag": {tag}, "User-Agent": {"poller"}}
			content := callNacos(ctx, http.MethodGet, at, "/nacos/v1/cs/configs", url.Values{"dataId": {id}, "group": {"DEFAULT_GROUP"}}, header)
			known := url.Values{"Listening-Configs": {id + "\x02DEFAULT_GROUP\x02" + checksum(content) + "\x01"}}
			callNacos(ctx, http.MethodPost, at, "/nacos/v1/cs/configs/listener", known, header)
		}
	})
}

// connectListener returns a gRPC connection that reads no notice, and a function that reports a content.
func connectListener(t *testing.T, n *clitest.Node, id string) (conn *grpc.ClientConn, report func(content string)) {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+n.GRPCAddr(), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(socket.DialTCP), grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{})))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, "/BiRequestStream/requestBiStream")
	require.NoError(t, err)
	setup := `{"clientVersion":"raw:v1","labels":{"module":"config","app_zone":"a"}}`
	require.NoError(t, stream.SendMsg(&wire.Payload{Type: wire.TypeConnectionSetup, Body: [][]byte{[]byte(setup)}, ClientIP: "127.9.9.9"}))
	return conn, func(content string) {
		body := fmt.Appendf(nil, `{"listen":true,"configListenContexts":[{"dataId":%q,"group":"DEFAULT_GROUP","md5":%q}]}`, id, checksum(content))
		require.Eventually(t, func() bool {
			reply := new(wire.Payload)
			token := []wire.Header{{Name: "accessToken", Value: n.Token}}
			err := conn.Invoke(t.Context(), "/Request/request",
				&wire.Payload{Type: "ConfigBatchListenRequest", Headers: token, Body: [][]byte{body}}, reply)
			return err == nil && bytes.Contains(reply.JSON(), []byte(`"resultCode":200`))
		}, time.Minute, 10*time.Millisecond)
	}
}

// awaitOutput repeats a command until it prints a text.
func awaitOutput(t *testing.T, sh clitest.Shell, line, want string) {
	t.Helper()
	clitest.Eventually(t, func() bool { return strings.TrimSpace(runLine(sh, "", line).Out) == want }, "%s: %s", line, want)
}

func TestConfigWait_ThreeNodes(t *testing.T) {
	t.Parallel()
	run := func(name string, test func(*testing.T, clitest.Shell, []*clitest.Node)) {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				sh, nodes := startThreeNodes(t)
				test(t, sh, nodes)
			})
		})
	}
	const always = 1000

	run("no listeners", func(t *testing.T, sh clitest.Shell, nodes []*clitest.Node) {
		s := runLine(sh, "1", "set none --wait")
		require.NoError(t, s.Err)
		require.Contains(t, s.Notes, "none has no listeners")
	})

	run("polls that change their node", func(t *testing.T, sh clitest.Shell, nodes []*clitest.Node) {
		outputOf(sh, "1", "set polled --wait")
		startPoller(t, "polled", "", always, nodes...)
		startPoller(t, "polled", "", always, nodes[2], nodes[1])
		startPoller(t, "polled", "blue", always, nodes[1], nodes[0])
		awaitOutput(t, sh, "listeners polled --jq .current", "3")
		for _, step := range [][4]string{
			{"2", "set polled", "[2,2,2]", "3 of 3"},
			{"3", "gray set polled --tag blue", "[2,2,3]", "1 of 1 listeners; 2 listeners stay on the main content"},
			{"", "gray stop polled", "[2,2,2]", "3 of 3"},
			{"4", "gray set polled --tag blue", "[2,2,5]", "1 of 1"},
			{"", "gray promote polled", "[6,6,6]", "3 of 3"},
			{"", "rollback polled --to 1", "[7,7,7]", "3 of 3"},
		} {
			s := runLine(sh, step[0], step[1]+" --wait")
			require.NoError(t, s.Err, step[1])
			require.Contains(t, s.Notes, "confirmed by "+step[3], step[1])
			require.NotContains(t, s.Notes, "warning", step[1])
			require.JSONEq(t, step[2], outputOf(sh, "", "listeners polled --jq [.items[].number]|sort"), step[1])
		}
	})

	run("one of two polls at an address does not return", func(t *testing.T, sh clitest.Shell, nodes []*clitest.Node) {
		outputOf(sh, "1", "set shared --wait")
		startPoller(t, "shared", "", 1, nodes[1])
		startPoller(t, "shared", "", always, nodes[2], nodes[1])
		awaitOutput(t, sh, "listeners shared --jq .current", "2")
		s := runLine(sh, "2", "set shared --wait=1s")
		require.ErrorContains(t, s.Err, "the change is stored")
		require.Contains(t, s.Out, "published shared")
		awaitOutput(t, sh, `listeners shared --jq [.items[].state]|sort|join(",")`, "away,current")
		require.ErrorContains(t, runLine(sh, "", "listeners shared --wait=1ms").Err, "(http poller), away: it has not polled again")
	})

	run("a connection confirms, and then is dropped", func(t *testing.T, sh clitest.Shell, nodes []*clitest.Node) {
		outputOf(sh, "1", "set conn --wait")
		conn, report := connectListener(t, nodes[2], "conn")
		report("1")
		outcome := startLine(sh, "2", "gray set conn --label zone=a --wait")
		awaitOutput(t, sh, "listeners conn --jq .items[].state", "notified")
		require.Regexp(t, `127.9.9.9 +n3 +grpc +raw:v1 +zone=a +label_zone=a +1 +c4ca4238 +notified`, outputOf(sh, "", "listeners conn"))
		require.JSONEq(t, "[1,0]", outputOf(sh, "", "gray list conn --jq .items[]|[.listeners,.current]"))
		outputOf(sh, "other", "gray set conn --tag unrelated")
		report("2")
		s := outcome.Wait()
		require.NoError(t, s.Err)
		require.Contains(t, s.Notes, "conn was changed again during the wait")

		require.Equal(t, "conn\n", outputOf(sh, "", "listeners --address 127.9.9.9 -o name"))
		at, sum := nodes[1], checksum("2")
		asked := url.Values{"dataId": {"conn"}, "group": {"DEFAULT_GROUP"}, "groupName": {"DEFAULT_GROUP"}, "ip": {"127.9.9.9"}}
		for path, want := range map[string]string{
			"/nacos/v1/cs/configs/listener":      `"lisentersGroupkeyStatus":{"127.9.9.9":"`,
			"/nacos/v1/cs/listener":              `"lisentersGroupkeyStatus":{"conn+DEFAULT_GROUP":"`,
			"/nacos/v3/admin/cs/config/listener": `"config","listenersStatus":{"127.9.9.9":"`,
			"/nacos/v3/admin/cs/listener":        `"ip","listenersStatus":{"conn+DEFAULT_GROUP+public":"`,
			"/v3/console/cs/config/listener":     `"config","listenersStatus":{"127.9.9.9":"`,
			"/v3/console/cs/config/listener/ip":  `"ip","listenersStatus":{"conn+DEFAULT_GROUP+public":"`,
		} {
			require.Contains(t, callNacos(t.Context(), http.MethodGet, at, path, asked, http.Header{}), want+sum, path)
		}

		outcome = startLine(sh, "3", "gray set conn --label zone=a --wait")
		awaitOutput(t, sh, "gray get conn label_zone=a", "3")
		outputOf(sh, "4", "gray set conn --label zone=a")
		require.ErrorContains(t, outcome.Wait().Err, "a later change has replaced version 4")

		outcome = startLine(sh, "5", "gray set conn --label zone=a --wait=4s") // longer than delivery.Absence
		awaitOutput(t, sh, "gray get conn label_zone=a", "5")
		require.NoError(t, conn.Close())
		require.ErrorContains(t, outcome.Wait().Err, "127.9.9.9 at node n3 (grpc raw:v1)")

		for _, repeated := range []string{"gray set conn --label zone=a --wait", "listeners conn --wait"} {
			s = runLine(sh, "5", repeated)
			require.NoError(t, s.Err)
			require.Contains(t, s.Notes, "no listeners", "it has closed its connection itself, and has not returned")
		}
	})

	run("apply", func(t *testing.T, sh clitest.Shell, nodes []*clitest.Node) {
		dir := t.TempDir()
		apply := func(content, flags string) clitest.Result {
			for _, name := range []string{"first", "second"} {
				require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
			}
			return runLine(sh, "", "apply "+dir+" "+flags)
		}
		s := apply("1", "--wait")
		require.NoError(t, s.Err)
		require.Contains(t, s.Notes, "no listeners")
		startPoller(t, "first", "", always, nodes[1])
		awaitOutput(t, sh, "listeners first --jq .current", "1")
		_, report := connectListener(t, nodes[2], "second")
		report("1")

		require.NoError(t, apply("2", "--wait --dry-run").Err)
		for range 2 { // it also waits for files that are unchanged
			require.ErrorContains(t, apply("2", "--wait=10ms").Err, "127.9.9.9 at node n3")
		}
		report("2")
		s = apply("2", "--wait")
		require.NoError(t, s.Err)
		require.Contains(t, s.Notes, "2 configurations are confirmed by 2 of 2 listeners")
		require.ErrorContains(t, runLine(sh, "", "listeners absent --wait").Err, "there is no configuration absent")
	})

	run("a burst of writes is no fault of a node", func(t *testing.T, sh clitest.Shell, nodes []*clitest.Node) {
		for n := range 30 {
			outputOf(sh, fmt.Sprint(n), "set burst")
			require.NotContains(t, sh.Run("node", "list", "--server", nodes[n%3].HTTPAddr()).Out, "has log index")
			require.NotContains(t, sh.Run("status", "--server", nodes[n%3].HTTPAddr()).Out, "has log index")
		}
	})

	run("a node does not answer", func(t *testing.T, sh clitest.Shell, nodes []*clitest.Node) {
		require.NoError(t, nodes[2].Close())
		require.Eventually(t, func() bool { return runLine(sh, "2", "set none").Err == nil }, time.Minute, 50*time.Millisecond)
		require.ErrorContains(t, runLine(sh, "3", "set none --wait=1ms").Err, "no answer from n3")
		require.Equal(t, "3", outputOf(sh, "", "get none"))
		require.ErrorContains(t, runLine(sh, "", "listeners none").Err, "no answer from n3")
		asked := url.Values{"dataId": {"none"}, "group": {"DEFAULT_GROUP"}}
		require.Empty(t, callNacos(t.Context(), http.MethodGet, nodes[0], "/nacos/v1/cs/configs/listener", asked, http.Header{}))
	})
}

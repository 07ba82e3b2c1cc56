//go:build !race

package capacity

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

const (
	atOnce       = 100
	mb           = 1 << 20
	smallNodeMB  = 512
	smallLimitMB = smallNodeMB * 9 / 10 // the memory limit of a node in such a container
	busyOutcome  = "busy"
)

// largeRequest is a request of the largest size that an endpoint accepts.
type largeRequest struct {
	name, target, media string
	body                func(t *testing.T) string
	chunked, stranger   bool
	want                int // status of those that get memory
}

func largeRequests() []largeRequest {
	const form, json, parts = "application/x-www-form-urlencoded", "application/json", "multipart/form-data; boundary=b"
	filled := func(head, unit, tail string, size int) func(*testing.T) string {
		return func(*testing.T) string { return fill(head, unit, tail, size) }
	}
	instance := filled("serviceName=a&ip=127.0.0.9&port=1&metadata=", "x", "", 2*mb)
	configForm := filled("dataId=a&group=g&content="+strings.Repeat("%01", 2*mb)+"&x=", "x", "", 7*mb)
	content := filled(`{"content":"`+strings.Repeat(`\u0001`, 2*mb)+`"`, " ", "}", 13*mb)
	const part = "--b\r\nContent-Disposition: form-data; name="
	const configs, imports = "POST /nacos/v1/cs/configs", "POST /rollcall/v1/configs/import?policy=overwrite"
	return []largeRequest{
		{name: "form", target: "POST " + V1Instance, media: form, body: instance, want: 400},
		{name: "form of a stranger", target: configs, media: form, body: configForm, stranger: true, want: 413},
		{name: "configuration form", target: configs, media: form, body: configForm, want: 200},
		{name: "chunked form", target: configs, media: form, body: configForm, chunked: true, want: 200},
		{
			name: "multipart form", target: configs + "?dataId=a&group=g&content=1", media: parts, want: 200,
			body: filled(part+"x\r\n\r\n", "x", "\r\n--b--\r\n", 7*mb),
		},
		{name: "long poll", target: configs + "/listener", media: form, body: pollOf(10_000), want: 200},
		{name: "long poll of an SDK", target: configs + "/listener", media: form, body: pollOf(2000), want: 200},
		{
			name: "clone", target: configs + "?clone=true&tenant=public", media: json, want: 200,
			body: filled("[", `{"cfgId":123456},`, `{"cfgId":1}]`, 2*mb),
		},
		{
			name: "Nacos import", target: configs + "?import=true&policy=OVERWRITE", media: parts, want: 200,
			body: func(t *testing.T) string {
				t.Helper()
				return part + "file; filename=a.zip\r\n\r\n" + largestZip(t) + "\r\n--b--\r\n"
			},
		},
		{
			name: "JSON", target: "POST /rollcall/v1/configs/wait", media: json, want: 400,
			body: filled(`{"configs":[`, `{"dataId":"a.json"},`, `{}]}`, 4*mb),
		},
		{
			name: "login", target: "POST /rollcall/v1/session", media: json, stranger: true, want: 400,
			body: filled(`{"x":"`, "x", `"}`, 4*mb),
		},
		{name: "JSON content", target: "PATCH /rollcall/v1/config?dataId=a", media: json, body: content, want: 200},
		{
			name: "JSON with too much content", target: "PATCH /rollcall/v1/config?dataId=a", media: json, want: 400,
			body: filled(`{"content":"`, "x", `"}`, 13*mb),
		},
		{name: "zip", target: imports, body: largestZip, want: 200},
		{name: "dump", target: imports, body: largestDump, want: 200},
		{name: "backup", target: "POST /rollcall/v1/snapshot?dryRun=true", body: largestBackup, want: 200},
	}
}

// fill repeats unit between head and tail, up to a size.
func fill(head, unit, tail string, size int) string {
	return head + strings.Repeat(unit, (size-len(head)-len(tail))/len(unit)) + tail
}

func pollOf(configs int) func(*testing.T) string {
	return func(*testing.T) string {
		var list strings.Builder
		for k := range configs {
			fmt.Fprintf(&list, "%0190d%%02g%%02%%01", k)
		}
		return "Listening-Configs=" + list.String()
	}
}

func largestZip(t *testing.T) string {
	t.Helper()
	var file bytes.Buffer
	w := zip.NewWriter(&file)
	for k := range 63 {
		content, err := w.CreateHeader(&zip.FileHeader{Name: fmt.Sprint("g/", k, ".txt"), Method: zip.Store})
		require.NoError(t, err)
		_, err = io.WriteString(content, strings.Repeat("x", mb))
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return file.String()
}

func largestDump(*testing.T) string {
	var dump strings.Builder
	for k := range 63 {
		const row = "INSERT INTO config_info (data_id, group_id, tenant_id, content) VALUES ('%d.txt','g','','%s');\n"
		fmt.Fprintf(&dump, row, k, strings.Repeat("x", mb))
	}
	return dump.String()
}

// largestBackup saves a larger node with nearly as much data as a small one accepts.
func largestBackup(t *testing.T) string {
	t.Helper()
	source := StartNode(t)
	defer source.Close()
	for k := range 190 {
		PublishConfig(t, source, fmt.Sprint("c", k), RandomText(k, mb))
	}
	saved := source.Raw(t, http.MethodGet, "/rollcall/v1/snapshot", "", "")
	require.Equal(t, http.StatusOK, saved.Status)
	return saved.Body
}

// send returns the status, or busyOutcome for a refusal that asks for a retry.
func (r largeRequest) send(t *testing.T, n *Node, body string) string {
	t.Helper()
	method, path, _ := strings.Cut(r.target, " ")
	request, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.Addr()+path, strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	request.Header.Set("Content-Type", cmp.Or(r.media, "application/octet-stream"))
	request.Header.Set("Authorization", "Bearer "+n.OperatorToken())
	request.Header.Set("Long-Pulling-Timeout", "10000")
	if r.stranger {
		request.Header.Set("Authorization", "Bearer wrong")
	}
	if r.chunked {
		request.ContentLength = -1
	}
	if len(body) > 16*mb { // as curl does
		request.Header.Set("Expect", "100-continue")
	}
	transport := &http.Transport{DisableKeepAlives: true, ExpectContinueTimeout: time.Minute}
	answer, err := transport.RoundTrip(request)
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(answer.Body, 300))
	switch {
	case answer.StatusCode == http.StatusServiceUnavailable && answer.Header.Get("Retry-After") != "":
		return busyOutcome
	case answer.StatusCode == r.want:
		return "served"
	}
	return fmt.Sprint(answer.StatusCode, " ", string(text))
}

func TestSmallNode_SurvivesTheLargestHTTPRequests(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	for _, r := range largeRequests() {
		t.Run(r.name, func(t *testing.T) {
			body := r.body(t)
			n := startSmallNode(t)
			requireSurvival(t, n, len(body), func(int) string { return r.send(t, n, body) })
		})
	}
}

func TestSmallNode_SurvivesTheLargestGRPCMessages(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	const size = 10*mb - 1<<10
	content := []byte(fill(`{"dataId":"a","group":"g","content":"`, "x", `"}`, size))
	batch := []byte(fill(`{"serviceName":"a","groupName":"g","type":"batchRegisterInstance","instances":[`,
		`{"ip":"127.0.0.9","port":1,"metadata":{"key":"value"}},`, `{}]}`, size))
	call := func(c *Conn, kind string, body []byte) string {
		reply, err := c.TryCall(kind, body)
		switch {
		case err != nil && strings.Contains(err.Error(), "while others waited for its memory"):
			return busyOutcome
		case err != nil:
			return err.Error()
		case strings.Contains(reply.Message, "busy with other large requests"):
			return busyOutcome
		}
		return "served"
	}
	for name, c := range map[string]struct {
		connections int
		send        func(*Conn) string
	}{
		"publication":    {atOnce, func(c *Conn) string { return call(c, "ConfigPublishRequest", content) }},
		"batch":          {atOnce, func(c *Conn) string { return call(c, "BatchInstanceRequest", batch) }},
		"one connection": {1, func(c *Conn) string { return call(c, "ConfigPublishRequest", content) }},
		"stream": {atOnce, func(c *Conn) string {
			_ = c.TrySend("NotifySubscriberResponse", content)
			// The next message leaves only when the node has read the first, or has closed the connection.
			if c.TrySend("NotifySubscriberResponse", "{}") != nil {
				return busyOutcome
			}
			return "served"
		}},
	} {
		t.Run(name, func(t *testing.T) {
			n := startSmallNode(t)
			var conns []*Conn
			for range c.connections {
				conn := Connect(t, n.GRPCAddr(), WithLogin(n.OperatorToken()), WithCallTime(2*time.Minute))
				conn.List(t, Service{Name: "a"}, "", false) // the first request of a connection must be smaller
				conns = append(conns, conn)
			}
			requireSurvival(t, n, size, func(k int) string { return c.send(conns[k%len(conns)]) })
		})
	}
}

func startSmallNode(t *testing.T) *Node {
	t.Helper()
	return StartNode(t, WithEnv(fmt.Sprint("GOMEMLIMIT=", smallLimitMB, "MiB")))
}

// requireSurvival sends the requests at once, and heartbeats until all have their answer.
func requireSurvival(t *testing.T, n *Node, size int, send func(k int) (outcome string)) {
	t.Helper()
	instance := Service{Name: "beating"}.At("127.0.0.1", 80)
	Register(t, n, instance)
	sent := make(chan string, atOnce)
	var senders sync.WaitGroup
	defer senders.Wait()
	for k := range atOnce {
		senders.Go(func() { sent <- send(k) })
	}
	var slowest time.Duration
	for len(sent) < atOnce {
		began := time.Now()
		require.Equal(t, 10200, Beat(t, n, instance).Code)
		slowest = max(slowest, time.Since(began))
		Pause(t, 100*time.Millisecond)
	}
	outcomes := make(map[string]int)
	for range atOnce {
		outcomes[<-sent]++
	}
	peak := n.PeakResident(t)
	t.Logf("%.1f MB each: %v; peak of memory %d MB, slowest heartbeat %s",
		float64(size)/mb, outcomes, peak, slowest.Round(time.Millisecond))
	require.Less(t, peak, smallNodeMB)
	require.Positive(t, outcomes["served"])
	require.Equal(t, atOnce, outcomes["served"]+outcomes[busyOutcome])
}

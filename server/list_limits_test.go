package server_test

import (
	"fmt"
	"net/url"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
)

// What a request may allocate for each item of a list, and besides. The service "crowd" has so many instances that work
// for each item and each instance exceeds it, as does work for each pair of items.
const (
	objectsPerItem = 300
	bytesPerItem   = 32 << 10
	freeItems      = 300
	crowdInstances = 100
)

// listField is a list or a map in a request.
type listField struct {
	name    string
	limit   int    // of items; 10,000 for a field that only the size of the request limits
	refusal string // part of the answer to ten times as many; empty: only the size of the request is limited
	item    string // # stands for a text that differs in each item, and @ for such an IP address
	send    listSender
}

// listSender sends items, which commas separate.
type listSender func(t *testing.T, items string) (accepted bool, answer string)

func listItems(item string, count int) string {
	items := make([]string, count)
	for n := range items {
		ip := fmt.Sprintf("10.%d.%d.%d", n>>16, n>>8&255, n&255)
		items[n] = strings.ReplaceAll(strings.ReplaceAll(item, "#", strconv.FormatInt(int64(n), 36)), "@", ip)
	}
	return strings.Join(items, ",")
}

// overHTTP returns a sender that puts the items in place of $ in a target or in a body, which is JSON or a form.
func (n *badNode) overHTTP(line, body string) listSender {
	return func(t *testing.T, items string) (bool, string) {
		t.Helper()
		method, target, _ := strings.Cut(strings.ReplaceAll(line, "$", items), " ")
		contentType := "application/json"
		if !strings.HasPrefix(body, "{") {
			contentType = "application/x-www-form-urlencoded"
			items = url.QueryEscape(items)
		}
		a := n.do(t, method, target, "", contentType, strings.NewReader(strings.ReplaceAll(body, "$", items)))
		require.Less(t, a.status, 500, a.body)
		return a.status < 300, a.body
	}
}

// overGRPC is overHTTP for a call.
func (c *badConn) overGRPC(typ, body string) listSender {
	return func(t *testing.T, items string) (bool, string) {
		t.Helper()
		a := c.call(t, typ, strings.ReplaceAll(body, "$", items))
		return a.Success, a.Body
	}
}

func ownListFields(n *badNode) []listField {
	const (
		one     = "/rollcall/v1/instances?service=crowd&address=10.0.0.1:80"
		crowd   = "/rollcall/v1/instances?service=crowd&selector=!absent"
		service = "PATCH /rollcall/v1/service?service=settings"
		holders = "GET /rollcall/v1/holders?service=crowd"
	)
	send := n.overHTTP
	return []listField{
		{"service metadata", 16_000, "limit", `"#":"v"`, send(service, `{"create":true,"metadata":{$}}`)},
		{"absent service keys", 10_000, "limit is 10000", `"absent-#":null`, send(service, `{"metadata":{$}}`)},
		{"instance metadata", 340, "limit is 1024", `"#":"v"`, send("PATCH "+one, `{"metadata":{$}}`)},
		{"absent instance keys", 10_000, "limit is 10000", `"absent-#":null`, send("PATCH "+crowd, `{"metadata":{$}}`)},
		{"reset", 10_000, "limit is 10000", `"metadata.absent-#"`, send("PATCH "+crowd, `{"reset":[$]}`)},
		{"registration", 340, "limit is 1024", `"#":"v"`, send("POST /rollcall/v1/instances?service=own",
			`{"address":"10.0.0.1:80","metadata":{$}}`)},
		{"override", 340, "limit is 1024", `"#":"v"`, send("PUT /rollcall/v1/overrides?service=own",
			`{"address":"10.0.0.1:80","override":{"metadata":{$}}}`)},
		{"addresses", 10_000, "at most 10000", "h#", send("GET /rollcall/v1/instances?service=crowd&address=$", "")},
		{"clusters", 10_000, "at most 10000", "#", send("GET /rollcall/v1/instances?service=crowd&cluster=$", "")},
		{"selector", 100, "limit is 100", "!#", send("GET /rollcall/v1/instances?service=crowd&selector=$", "")},
		{"holders", 10_000, "at most 10000", "h#", send(holders+"&address=$", "")},
		{"event kinds", 10_000, "", "changed", send("GET /rollcall/v1/events?kind=$", "")},
		{"event words", 1_000, "limit is 4096", "a+a", send("GET /rollcall/v1/events?q=$", "")},
		{
			"limited paths", 1_000, "limit is 1000", "/x#:503",
			send("PUT /rollcall/v1/switches?name=limitedUrlMap", `{"value":"$"}`),
		},
		{
			"baseline", 10_000, "limit is 1000000", `"entry-#":"v"`,
			send("PUT /rollcall/v1/baseline?namespace=public", `{"entries":{$}}`),
		},
		{
			"awaited configurations", 10_000, "", `{"dataId":"#"}`,
			send("POST /rollcall/v1/configs/wait", `{"configs":[$]}`),
		},
		{"gray addresses", 3_000, "32768", "@", send("PUT /rollcall/v1/config/release?dataId=gray",
			`{"content":"x","rule":{"addresses":"$"}}`)},
		{"gray labels", 100, "512", "#=v", send("PUT /rollcall/v1/config/release?dataId=gray",
			`{"content":"x","rule":{"labels":"$"}}`)},
	}
}

func nacosListFields(n *badNode, c *badConn) []listField {
	const (
		ns    = " /nacos/v1/ns/"
		one   = "serviceName=crowd&ip=10.0.0.2&port=80&metadata=$"
		batch = ns + "instance/metadata/batch"
		named = `{"namespace":"public","groupName":"DEFAULT_GROUP","serviceName":"rpc",`
	)
	send := n.overHTTP
	return []listField{
		{"Nacos registration", 340, "exceed 1024", "#=v", send("POST"+ns+"instance", one)},
		{"Nacos instance metadata", 340, "exceed 1024", "#=w", send("PUT"+ns+"instance", one)},
		{
			"Nacos service metadata", 12_000, "limit", "#=w",
			send("PUT"+ns+"service", "serviceName=settings&protectThreshold=0&metadata=$"),
		},
		{"Nacos cluster metadata", 12_000, "limit", "#=w", send("PUT"+ns+"cluster", "serviceName=settings&"+
			`clusterName=c&checkPort=80&useInstancePort4Check=true&healthChecker={"type":"NONE"}&metadata=$`)},
		{
			"Nacos absent keys", 10_000, "limit is 10000", "absent-key-#=",
			send("DELETE"+batch, "serviceName=crowd&metadata=$"),
		},
		{
			"Nacos instances", 1_000, "", `{"ip":"@","port":80}`,
			send("PUT"+batch, "serviceName=crowd&metadata=k=v&instances=[$]"),
		},
		{"Nacos clusters", 10_000, "at most 10000", "#", send("GET"+ns+"instance/list?serviceName=crowd&clusters=$", "")},
		{
			"Nacos pattern", 2_000, "exceed 4096", "*",
			send("GET /nacos/v1/cs/configs?search=blur&pageNo=1&pageSize=1&group=&dataId=$", ""),
		},
		{"gRPC metadata", 340, "exceed 1024", `"#":"v"`, c.overGRPC("InstanceRequest",
			named+`"type":"registerInstance","instance":{"ip":"10.0.0.1","port":80,"metadata":{$}}}`)},
		{"gRPC clusters", 10_000, "limit is 10000", "#", c.overGRPC("ServiceQueryRequest", named+`"cluster":"$"}`)},
		{"gRPC fuzzy services", 2_000, "limit is 4096", "a", c.overGRPC("NamingFuzzyWatchRequest",
			`{"watchType":"WATCH","groupKeyPattern":"public>>*>>*$*"}`)},
		{"gRPC fuzzy configurations", 2_000, "limit is 4096", "*", c.overGRPC("ConfigFuzzyWatchRequest",
			`{"watchType":"WATCH","groupKeyPattern":"public>>*>>$"}`)},
		{
			"gRPC listeners", 10_000, "", `{"dataId":"#","group":"g","md5":""}`,
			c.overGRPC("ConfigBatchListenRequest", `{"listen":true,"configListenContexts":[$]}`),
		},
		{"gRPC batch", 10_000, "limit is 10000", `{"ip":"@","port":80}`, c.overGRPC("BatchInstanceRequest",
			named+`"type":"batchRegisterInstance","instances":[$]}`)},
	}
}

// The test is not parallel, because it measures the allocation of the process.
func TestRequests_ListsAndMaps_CostIsLinearAndLimited(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	n := startBadNode(t)
	accepted, answer := n.connect(t).overGRPC("BatchInstanceRequest", `{"namespace":"public",`+
		`"groupName":"DEFAULT_GROUP","serviceName":"crowd","type":"batchRegisterInstance","instances":[$]}`,
	)(t, listItems(`{"ip":"@","port":80}`, crowdInstances))
	require.True(t, accepted, answer)
	published := n.form(t, "POST", "/nacos/v1/cs/configs", "", "dataId=gray&group=DEFAULT_GROUP&content=y")
	require.Equal(t, 200, published.status, published.body)

	for _, f := range append(ownListFields(n), nacosListFields(n, n.connect(t))...) {
		t.Run(f.name, f.check)
	}

	t.Run("addresses times clusters", func(t *testing.T) {
		send := n.overHTTP("GET /rollcall/v1/holders?service=crowd&address=$&cluster=$", "")
		accepted, answer := send(t, listItems("h#", 1_000))
		require.False(t, accepted)
		require.Contains(t, answer, "1000000 combinations with services and clusters: the limit is 100000")
	})
	t.Run("connection labels", func(t *testing.T) {
		c := n.open(t)
		c.openStream(t)
		c.send(t, "ConnectionSetupRequest", `{"labels":{`+listItems(`"#":"v"`, 10_000)+`}}`)
		for c.stream.RecvMsg(new(wire.Payload)) == nil { // until the server ends the connection
			continue
		}
	})
}

func (f listField) check(t *testing.T) {
	items := listItems(f.item, f.limit)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	accepted, answer := f.send(t, items)
	runtime.ReadMemStats(&after)
	require.True(t, accepted, "%.300s", answer)
	counted := uint64(f.limit + freeItems)
	require.LessOrEqual(t, (after.Mallocs-before.Mallocs)/counted, uint64(objectsPerItem), "objects for each item")
	require.LessOrEqual(t, (after.TotalAlloc-before.TotalAlloc)/counted, uint64(bytesPerItem), "bytes for each item")
	if f.refusal == "" {
		return
	}
	items = listItems(f.item, 10*f.limit)
	accepted, answer = f.send(t, items)
	require.False(t, accepted)
	require.Contains(t, answer, f.refusal)
}

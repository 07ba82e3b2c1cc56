package server

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
)

// A request of 1 MB may allocate 100 MB. To be fast, the walk scales both down.
const (
	costlyBytes  = 1 << 20 / 16
	maxAllocated = 100 << 20 / 16
)

// repeated fills costlyBytes with a unit, in which # is a counter.
func repeated(unit string) string {
	var b strings.Builder
	for n := int64(0); b.Len() < costlyBytes; n++ {
		b.WriteString(strings.Replace(unit, "#", strconv.FormatInt(n, 36), 1))
	}
	return b.String()
}

// costWalk sends the inputs that have the most entries for their size.
type costWalk struct {
	*world
	list, object, parts, token string
	texts                      []string
}

// The test is not parallel, because it measures the allocation of the process.
func TestRequests_CostlyInput_AllocateLittle(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // for speed
	w := costWalk{
		world:  startWorld(t, nil, false, 0),
		list:   "[" + repeated("{},") + "{}]",
		object: "{" + repeated(`"#":0,`) + `"":0}`,
		parts:  repeated("--x\n\n\n") + "--x--\n",
	}
	encode := base64.RawURLEncoding.EncodeToString
	w.token = encode([]byte(`{"a":[`+repeated(`{"":{"":0}},`)+"0]}")) + ".e30.e30"
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	_, err := fmt.Fprintf(packer, `{"Listeners":{"x":{"Pending":%s}},"Subscribers":{"Pending":%[1]s}}`, w.list)
	require.NoError(t, err)
	require.NoError(t, packer.Close())
	w.texts = []string{w.list, repeated("a,") + "a", repeated("#=,"), encode(packed.Bytes())}

	w.walkRPCs(t)
	// All endpoints read these parameters with the same functions.
	shared := regexp.MustCompile(`^(namespace(Id)?|tenant|group(Name)?|service(Name)?|dataId|ip|clusterName)$`)
	seen := make(map[string]bool)
	for _, e := range endpointsOf(t, w.Node) {
		values := valuesOf(plainValues)
		delete(values, "wait")
		w.walkBodies(t, e, values)
		for _, name := range e.names() {
			if !seen[name] {
				w.walkValues(t, e, maps.Clone(values), name)
			}
			seen[name] = shared.MatchString(name)
		}
	}
}

func checkAllocation(t *testing.T, what, input string, send func() string) {
	t.Helper()
	var before, after runtime.MemStats
	var answer string
	for range 2 { // the first request may fill pools, or meet work in the background
		runtime.ReadMemStats(&before)
		answer = send()
		runtime.ReadMemStats(&after)
		if after.TotalAlloc-before.TotalAlloc <= maxAllocated {
			return
		}
	}
	t.Errorf("%s = %.12q allocates %d MB: %.80q", what, input, (after.TotalAlloc-before.TotalAlloc)>>20, answer)
}

func (w *costWalk) walkBodies(t *testing.T, e *describedEndpoint, values map[string]string) {
	t.Helper()
	if e.method == "GET" {
		return
	}
	a := e.attempt(t, keyOf("shop/OPEN/walked"), values)
	for media, body := range map[string]string{"application/json": w.list, "multipart/form-data; boundary=x": w.parts} {
		a.contentType, a.body = media, body
		checkAllocation(t, e.String()+" body", body, func() string { return w.send(t, w.admin, a) })
	}
}

// walkValues replaces one parameter or field of a valid request.
func (w *costWalk) walkValues(t *testing.T, e *describedEndpoint, values map[string]string, name string) {
	t.Helper()
	const mark = "@costly@"
	values[name], values["body."+name] = mark, mark
	plain := e.attempt(t, keyOf("shop/OPEN/orders"), values)
	typ := e.RequestBody.Content["application/json"].Schema.Properties[name].Type
	for _, p := range e.Parameters {
		if p.Name == name {
			typ = p.Schema.Type
		}
	}
	for _, input := range map[string][]string{"string": w.texts, "array": {w.list}, "object": {w.object}}[typ] {
		a := plain
		a.target = strings.Replace(a.target, url.QueryEscape(mark), input, 1)
		a.body = strings.Replace(a.body, mark, input, 1)
		checkAllocation(t, e.String()+" "+name, input, func() string { return w.send(t, w.admin, a) })
	}
}

// walkRPCs sends each list and map that package wire declares in each type of request.
func (w *costWalk) walkRPCs(t *testing.T) {
	t.Helper()
	inputs := map[string]string{"instance": `{"metadata":` + w.object + "}"}
	files, err := filepath.Glob("../internal/wire/*.go")
	require.NoError(t, err)
	field := regexp.MustCompile(` \*?(\[\]|map|Metadata|json\.Raw)\S* +.json:"(\w+)`)
	for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, match := range field.FindAllStringSubmatch(string(text), -1) {
			inputs[match[2]] = w.object
			if match[1] == "[]" {
				inputs[match[2]] = w.list
			}
		}
	}
	require.Contains(t, inputs, "configListenContexts")
	plain := strings.TrimSuffix(rpcBodies(keyOf("shop/OPEN/orders"), 80)[1], "}")
	for _, typ := range rpcTypes(t) {
		for name, input := range inputs {
			body := fmt.Sprintf("%s,%q:%s}", plain, name, input)
			checkAllocation(t, typ+" "+name, input, func() string { return w.conn.invoke(t, w.admin, typ, body) })
		}
	}
	checkAllocation(t, "token", w.token, func() string { return w.conn.invoke(t, w.token, wire.TypeServiceQuery, "{}") })
}

package server

import (
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// describedEndpoint is an operation of /openapi.yaml.
type describedEndpoint struct {
	method, path string
	attempts     []attempt
	Parameters   []struct {
		Name, In string
		Required bool
		Schema   struct{ Type string }
	}
	RequestBody struct {
		Content map[string]struct {
			Schema struct {
				Properties map[string]struct{ Type string }
			}
		}
	} `yaml:"requestBody"`
}

func (e *describedEndpoint) String() string { return e.method + " " + e.path }

func endpointsOf(t *testing.T, n *Node) (all []*describedEndpoint) {
	t.Helper()
	var doc struct {
		Paths map[string]map[string]*describedEndpoint
	}
	_, text := request(t, n, "GET", "/openapi.yaml", nil)
	require.NoError(t, yaml.Unmarshal([]byte(text), &doc))
	for path, methods := range doc.Paths {
		for method, e := range methods {
			e.method, e.path = strings.ToUpper(method), path
			e.addAttempts(t)
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b *describedEndpoint) int { return cmp.Compare(a.String(), b.String()) })
	return all
}

// guessedKeys are the keys of the worlds, a misspelled one, a pattern, and whole namespaces.
func guessedKeys() []naming.ServiceKey {
	keys := slices.DeleteFunc(worldKeys(), func(k naming.ServiceKey) bool { return k.Namespace == "copy" })
	return append(keys, keyOf("shop/OPEN/extr"), keyOf("shop//ex*"), keyOf("shop//"), keyOf("*//"), keyOf("//"))
}

// plainValues are sent for each parameter or field that has their name.
const plainValues = `namespace=NS&namespaceId=NS&tenant=NS&customNamespaceId=NS&targetNamespaceId=NS&to=copy&group=GROUP&groupName=GROUP&` +
	`service=NAME&serviceName=NAME&dom=GROUP@@NAME&key=NS##GROUP@@NAME&dataId=NAME&id=ID&topics=service:NS##GROUP@@NAME&` +
	`ip=127.0.0.7&port=80&address=127.0.0.7:80&clusterName=DEFAULT&weight=9&enabled=true&metadata=` + lasting + `&pageNo=1&pageSize=100&` +
	`protectThreshold=0&healthChecker={"type":"NONE"}&useInstancePort4Check=true&wait=20s&settle=0s&force=true&username=bert&password=&` +
	`content=new&text=content&rule={"tag":"new"}&body.position=1&body.configs=[{"namespace":"NS","group":"GROUP","dataId":"NAME"}]&` +
	`mcpName=NAME&agentName=NAME&serverName=NAME&` +
	`with=copy&field=group&grayName=east&grayRuleExp=zone=east&grayVersion=1.0.0&` +
	`items=[{"namespace":"NS","group":"GROUP","dataId":"NAME","number":1}]&` +
	`steps=[{"instances":[` + stepInstance + `],"change":{"weight":9}}]&` +
	"Listening-Configs=NAME\x02GROUP\x02\x02NS\x01"

const stepInstance = `{"namespace":"NS","group":"GROUP","service":"NAME","address":"127.0.0.7:80"}`

// guesses change the plain values, one line at a time, for each endpoint that has all the names of the line. An empty
// value is left out. The first node has the data with the letter a.
const guesses = `
address=127.0.0.7
address=127.0.0.9
address=127.0.0.7&dryRun=true
address=127.0.0.7&dryRun=true&keep=true
address=127.0.0.8:80&dryRun=true
address=127.0.0.8:80&size=100
address=&selector=zone=a
address=&selector=!x&dryRun=true
selector=zone=a
address=&state=drained
state=healthy
address=127.0.0.1&size=100
ip=127.0.0.1&all=true
ip=10.0.9.9&all=true
address=10.0.9.9&size=100
instances=[{"ip":"127.0.0.7","port":80}]
serviceName=GROUP@@NAME&cluster=DEFAULT
serviceName=GROUP@@NAME&beat={"ip":"127.0.0.7","port":80,"metadata":` + lasting + `}
q=127.0.0.8
q=zone=b
q=EX
q=127.0.0.
sort=subscribers
sort=failing
address=127.0.0.7&removed=true
address=127.0.0.9&removed=true
size=1
depth=3
topics=services,events
serviceNameParam=ex&groupNameParam=SECRET
withInstances=true
instance=127.0.0.8:80
expr=.*
onlyStatus=false
detail=true
show=all
checkNamespaceIdExist=true
dryRun=true
dryRun=true&content=content-a
dryRun=true&content=&description=a
dryRun=true&content=&type=json
ifNumber=99
casMd5=0
release=tag_none
grayName=tag_a
grayName=tag_b
addresses=127.0.0.0/8&labels=
beta=true
search=blur
search=blur&mcpName=ex
search=blur&agentName=ex
name=NAME&version=1
name=NAME&version=1&showContent=true&showSecrets=true
search=blur&config_detail=content-b
configDetail=*content-b*
appName=b
app=b&tag=b
gray=true
removed=true
q=EX&sort=changed&listeners=true
field=app
field=tag
with=copy&state=onlyHere
with=vault
ids=ID
delType=ids&ids=ID
exportV2=true
exportV2=true&ids=ID
export=true
import=true
clone=true
partial=true
configs=GROUP/NAME&group=&dataId=
configs=GROUP/NAME&group=&dataId=&as=SECRET/orders&to=shop&policy=overwrite&dryRun=true&diff=true
policy=abort&content=content-a
policy=skip&content=content-a
policy=overwrite&content=new
policy=overwrite&content=content-a&dryRun=true&diff=true
policy=overwrite&content=content-a&plan=other
policy=overwrite&content=content-a&prune=true&dryRun=true
policy=overwrite&dryRun=true&diff=true
type=NONE
steps=[{"instances":[` + stepInstance + `],"undrain":true}]
id=proposal-open
id=proposal-secret
id=proposal-own
id=proposal-own&contents=true
id=proposal-secret&contents=true
`

// attempt is a request.
type attempt struct {
	method, target, contentType, body string
	key                               naming.ServiceKey
	dryRun, plain                     bool
}

func (a attempt) String() string { return fmt.Sprintf("%s %s %.200q", a.method, a.target, a.body) }

// writes reports whether a successful request may change something.
func (a attempt) writes() bool {
	return a.method != "GET" && !a.dryRun && !strings.Contains(a.target, "/wait")
}

func valuesOf(text string) map[string]string {
	values := make(map[string]string)
	for pair := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '&' }) {
		name, value, _ := strings.Cut(pair, "=")
		values[name] = value
	}
	return values
}

// names returns the parameters and fields that an endpoint reads, also those that its description lacks.
func (e *describedEndpoint) names() []string {
	names := slices.Collect(maps.Keys(e.RequestBody.Content["application/json"].Schema.Properties))
	for _, p := range e.Parameters {
		names = append(names, p.Name)
	}
	if strings.HasSuffix(e.path, "/import") {
		names = append(names, "content")
	}
	return append(names, e.undescribed()...)
}

// undescribed returns the parameters that select another call on the path of an endpoint.
func (e *describedEndpoint) undescribed() []string {
	return map[string][]string{
		"GET /nacos/v1/cs/configs":  {"export", "exportV2", "ids"},
		"POST /nacos/v1/cs/configs": {"import", "clone", "namespace"},
	}[e.String()]
}

// addAttempts makes the different requests that the guesses and the keys give.
func (e *describedEndpoint) addAttempts(t *testing.T) {
	t.Helper()
	names, seen := e.names(), make(map[string]bool)
	for guess := range strings.SplitSeq(guesses, "\n") {
		changes := valuesOf(guess)
		lacks := func(name string) bool { return changes[name] != "" && !slices.Contains(names, name) }
		if slices.ContainsFunc(slices.Collect(maps.Keys(changes)), lacks) {
			continue
		}
		values := valuesOf(plainValues)
		maps.Copy(values, changes)
		for _, k := range guessedKeys() {
			if a := e.attempt(t, k, values); !seen[a.target+a.body] {
				a.plain = guess == ""
				e.attempts, seen[a.target+a.body] = append(e.attempts, a), true
			}
		}
	}
}

func (e *describedEndpoint) attempt(t *testing.T, k naming.ServiceKey, values map[string]string) attempt {
	t.Helper()
	fill := strings.NewReplacer("NS", k.Namespace, "GROUP", k.Group, "NAME", k.Name, "ID", fmt.Sprint(appconfig.ID(k))).Replace
	a, query := attempt{method: e.method, target: e.path, key: k, dryRun: values["dryRun"] != ""}, url.Values{}
	for _, p := range e.Parameters {
		value, known := values[p.Name]
		value = fill(value)
		switch {
		case p.Name == "wait" && e.method == http.MethodDelete: // an undrain would wait for an instance that does not exist
		case p.In == "path":
			a.target = strings.Replace(a.target, "{"+p.Name+"}", url.PathEscape(cmp.Or(value, "1")), 1)
		case !known && p.Required:
			query.Set(p.Name, "1")
		case value != "" || p.Required:
			query.Set(p.Name, value)
		}
	}
	for _, name := range e.undescribed() {
		if values[name] != "" {
			query.Set(name, fill(values[name]))
		}
	}
	a.target += "?" + query.Encode()
	var fields []string
	properties := e.RequestBody.Content["application/json"].Schema.Properties
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		if value := fill(cmp.Or(values["body."+name], values[name])); value != "" && properties[name].Type == "string" {
			fields = append(fields, fmt.Sprintf("%q:%q", name, value))
		} else if value != "" {
			fields = append(fields, fmt.Sprintf("%q:%s", name, value))
		}
	}
	switch imports := strings.HasSuffix(e.path, "/import") || query.Has("import"); {
	case properties != nil:
		a.contentType, a.body = "application/json", "{"+strings.Join(fields, ",")+"}"
	case imports && len(e.RequestBody.Content) > 0:
		a.contentType, a.body = "application/zip", zipWith(t, k, values["content"])
	case imports:
		a.contentType = "multipart/form-data; boundary=part"
		a.body = "--part\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.zip\"\r\n\r\n" +
			zipWith(t, k, values["content"]) + "\r\n--part--\r\n"
	case strings.HasSuffix(e.path, "/config/clone") || query.Has("clone"):
		a.contentType, a.body = "application/json", fill(`[{"cfgId":ID}]`)
	}
	return a
}

func zipWith(t *testing.T, k naming.ServiceKey, content string) string {
	t.Helper()
	var out strings.Builder
	w := zip.NewWriter(&out)
	file, err := w.CreateHeader(&zip.FileHeader{Name: cmp.Or(k.Group, "OPEN") + "/" + cmp.Or(k.Name, "new")})
	require.NoError(t, err)
	_, err = io.WriteString(file, content)
	require.NoError(t, cmp.Or(err, w.Close()))
	return out.String()
}

// send returns the status and the body of a response: of a zip its files, and of a stream its first line with data.
func (w *world) send(t *testing.T, token string, a attempt) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), a.method, "http://"+w.HTTPAddr()+a.target, strings.NewReader(a.body))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	if a.contentType != "" {
		req.Header.Set("Content-Type", a.contentType)
	}
	resp, err := w.client.Do(req)
	require.NoError(t, err, a)
	defer resp.Body.Close()
	status := strconv.Itoa(resp.StatusCode) + " "
	if resp.Header.Get("Content-Type") == "text/event-stream" {
		lines := bufio.NewScanner(resp.Body)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			if strings.HasPrefix(lines.Text(), "data:") {
				return status + lines.Text()
			}
		}
	}
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err, a)
	if !bytes.HasPrefix(body, []byte("PK")) {
		return status + string(body)
	}
	archive, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
	require.NoError(t, err, a)
	var files []string
	for _, f := range archive.File {
		r, err := f.Open()
		require.NoError(t, err)
		content, err := io.ReadAll(r)
		require.NoError(t, err)
		files = append(files, f.Name, string(content))
	}
	return status + strings.Join(files, "\n")
}

// rpcTypes returns all types of requests that package wire names.
func rpcTypes(t *testing.T) (types []string) {
	t.Helper()
	files, err := filepath.Glob("../internal/wire/*.go")
	require.NoError(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, match := range regexp.MustCompile(`Type\w+ += "(\w+Request)"`).FindAllSubmatch(text, -1) {
			types = append(types, string(match[1]))
		}
	}
	return types
}

// rpcBodies returns bodies with the fields of all types of requests.
func rpcBodies(k naming.ServiceKey, port int) (bodies []string) {
	instance := fmt.Sprintf(`{"ip":"127.0.0.1","port":%d,"weight":1,"healthy":true,"enabled":true,"ephemeral":true}`, port)
	config := fmt.Sprintf(`"tenant":%q,"group":%q,"dataId":%q`, k.Namespace, k.Group, k.Name)
	common := fmt.Sprintf(`{"namespace":%q,"groupName":%q,"serviceName":%q,"instance":%s,"instances":[%[4]s],`+
		`"subscribe":true,"pageNo":1,"pageSize":100,`+
		`"groupKeyPattern":"%[1]s>>%[5]s>>%[6]s","watchType":"WATCH",%[7]s,"content":"new","listen":true,"configListenContexts":[{%[7]s,"md5":""}],`,
		k.Namespace, k.Group, k.Name, instance, cmp.Or(k.Group, "*"), cmp.Or(k.Name, "*"), config)
	for _, own := range []string{`"registerInstance"`, `"batchRegisterInstance","casMd5":"0"`, `"deregisterInstance","tag":"none"`} {
		bodies = append(bodies, common+`"type":`+own+"}")
	}
	return bodies
}

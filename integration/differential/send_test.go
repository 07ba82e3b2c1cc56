package differential

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/json"
	"math/rand/v2"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// variant is the parameters of a call with one change.
type variant struct {
	name, change string
	params       []param
	values       []string // that the changed parameter has
}

// vary returns the variants of parameters. recase changes the letter case of a text.
func vary(path string, params []param, recase func(string) string) (out []variant) {
	for n, p := range params {
		add := func(name, change string, values []string, instead ...param) {
			out = append(out, variant{name, change, slices.Concat(params[:n], instead, params[n+1:]), values})
		}
		as := func(name, value string) param { return param{name: name, value: value} }
		if p.optional {
			add(p.name, "added", []string{p.value}, as(p.name, p.value))
		}
		if other := recase(p.value); other != p.value {
			add(p.name, "value-case", []string{other}, as(p.name, other))
		}
		if strings.Contains(path, "{"+p.name+"}") {
			continue
		}
		if !p.optional {
			add(p.name, "absent", []string{""})
		}
		add(p.name, "name-case", []string{"", p.value}, param{name: recase(p.name), value: p.value, fields: p.fields})
		if p.fields == nil {
			add(p.name, "empty", []string{""}, as(p.name, ""))
			add(p.name, "repeated", []string{p.value, p.second, p.value + "," + p.second}, as(p.name, p.value), as(p.name, p.second))
			continue
		}
		add(p.name, "empty", nil, param{name: p.name, fields: []param{}})
		add(p.name, "repeated", nil, p, p)
		for _, v := range vary(path, p.fields, recase) {
			add(v.name, v.change, v.values, param{name: p.name, fields: v.params})
		}
	}
	return out
}

// recaser returns one of two ways to change the letter case: that of all letters, or of the first.
func recaser(random *rand.Rand) func(string) string {
	all := random.IntN(2) == 0
	return func(s string) string {
		end := min(1, len(s))
		if all || strings.ContainsAny(s[:end], "0123456789") { // a checksum must change with every seed
			end = strings.IndexByte(s+"{", '{') // placeholders stay
		}
		if upper := strings.ToUpper(s[:end]); upper != s[:end] {
			return upper + s[end:]
		}
		return strings.ToLower(s[:end]) + s[end:]
	}
}

// server is Nacos or the node, with the gRPC connection of one call.
type server struct {
	*integration.Node
	conn *integration.Conn
	// writes is set for Nacos, whose embedded database deadlocks on concurrent writes of configurations.
	writes *sync.Mutex
}

// serialize waits until no other case writes a configuration. Call the result after the request.
func (s server) serialize(c *trial, method string) func() {
	if s.writes == nil || method == http.MethodGet || !c.is(aboutConfigs) {
		return func() {}
	}
	s.writes.Lock()
	return s.writes.Unlock
}

// answer is whether a request succeeded, and what the server said.
type answer struct {
	ok    bool
	text  string
	shown state // what read cannot show
}

func (s server) send(t *testing.T, c *trial) answer {
	t.Helper()
	if c.method != "" {
		r := s.sendHTTP(t, c)
		if succeeded(r) && c.is(`^(POST|PUT) v1/auth/users$`) { // only a login shows the password, and wrong ones are limited
			name := c.variant.params[slices.IndexFunc(c.variant.params, func(p param) bool { return p.name == "username" })].value
			login := s.do(t, c, "POST v1/auth/login?password="+newPassword+"&username="+name)
			return answer{true, r.Body, state{"user ": "exists", "user.password ": strconv.FormatBool(succeeded(login))}}
		}
		return answer{ok: succeeded(r), text: strconv.Itoa(r.Status) + " " + r.Body}
	}
	body := c.fill(object(c.variant.params))
	if c.path != "ConnectionSetupRequest" {
		defer s.serialize(c, "")()
		r := s.conn.Call(t, c.path, body)
		return answer{ok: r.ResultCode == http.StatusOK, text: r.Body, shown: shape(t, r.Type, []byte(r.Body))}
	}
	conn := integration.Dial(t, s.GRPCAddr()) // a setup has no answer, but it makes the connection usable
	conn.OpenStream(t)
	conn.Send(t, c.path, body)
	for range 30 {
		if r, err := conn.TryCall("HealthCheckRequest", "{}"); err == nil && r.ResultCode == http.StatusOK {
			return answer{ok: true}
		}
		<-time.After(100 * time.Millisecond)
	}
	return answer{}
}

// succeeded reads the status and the body: some failures have the status 200.
func succeeded(r integration.Response) bool {
	var result struct{ Code, Data any }
	_ = json.Unmarshal([]byte(r.Body), &result) // other bodies have no code
	return r.Status == http.StatusOK && r.Body != "false" && result.Data != false && slices.Contains([]any{nil, 0.0, 200.0, 10200.0}, result.Code)
}

// object encodes fields in JSON, and keeps repeated names.
func object(fields []param) string {
	var pairs []string
	for _, f := range fields {
		name, list := strings.CutSuffix(f.name, "[]")
		value := strconv.Quote(f.value)
		switch {
		case list && len(f.fields) == 0:
			value = "[]"
		case list:
			value = "[" + object(f.fields) + "]"
		case f.fields != nil:
			value = object(f.fields)
		case json.Valid([]byte(strings.ReplaceAll(f.value, "{n}", "1"))) && !strings.EqualFold(name, "selector"):
			value = f.value
		}
		if !f.optional {
			pairs = append(pairs, strconv.Quote(name)+":"+value)
		}
	}
	return "{" + strings.Join(pairs, ",") + "}"
}

func (s server) sendHTTP(t *testing.T, c *trial) integration.Response {
	t.Helper()
	path, body := c.path, ""
	var pairs []string
	var options []integration.HTTPOption
	for _, p := range c.variant.params {
		if p.optional {
			continue
		}
		value := s.numbered(t, c, c.fill(p.value))
		switch {
		case strings.HasPrefix(strings.ToLower(p.name), "header-"):
			options = append(options, func(r *http.Request) { name := p.name[len("header-"):]; r.Header[name] = append(r.Header[name], value) })
		case strings.Contains(path, "{"+p.name+"}"):
			path = strings.Replace(path, "{"+p.name+"}", url.PathEscape(value), 1)
		default:
			pairs = append(pairs, p.name+"="+url.QueryEscape(value))
		}
	}
	query := strings.Join(pairs, "&")
	switch {
	case c.use == "import":
		var contentType string
		body, contentType = upload(t, c.fill("grp/name#"))
		options = append(options, integration.WithHeader("Content-Type", contentType))
	case c.use == "clone":
		body = s.numbered(t, c, c.fill(`[{"cfgId":{id},"dataId":"name#","group":"grp"}]`))
		options = append(options, integration.WithHeader("Content-Type", "application/json"))
	case c.inForm && (c.method == http.MethodPost || c.method == http.MethodPut):
		query, body = "", query
	}
	return s.raw(t, c, c.method, path, query, body, options...)
}

// raw sends a request, and repeats it while the server is too busy.
func (s server) raw(t *testing.T, c *trial, method, path, query, body string, options ...integration.HTTPOption) integration.Response {
	t.Helper()
	defer s.serialize(c, method)()
	r, err := s.TryRaw(method, path, query, body, options...)
	for n := 0; r.Status == http.StatusServiceUnavailable && n < 10; n++ {
		r, err = s.TryRaw(method, path, query, body, options...)
	}
	if err != nil && s.writes != nil { // Nacos refuses some requests with the status 0
		return integration.Response{Body: err.Error()}
	}
	require.NoError(t, err)
	return r
}

// numbered replaces {id} and {nid} by the numbers that the server has given to the configuration of a case.
func (s server) numbered(t *testing.T, c *trial, text string) string {
	t.Helper()
	for placeholder, target := range map[string]string{"{id}": "configs?show=all&", "{nid}": "history?search=accurate&"} {
		if strings.Contains(text, placeholder) {
			name := "name#"
			if c.use == "clone" {
				name = "source{run}"
			}
			found := regexp.MustCompile(`"id":"?(\d+)|$`).FindStringSubmatch(s.do(t, c, "GET v1/cs/"+target+"tenant=ns{run}&group=grp&dataId="+name).Body)
			text = strings.ReplaceAll(text, placeholder, cmp.Or(found[1], "1234567890"))
		}
	}
	return text
}

// do sends "METHOD path?query", whose values have placeholders and no escapes.
func (s server) do(t *testing.T, c *trial, request string, options ...integration.HTTPOption) integration.Response {
	t.Helper()
	method, target, _ := strings.Cut(c.fill(request), " ")
	path, query, _ := strings.Cut(target, "?")
	return s.raw(t, c, method, "/nacos/"+path, strings.NewReplacer("%3D", "=", "%26", "&").Replace(url.QueryEscape(query)), "", options...)
}

// upload returns a multipart form with the archive of one configuration.
func upload(t *testing.T, name string) (body, contentType string) {
	t.Helper()
	var b bytes.Buffer
	form := multipart.NewWriter(&b)
	part, err := form.CreateFormFile("file", "configs.zip")
	require.NoError(t, err)
	archive := zip.NewWriter(part)
	file, err := archive.Create(name)
	require.NoError(t, err)
	_, err = file.Write([]byte("text: imported"))
	require.NoError(t, err)
	require.NoError(t, archive.Close())
	require.NoError(t, form.Close())
	return b.String(), form.FormDataContentType()
}

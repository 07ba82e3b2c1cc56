package adminapi

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// bare is an endpoint without a query, a body and a result.
type bare = endpoint.Endpoint[none, none, none]

type echoQuery struct {
	Service string    `query:"service,required"`
	Size    int       `query:"size"`
	Healthy *bool     `query:"healthy"`
	Since   time.Time `query:"since"`
}

type echoBody struct {
	Weight   *float64           `json:"weight"`
	Metadata map[string]*string `json:"metadata"`
	Rules    []api.Rule         `json:"rules"`
}

func echoRoute() route {
	e := endpoint.Endpoint[echoQuery, echoBody, []any]{Method: "PATCH", Path: "echo"}
	return call(e, access.WriteService, "Echo", func(q *request, query echoQuery, body echoBody) ([]any, error) {
		return []any{query, body}, q.Allow(naming.ServiceKey{Namespace: "public", Name: query.Service})
	})
}

func TestDialect_ReadsQueryAndBody(t *testing.T) {
	var audit bytes.Buffer
	n := open(t, operator{}, access.Config{Observe: true, Audit: slog.New(slog.NewTextHandler(&audit, nil))}, echoRoute())
	r := n.send(t, "PATCH /rollcall/v1/echo?service=a%2Fb:%22c&size=5&healthy=false&since=2030-01-02T15:04:05Z", nil, "application/json; charset=utf-8",
		`{"weight":null,"metadata":{"a":"1","A":null},"rules":[{"action":"r"},{"action":"w"}]}`)
	require.Equal(t, 200, r.status, r.body)
	require.JSONEq(t, `[{"Service":"a/b:\"c","Size":5,"Healthy":false,"Since":"2030-01-02T15:04:05Z"},
		{"weight":null,"metadata":{"a":"1","A":null},"rules":[{"resource":"","action":"r"},{"resource":"","action":"w"}]}]`, r.body)
	require.Regexp(t, `request="PATCH /rollcall/v1/echo" .*size:5.* result=ok`, audit.String())
}

func TestDialect_RefusesBadInput(t *testing.T) {
	n := open(t, operator{}, access.Config{Observe: true}, echoRoute())
	const known = "the parameters are service, size, healthy, since"
	for query, words := range map[string]string{
		"":                                   "parameter service is missing; " + known,
		"service=":                           "parameter service is missing",
		"service=a&Size=1":                   `unknown parameter "Size"; ` + known,
		"service=a&service=a":                "parameter service is repeated; send it once; " + known,
		"service=%zz":                        "the query cannot be read",
		"service=a;size=1":                   "the query cannot be read",
		"service=%ff":                        "not valid UTF-8",
		"service=a&size=1.5":                 `parameter size is "1.5"; send an integer`,
		"service=a&size=null":                `parameter size is "null"`,
		"service=a&size=9223372036854775808": "within the range of int",
		"service=a&healthy=yes":              `parameter healthy is "yes"; send true or false`,
		"service=a&since=today":              "send a time such as",
	} {
		n.send(t, "PATCH /rollcall/v1/echo?"+query, nil, web.JSON, "{}").requireError(t, 400, api.CodeInvalid, words)
	}
	const echo = "PATCH /rollcall/v1/echo?service=a"
	for body, words := range map[string]string{
		``:                                  "the body cannot be read",
		`{} {}`:                             "the body cannot be read",
		strings.Repeat("[", 100_000):        "the body cannot be read",
		`{"weight":2,}`:                     "the body cannot be read after 12 bytes: invalid character '}'",
		"\xff\xfe{\x00}\x00":                "not valid UTF-8; convert it to UTF-8",
		`null`:                              "body is null",
		`[]`:                                "body has a JSON array; send a value of type object",
		`{"weight":"1"}`:                    "body.weight has a JSON string; send a value of type number",
		`{"weight":1e999}`:                  "body.weight has a JSON number",
		`{"Weight":1}`:                      "unknown field body.Weight; the fields are metadata, rules, weight",
		`{"weight":1,"weight":2}`:           "body.weight is repeated",
		`{"metadata":{"a":"","\u0061":""}}`: "body.metadata.a is repeated",
		`{"rules":[{},{"x":1}]}`:            "unknown field body.rules.1.x; the fields are action, resource",
		`{"rules":null}`:                    "body.rules is null; send a value of type array",
		`{"rules":[{"action":true}]}`:       "body.rules.0.action has a JSON bool; send a value of type string",
		`{"metadata":{"a/b":1}}`:            "body.metadata.a/b has a JSON number",
		`{"metadata":{"a":"\ud800"}}`:       "half of a surrogate pair",
		`{"rules":[null]}`:                  "body.rules.0 is null",
		"{\"metadata\":{\"a\":\"\xff\"}}":   "not valid UTF-8",
	} {
		n.send(t, echo, nil, web.JSON, body).requireError(t, 400, api.CodeInvalid, words)
	}
	n.send(t, endpoint.ReplaceOverride.String()+"?service=a", nil, web.JSON, `{"override":{"time":"today"}}`).
		requireError(t, 400, api.CodeInvalid, `body.override.time cannot be read: parsing time "today"`)
	n.send(t, echo, nil, "application/x-www-form-urlencoded", "{}").requireError(t, 400, api.CodeInvalid, "Content-Type: application/json")
	n.send(t, echo, nil, web.JSON, "{}"+strings.Repeat(" ", maxBody-1)).requireError(t, 413, api.CodeLimit, "4194304 bytes")
	n.send(t, "GET /rollcall/v1/session", nil, web.JSON, "{}").requireError(t, 400, api.CodeInvalid, "reads no body")
	n.do(t, "GET /rollcall/v1/session?a=1", nil, nil).requireError(t, 400, api.CodeInvalid, "has no parameters")
}

func TestDialect_OnlyAConsistentReadNeedsALeader(t *testing.T) {
	n := start(t)
	consistent := http.Header{endpoint.ConsistentHeader: {"true"}}
	request := endpoint.ListConfigs.String()
	require.Equal(t, 200, n.do(t, request, consistent, nil).status)
	n.noLeader.Store(true)
	require.Equal(t, 200, n.do(t, request, nil, nil).status)
	n.do(t, request, consistent, nil).requireError(t, 503, api.CodeUnavailable, "leader")
}

func TestDialect_UnknownPathsAndMethods(t *testing.T) {
	n := start(t)
	for _, path := range []string{"", "/", "/nope", "/session/", "//session", "/x/../session", "/users/a/b", "/%ff"} {
		n.do(t, "GET /rollcall/v1"+path, nil, nil).requireError(t, 404, api.CodeNotFound, "/openapi.yaml")
	}
	r := n.do(t, "PUT /rollcall/v1/drain", nil, nil)
	r.requireError(t, 405, api.CodeMethod, "its methods are DELETE, POST")
	require.Equal(t, "DELETE, POST", r.header.Get("Allow"))
	require.Contains(t, n.do(t, "GET /rollcall/v10", nil, nil).body, "<!doctype html>")
}

func TestDialect_RefusesCallers(t *testing.T) {
	n := guarded(t, echoRoute())
	send := func(header http.Header) response {
		return n.send(t, "PATCH /rollcall/v1/echo?service=a", header, web.JSON, "{}")
	}
	send(nil).requireError(t, 401, api.CodeUnauthenticated, "Bearer")
	require.Equal(t, "Bearer", send(nil).header.Get("WWW-Authenticate"))
	send(n.login(t, "reader")).requireError(t, 403, api.CodeForbidden, "session")
	send(n.login(t, "shop")).requireError(t, 403, api.CodeForbidden, "session")
	admin := n.login(t, "admin")
	require.Equal(t, 200, send(admin).status)
	otherSite := admin.Clone()
	otherSite.Set("Sec-Fetch-Site", "cross-site")
	send(otherSite).requireError(t, 403, api.CodeForbidden, "another site")
	n.persistent.Fail(errors.New("loading"))
	send(admin).requireError(t, 503, api.CodeUnavailable, "loading")
}

func TestDialect_TranslatesErrorsOfTheCore(t *testing.T) {
	cases := []struct {
		err    error
		status int
		code   api.Code
	}{
		{&naming.InvalidError{Fault: naming.FaultWeight, Text: "x"}, 400, api.CodeInvalid},
		{&naming.InvalidError{Fault: naming.FaultServiceUnknown, Text: "x"}, 404, api.CodeNotFound},
		{&naming.InvalidError{Fault: naming.FaultServiceExists, Text: "x"}, 409, api.CodeConflict},
		{consistency.ErrConflict, 409, api.CodeConflict},
		{consistency.ErrNoLeader, 503, api.CodeUnavailable},
		{consistency.ErrUnknownOutcome, 503, api.CodeUnavailable},
		{errors.New("oops"), 500, api.CodeInternal},
	}
	type query struct {
		Case int `query:"case"`
	}
	e := endpoint.Endpoint[query, none, none]{Method: "GET", Path: "fail"}
	fail := func(_ *request, q query, _ none) (none, error) {
		return nil, fmt.Errorf("wrapped: %w", cases[q.Case].err)
	}
	n := open(t, operator{}, access.Config{Observe: true}, call(e, access.Open, "Fail", fail))
	for k, c := range cases {
		n.do(t, fmt.Sprint("GET /rollcall/v1/fail?case=", k), nil, nil).requireError(t, c.status, c.code, c.err.Error())
	}
	n.do(t, "GET /rollcall/v1/fail?case=-1", nil, nil).requireError(t, 500, api.CodeInternal, "log") // a panic
}

func TestDialect_NoResultAndStreams(t *testing.T) {
	n := open(t, operator{}, access.Config{Observe: true},
		call(bare{Method: "POST", Path: "nothing"}, access.Open, "Nothing",
			func(*request, none, none) (none, error) { return none{}, nil }),
		call(bare{Method: "GET", Path: "events-of-test"}, access.Open, "Stream", func(q *request, _, _ none) (none, error) {
			q.begun = true
			_, err := io.WriteString(q.w, "data: 1\n\n")
			return none{}, errors.Join(err, http.NewResponseController(q.w).Flush())
		}))
	require.Equal(t, http.StatusNoContent, n.do(t, "POST /rollcall/v1/nothing", nil, nil).status)
	require.Equal(t, "data: 1\n\n", n.do(t, "GET /rollcall/v1/events-of-test", nil, nil).body)
}

func TestOpenAPI_HasTheSchemasOfNewRoutes(t *testing.T) {
	n := open(t, operator{}, access.Config{Observe: true}, echoRoute())
	type body struct {
		Content map[string]struct{ Schema web.Schema }
	}
	var doc struct {
		Paths map[string]map[string]struct {
			Parameters  []map[string]any
			RequestBody body `yaml:"requestBody"`
			Responses   map[string]body
		}
	}
	require.NoError(t, yaml.Unmarshal([]byte(n.do(t, "GET /openapi.yaml", nil, nil).body), &doc))
	echo, session := doc.Paths["/rollcall/v1/echo"]["patch"], doc.Paths["/rollcall/v1/session"]["get"]
	require.Equal(t, map[string]any{"name": "service", "in": "query", "required": true, "schema": map[string]any{"type": "string"}}, echo.Parameters[0])
	require.Equal(t, "number", echo.RequestBody.Content[web.JSON].Schema.Properties["weight"].Type)
	require.Equal(t, "string", session.Responses["200"].Content[web.JSON].Schema.Properties["roles"].Items.Type)
	require.Contains(t, session.Responses["default"].Content[web.JSON].Schema.Properties, "hint")
}

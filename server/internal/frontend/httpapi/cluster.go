package httpapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/internal/text/nearest"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/service/probe"
)

// checkerJSON encodes a checker for operators (http.md 9.4), without its credentials. Of the settings that
// Nacos lacks, it has those that are set.
func checkerJSON(c naming.Checker) raw {
	c = c.Masked()
	fields := []any{"type", c.Type}
	add := func(name string, value any, set bool) {
		if set {
			fields = append(fields, name, value)
		}
	}
	switch c.Type {
	case naming.CheckHTTP:
		fields = append(fields, "path", c.Path, "headers", c.Headers, "expectedResponseCode", c.ExpectedCode)
	case naming.CheckMySQL:
		fields = append(fields, "user", c.User, "pwd", c.Password, "cmd", c.Command)
	case naming.CheckGRPC:
		fields = append(fields, "service", c.Service)
	}
	add("tls", c.TLS, c.TLS)
	add("serverName", c.ServerName, c.ServerName != "")
	add("verify", c.Verify, c.Verify)
	add("interval", c.Interval.String(), c.Interval != 0)
	add("timeout", c.Timeout.String(), c.Timeout != 0)
	add("rise", c.Rise, c.Rise != 0)
	add("fall", c.Fall, c.Fall != 0)
	add("strict", c.Strict, c.Strict)
	return object(fields...)
}

// checkers are the types of checkers with their fields (http.md 2.5).
const checkers = `{"TCP":{},"HTTP":{"path":"","headers":"","expectedResponseCode":200},"MYSQL":{"user":null,"pwd":null,"cmd":null},"NONE":{}}`

// maxChecker is the maximum length of a checker's JSON in bytes. It has room for the longest texts
// that the registry accepts, with every character escaped.
const maxChecker = 256 << 10

// checkerFields is the JSON of a checker in a request.
type checkerFields struct {
	Type         wire.Str  `json:"type"`
	Path         wire.Str  `json:"path"`
	Headers      wire.Str  `json:"headers"`
	ExpectedCode wire.Int  `json:"expectedResponseCode"`
	User         wire.Str  `json:"user"`
	Password     *wire.Str `json:"pwd"` // nil: unchanged
	Command      wire.Str  `json:"cmd"`
	Service      wire.Str  `json:"service"`

	TLS        *wire.Bool `json:"tls"`
	ServerName wire.Str   `json:"serverName"`
	Verify     *wire.Bool `json:"verify"`
	Interval   wire.Str   `json:"interval"`
	Timeout    wire.Str   `json:"timeout"`
	Rise       wire.Int   `json:"rise"`
	Fall       wire.Int   `json:"fall"`
	Strict     wire.Bool  `json:"strict"`

	// Not supported. Ignoring them would promise checks or removals that never happen.
	Ephemeral   wire.Bool `json:"ephemeral"`
	RemoveAfter wire.Str  `json:"removeAfter"`
}

// unknownCheckerKey describes the first key of a JSON object that no checker has, or returns "". Keys of
// other types are valid: the console of Nacos keeps them when the type changes.
func unknownCheckerKey(object string) string {
	var given map[string]json.RawMessage
	if err := json.Unmarshal([]byte(object), &given); err != nil {
		return err.Error()
	}
	var known []string
	for f := range reflect.TypeFor[checkerFields]().Fields() {
		known = append(known, f.Tag.Get("json"))
	}
	for _, key := range slices.Sorted(maps.Keys(given)) {
		if slices.ContainsFunc(known, func(k string) bool { return strings.EqualFold(k, key) }) {
			continue
		}
		why := "there is no key '" + naming.Clip(key) + "'"
		if near := nearest.Typo(key, known, 2); near != "" {
			return why + "; the nearest one is '" + near + "'"
		}
		return why + "; the keys are " + strings.Join(known[:len(known)-2], ", ") // the last two are not supported
	}
	return ""
}

// checker reads the healthChecker of a request. It refuses an unknown type: Nacos reads one as
// NONE, so that a misspelt type turns all checks off.
func (q *request) checker() (c naming.Checker, tls naming.TLSChoice, err error) {
	raw := q.Text("healthChecker", "")
	bad := func(why string) (naming.Checker, naming.TLSChoice, error) {
		return naming.Checker{}, naming.TLSChoice{}, &naming.InvalidError{
			Fault: naming.FaultValue, Field: "healthChecker",
			Text: "Param 'healthChecker' is illegal, it should be a JSON object whose type is TCP, HTTP, GRPC, MYSQL or NONE: " + why + ".",
		}
	}
	if len(raw) > maxChecker {
		return bad("it is longer than " + strconv.Itoa(maxChecker) + " bytes")
	}
	var given *checkerFields
	if err := wire.UnmarshalRequest([]byte(raw), &given); err != nil {
		return bad(err.Error())
	}
	if given == nil {
		return bad("it is null")
	}
	if why := unknownCheckerKey(raw); why != "" {
		return bad(why)
	}
	if given.Verify != nil {
		tls.Verify = &given.Verify.Value
	}
	if given.TLS != nil {
		tls.TLS = &given.TLS.Value
	}
	c = naming.Checker{
		Type: string(given.Type), TLS: given.TLS != nil && given.TLS.Value, ServerName: string(given.ServerName),
		Rise: int(given.Rise), Fall: int(given.Fall), Strict: given.Strict.Value,
	}
	switch c.Type {
	case naming.CheckTCP, naming.CheckNone:
	case naming.CheckHTTP:
		c.Path, c.Headers, c.ExpectedCode = string(given.Path), string(given.Headers), int(given.ExpectedCode)
		if c.ExpectedCode == 0 {
			c.ExpectedCode = 200
		}
		if c.ExpectedCode < probe.MinStatus || c.ExpectedCode > probe.MaxStatus {
			return bad("expectedResponseCode is " + strconv.Itoa(c.ExpectedCode) + ", which is no HTTP status")
		}
		if why := unsendable(c); why != "" {
			return bad(why)
		}
	case naming.CheckGRPC:
		c.Service = string(given.Service)
	case naming.CheckMySQL:
		c.User, c.Password, c.Command = string(given.User), naming.HiddenPassword, string(given.Command)
		if given.Password != nil {
			c.Password = string(*given.Password)
		}
	default:
		return bad("there is no type '" + naming.Clip(c.Type) + "'; types are written in capitals")
	}
	for _, d := range []struct {
		name     string
		text     wire.Str
		to       *time.Duration
		min, max time.Duration
	}{
		{"interval", given.Interval, &c.Interval, probe.MinInterval, probe.MaxInterval},
		{"timeout", given.Timeout, &c.Timeout, probe.MinTimeout, probe.MaxTimeout},
	} {
		if d.text == "" {
			continue
		}
		var err error
		if *d.to, err = time.ParseDuration(string(d.text)); err != nil || *d.to < d.min || *d.to > d.max {
			return bad(fmt.Sprintf("%s is '%s', it must be from %v to %v, such as 5s", d.name, naming.Clip(string(d.text)), d.min, d.max))
		}
	}
	switch {
	case c.Rise < 0 || c.Rise > probe.MaxTries:
		return bad(fmt.Sprintf("rise is %d, it must be from 1 to %d", c.Rise, probe.MaxTries))
	case c.Fall < 0 || c.Fall > probe.MaxTries:
		return bad(fmt.Sprintf("fall is %d, it must be from 1 to %d", c.Fall, probe.MaxTries))
	case tls.Verify != nil && *tls.Verify && !c.TLS:
		return bad("verify is true without tls, so there is no certificate to verify; set tls to true, or omit verify")
	case !probe.ValidServerName(c.ServerName):
		return bad(fmt.Sprintf("serverName is %q, it must be a host name, such as shop.example.com", naming.Clip(c.ServerName)))
	case given.Ephemeral.Value:
		return bad("ephemeral is not supported here; omit it, and check ephemeral instances with rollcall checks set")
	case given.RemoveAfter != "":
		return bad("removeAfter is not supported, checks never deregister an instance; omit it")
	}
	return c, tls, nil
}

// unsendable describes why a probe cannot send the path or a header of a checker, or returns "". It
// quotes neither, since they may hold credentials.
func unsendable(c naming.Checker) string {
	if strings.ContainsAny(c.Headers+c.Path, "\r\n") {
		return "headers and path may not have line breaks"
	}
	if !probe.ValidPath(c.Path) {
		return "path is not valid in a URL; write % as %25, and escape control characters"
	}
	if n := probe.InvalidHeader(c.Headers); n > 0 {
		return "entry " + strconv.Itoa(n) + " of headers is not name:value; write them like Accept:text/plain|X-Env:dev"
	}
	return ""
}

func (s *Server) updateCluster(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	name := q.Text("clusterName", "")
	if err = naming.CheckClusters(name); err != nil {
		return nil, err
	}
	var c naming.Cluster
	if c.CheckPort, err = naming.ParsePort(q.Text("checkPort", "")); err != nil {
		return nil, err
	}
	if c.Metadata, err = q.metadata(); err != nil {
		return nil, err
	}
	if c.UseInstancePort, err = q.Boolean("useInstancePort4Check", true); err != nil {
		return nil, err
	}
	var tls naming.TLSChoice
	if c.Checker, tls, err = q.checker(); err != nil {
		return nil, err
	}
	err = q.registry.UpdateCluster(q.Context(), svc, name, c, tls)
	if faulty(err, naming.FaultServiceUnknown) {
		a := nacos.Refusal(err)
		a.Code, a.Text = wire.CodeServerError, "service not found:"+svc.Grouped()
		if q.version != 1 {
			a.Text = "service not found groupName: " + svc.Group + ",serviceName: " + svc.Name
		}
		err = a
	}
	return "ok", err
}

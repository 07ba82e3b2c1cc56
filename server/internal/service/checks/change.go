package checks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/service/probe"
)

// WithDefaults returns a checker with the interval, timeout, rise and fall that apply to it.
func WithDefaults(c naming.Checker, s naming.Switches) naming.Checker {
	settings := probe.SettingsOf(c).Value()
	c.Interval, c.Timeout, c.Rise, c.Fall = settings.Interval, settings.Timeout, cmp.Or(c.Rise, s.CheckTimes), cmp.Or(c.Fall, s.CheckTimes)
	return c
}

// Describe returns the settings of a cluster for operators, without credentials. kind is that of its service.
func Describe(cluster *naming.Cluster, kind naming.Kind, s naming.Switches) api.CheckSettings {
	c := cluster.Checker
	if kind == naming.KindEphemeral && !cluster.Ephemeral {
		c = naming.Checker{Type: naming.CheckNone}
	}
	c = WithDefaults(c, s).Masked()
	out := api.CheckSettings{
		Type: c.Type, IntervalMs: c.Interval.Milliseconds(), TimeoutMs: c.Timeout.Milliseconds(), Rise: c.Rise, Fall: c.Fall, Strict: c.Strict,
		TLS: c.TLS, ServerName: c.ServerName, Verify: c.Verify, Path: c.Path, Headers: c.Headers, ExpectedCode: c.ExpectedCode,
		GRPCService: c.Service, User: c.User, Password: c.Password, Command: c.Command,
	}
	if !cluster.UseInstancePort && c.Type != naming.CheckMySQL {
		out.Port = cluster.CheckPort
	}
	return out
}

// Apply changes the settings of a cluster. kind is that of its service. The error is a [*naming.InvalidError].
func Apply(cluster *naming.Cluster, kind naming.Kind, change api.CheckChange) (err error) {
	if kind == naming.KindEphemeral && change == (api.CheckChange{Reset: true}) {
		change.Type = new(naming.CheckNone) // the default of ephemeral instances
	}
	stored := cluster.Checker
	if change.Reset {
		metadata := cluster.Metadata
		*cluster = *naming.DefaultClusterSettings()
		cluster.Metadata = metadata
	}
	cluster.Ephemeral = kind != naming.KindPersistent
	c := &cluster.Checker
	if change.Type != nil && *change.Type != c.Type {
		c.Type, c.Path, c.Headers, c.ExpectedCode, c.Service, c.User, c.Password, c.Command = *change.Type, "", "", 0, "", "", "", ""
		c.Encrypted = ""
	}
	if err := cmp.Or(checkRanges(change), checkType(c.Type, change)); err != nil {
		return err
	}
	if port := change.Port; port != nil {
		cluster.CheckPort, cluster.UseInstancePort = cmp.Or(*port, naming.DefaultCheckPort), *port == 0
	}
	if change.IntervalMs != nil {
		c.Interval = time.Duration(*change.IntervalMs) * time.Millisecond
	}
	if change.TimeoutMs != nil {
		c.Timeout = time.Duration(*change.TimeoutMs) * time.Millisecond
	}
	take(map[*int]*int{&c.Rise: change.Rise, &c.Fall: change.Fall, &c.ExpectedCode: change.ExpectedCode})
	take(map[*bool]*bool{&c.Strict: change.Strict, &c.TLS: change.TLS})
	take(map[*string]*string{
		&c.ServerName: change.ServerName, &c.Path: change.Path, &c.Headers: change.Headers, &c.Service: change.GRPCService,
		&c.User: change.User, &c.Password: change.Password, &c.Command: change.Command,
	})
	if c.Type == naming.CheckHTTP {
		c.ExpectedCode = cmp.Or(c.ExpectedCode, 200)
	}
	if *c, err = c.Unmasked(stored); err != nil {
		return err
	}
	if change.Reset {
		stored = naming.Checker{}
	}
	*c = c.WithVerify(change.Verify, stored)
	return checkRequest(*c)
}

// take copies each value that is not nil to its key.
func take[T any](values map[*T]*T) {
	for into, value := range values {
		if value != nil {
			*into = *value
		}
	}
}

func refuse(field, format string, args ...any) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: field, Text: field + " " + fmt.Sprintf(format, args...)}
}

func checkRanges(c api.CheckChange) error {
	return cmp.Or(within("port", c.Port, 1, 65535, ""), within("rise", c.Rise, 1, probe.MaxTries, ""), within("fall", c.Fall, 1, probe.MaxTries, ""),
		within("expectedCode", c.ExpectedCode, probe.MinStatus, probe.MaxStatus, ""),
		within("interval", c.IntervalMs, int32(probe.MinInterval/time.Millisecond), int32(probe.MaxInterval/time.Millisecond), " ms"),
		within("timeout", c.TimeoutMs, int32(probe.MinTimeout/time.Millisecond), int32(probe.MaxTimeout/time.Millisecond), " ms"))
}

func within[T int | int32](field string, value *T, least, most T, unit string) error {
	if value == nil || *value == 0 || *value >= least && *value <= most {
		return nil
	}
	return refuse(field, "is %d%s: it must be from %d to %d%s, or 0 for the default", *value, unit, least, most, unit)
}

// checkType refuses an unknown type, and settings that the type would ignore.
func checkType(kind string, c api.CheckChange) error {
	types := []string{naming.CheckTCP, naming.CheckHTTP, naming.CheckGRPC, naming.CheckMySQL, naming.CheckNone}
	if !slices.Contains(types, kind) {
		return refuse("type", "is %q: it must be one of %s", naming.Clip(kind), strings.Join(types, ", "))
	}
	if kind == naming.CheckMySQL && given(c.Port) {
		return refuse("port", "is %d, but a MYSQL check always uses the port of the instance: omit it", *c.Port)
	}
	for _, f := range []struct {
		name, kind string
		given      bool
	}{
		{"path", naming.CheckHTTP, given(c.Path)},
		{"headers", naming.CheckHTTP, given(c.Headers)},
		{"expectedCode", naming.CheckHTTP, given(c.ExpectedCode)},
		{"grpcService", naming.CheckGRPC, given(c.GRPCService)},
		{"user", naming.CheckMySQL, given(c.User)},
		{"password", naming.CheckMySQL, given(c.Password)},
		{"command", naming.CheckMySQL, given(c.Command)},
	} {
		if f.given && f.kind != kind {
			return refuse(f.name, "belongs to the type %s, but the type is %s: set the type too", f.kind, kind)
		}
	}
	return nil
}

func given[T comparable](value *T) bool { return value != nil && *value != *new(T) }

// checkRequest refuses a probe that cannot be sent. It quotes neither path nor headers, which may hold credentials.
func checkRequest(c naming.Checker) error {
	if c.Verify && !c.TLS {
		return refuse("verify", "is true without tls, so there is no certificate: turn tls on, or verify off")
	}
	if !probe.ValidPath(c.Path) {
		return refuse("path", "is not valid in a URL: write %% as %%25, and escape control characters")
	}
	if !probe.ValidServerName(c.ServerName) {
		return refuse("serverName", "is %q: it must be a host name, such as shop.example.com", naming.Clip(c.ServerName))
	}
	if n := probe.InvalidHeader(c.Headers); n > 0 {
		return refuse("headers", "has an invalid entry at position %d: each must be name:value, such as Accept:text/plain", n)
	}
	return nil
}

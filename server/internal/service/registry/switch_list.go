package registry

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

// describedSwitches returns the switches that can be set, with their values in the form that setSwitch reads.
func describedSwitches(s naming.Switches) []api.Switch {
	times := func(t naming.CheckTimes) string {
		encoded, _ := json.Marshal(t) //nolint:errchkjson // setCheckTimes has refused NaN
		return string(encoded)
	}
	var limited []string
	for _, path := range slices.Sorted(maps.Keys(s.LimitedURLs)) {
		limited = append(limited, path+":"+strconv.Itoa(s.LimitedURLs[path]))
	}
	of := func(name string, value any, description string) api.Switch {
		return api.Switch{Name: name, Value: fmt.Sprint(value), Description: description, Effect: true}
	}
	const probes, udp = " probes: min is the interval in ms before a change of health, max the longest one for a silent instance", " clients that get pushes over UDP"
	return []api.Switch{
		of("check", s.HealthCheckEnabled, "missing heartbeats and failed probes change health and remove instances"),
		of("pushEnabled", s.PushEnabled, "subscribers are told of changes"),
		of("clientBeatInterval", s.ClientBeatIntervalMs, "ms between two heartbeats of an HTTP client"),
		of("lightBeatEnabled", s.LightBeatEnabled, "HTTP clients may omit the instance from their heartbeats"),
		of("pushCacheMillis", s.PushCacheMs, "ms for which a client may keep a list"),
		of("defaultInstanceEphemeral", s.DefaultInstanceEphemeral, "a registration over HTTP that states no kind is ephemeral"),
		of("healthCheckTimes", s.CheckTimes, "equal probe results in a row that change the health, unless a cluster sets rise and fall"),
		of("tcpHealthParams", times(s.TCPCheck), "TCP"+probes),
		of("httpHealthParams", times(s.HTTPCheck), "HTTP and gRPC"+probes),
		of("mysqlHealthParams", times(s.MySQLCheck), "MySQL"+probes),
		of("limitedUrlMap", strings.Join(limited, ","), "Nacos paths that only answer with a status, as /path:503,/other:429"),
		of("overriddenServerStatus", cmp.Or(s.OverriddenStatus, "null"), "state that the nodes report; others than UP and null refuse naming calls of version 1"),
		of("pushVersion.java", s.PushJava, "lowest version of Java"+udp),
		of("pushVersion.go", s.PushGo, "lowest version of Go"+udp),
		of("pushVersion.python", s.PushDNS, "lowest version of DNS"+udp),
		of("pushVersion.c", s.PushC, "lowest version of C"+udp),
		of("pushVersion.csharp", s.PushCSharp, "lowest version of C#"+udp),
		{Name: "autoChangeHealthCheckEnabled", Value: strconv.FormatBool(s.AutoChangeHealthCheckEnabled), Description: "it is only stored, for tools that read it"},
	}
}

// switchText returns the value of one switch; empty for an unknown one.
func switchText(s naming.Switches, entry string) string {
	for _, described := range describedSwitches(s) {
		if described.Name == entry {
			return described.Value
		}
	}
	return ""
}

// SwitchDefault returns the default of a switch on this node.
func (r *Registry) SwitchDefault(entry string) string { return switchText(r.defaultSwitches(), entry) }

// SwitchList returns all switches with their values on this node, those without effect last.
func (r *Registry) SwitchList() []api.Switch {
	list, defaults := describedSwitches(r.Switches()), describedSwitches(r.defaultSwitches())
	r.local.mu.Lock()
	local := maps.Clone(r.local.values)
	r.local.mu.Unlock()
	for n := range list {
		s := &list[n]
		_, s.Local = local[s.Name]
		s.Default, s.Changed = defaults[n].Value, s.Local || r.router.Record(switchKey(s.Name)).Version != 0
	}
	reasons := switchesWithoutEffect()
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		list = append(list, api.Switch{Name: name, Description: reasons[name]})
	}
	return list
}

// ResetSwitch returns a switch to its default on all nodes. Other nodes keep values of their own.
func (r *Registry) ResetSwitch(ctx context.Context, entry string) error {
	if err := r.router.Direct().Update(ctx, consistency.Update{RecordKey: switchKey(entry), Delete: true}); err != nil {
		return err
	}
	r.ResetLocalSwitch(ctx, entry)
	return nil
}

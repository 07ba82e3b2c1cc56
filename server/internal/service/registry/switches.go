package registry

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// CollectionSwitches is the collection of the switches that operators changed, by entry.
const CollectionSwitches = "switches"

// localSwitches are the switches that operators changed for this node alone, by entry. They
// take precedence over those of all nodes and end with the process.
type localSwitches struct {
	mu     sync.Mutex
	values map[string]string

	loading sync.Mutex // one reading after the other, so that the newest stays
}

// Switches returns the present switches.
func (r *Registry) Switches() naming.Switches { return *r.switches.Load() }

// loadSwitches computes the present switches from the defaults and the changes by operators.
// A value that this version cannot read, because a newer one has written it, is ignored.
func (r *Registry) loadSwitches() {
	r.local.loading.Lock()
	defer r.local.loading.Unlock()
	s := r.defaultSwitches()
	values := make(map[string]string)
	for _, record := range r.router.Records(naming.ServiceKey{}, CollectionSwitches) {
		values[record.Name] = string(record.Value)
	}
	r.local.mu.Lock()
	maps.Copy(values, r.local.values)
	r.local.mu.Unlock()
	for entry, value := range values {
		err := setSwitch(&s, entry, value)
		problem.SwitchUnreadable.Set(r.log, problem.Named(entry), err, "switch", entry)
	}
	problem.SwitchUnreadable.EndIf(r.log, func(about problem.Subject) bool {
		_, stored := values[about.Name]
		return !stored
	})
	r.switches.Store(&s)
	r.views.setCache(s.PushCacheMs)
	r.engine.Enable(s.PushEnabled && !r.returning.Load())
	r.clients.SetChecking(s.HealthCheckEnabled)
}

func (r *Registry) defaultSwitches() naming.Switches {
	s := naming.DefaultSwitches()
	s.ClientBeatIntervalMs, s.PushCacheMs = r.cfg.BeatInterval.Milliseconds(), r.cfg.CacheTime.Milliseconds()
	return s
}

func switchKey(entry string) consistency.RecordKey {
	return consistency.RecordKey{Collection: CollectionSwitches, Name: entry}
}

func (r *Registry) beatInterval() time.Duration {
	return time.Duration(r.Switches().ClientBeatIntervalMs) * time.Millisecond
}

// maxLimitedURLs bounds the switch limitedUrlMap. Each HTTP request is compared with all its paths.
const maxLimitedURLs = 1000

// ChangeSwitch changes a switch on all nodes, or with here on this one until it stops. It
// refuses unknown switches, invalid values, and switches that have no effect.
func (r *Registry) ChangeSwitch(ctx context.Context, entry, value string, here bool) error {
	if entry == "limitedUrlMap" && value == "" { // changes nothing, in the original too
		return nil
	}
	// The check is not in setSwitch, because a longer list that is stored must still load.
	if paths := strings.Count(value, ",") + 1; entry == "limitedUrlMap" && paths > maxLimitedURLs {
		return naming.TooMany(entry, paths, "paths", maxLimitedURLs)
	}
	s := r.Switches()
	if err := setSwitch(&s, entry, value); err != nil {
		return err
	}
	key := entry
	if kind, version, ok := strings.Cut(value, ":"); ok && entry == "pushVersion" { // one record for each kind of client
		key, value = entry+"."+kind, version
	}
	if here {
		r.changeLocalSwitch(ctx, key, &value)
		return nil
	}
	if err := r.router.Direct().Update(ctx, consistency.Update{
		RecordKey: switchKey(key), Value: []byte(value),
	}); err != nil {
		return err
	}
	r.ResetLocalSwitch(ctx, key)
	return nil
}

// ResetLocalSwitch ends the value that a switch has on this node alone. It needs no leader.
func (r *Registry) ResetLocalSwitch(ctx context.Context, entry string) {
	r.changeLocalSwitch(ctx, entry, nil)
}

// changeLocalSwitch sets the local value of a switch, or removes it for nil, and adds a change to the audit.
func (r *Registry) changeLocalSwitch(ctx context.Context, key string, value *string) {
	before, action := switchText(r.Switches(), key), "set locally"
	r.local.mu.Lock()
	_, had := r.local.values[key]
	if value == nil {
		action = "reset locally"
		delete(r.local.values, key)
	} else {
		r.local.values[key] = *value
	}
	r.local.mu.Unlock()
	r.loadSwitches()
	after := switchText(r.Switches(), key)
	nothingToReset := value == nil && !had
	sameValue := value != nil && had && before == after
	if nothingToReset || sameValue {
		consistency.AuditUnchanged(ctx)
		return
	}
	consistency.Audit(ctx, consistency.Note{
		Key: switchKey(key), Action: action, Before: map[string]string{"value": before}, After: map[string]string{"value": after},
	})
}

// switchValue returns the error for an invalid value of a switch, or of a part of one.
func switchValue(rule naming.Rule, field, value, allowed string) error {
	err := valueError(naming.FaultValue, rule, field, value, "it must be "+allowed)
	err.Detail = allowed
	return err
}

// setSwitch sets one switch from its text (http.md 2.6).
func setSwitch(s *naming.Switches, entry, value string) error {
	if into := flagSwitch(s, entry); into != nil {
		switch strings.ToLower(value) {
		case "true", "1":
			*into = true
		case "false", "0":
			*into = false
		default:
			return switchValue(naming.RuleSwitch, entry, value, "true or false")
		}
		return nil
	}
	switch entry {
	case "clientBeatInterval":
		ms, err := switchNumber(entry, value)
		if err == nil && (ms <= 0 || ms > math.MaxInt32) {
			err = switchValue(naming.RuleSwitch, entry, value, "a number of milliseconds from 1 to "+strconv.Itoa(math.MaxInt32))
		}
		if err == nil {
			s.ClientBeatIntervalMs = ms
		}
		return err
	case "pushCacheMillis":
		ms, err := switchNumber(entry, value)
		if err == nil && ms < 10_000 {
			err = switchValue(naming.RuleRange, entry, value, "at least 10000")
		}
		if err == nil {
			s.PushCacheMs = ms
		}
		return err
	case "healthCheckTimes":
		n, err := switchNumber(entry, value)
		if err == nil && (n < 1 || n > 1000) {
			err = switchValue(naming.RuleSwitch, entry, value, "a number from 1 to 1000")
		}
		if err == nil {
			s.CheckTimes = int(n)
		}
		return err
	case "httpHealthParams":
		return setCheckTimes(&s.HTTPCheck, value)
	case "tcpHealthParams":
		return setCheckTimes(&s.TCPCheck, value)
	case "mysqlHealthParams":
		return setCheckTimes(&s.MySQLCheck, value)
	case "limitedUrlMap":
		return setLimited(s, value)
	case "overriddenServerStatus":
		return setStatus(s, value)
	case "pushVersion":
		kind, version, ok := strings.Cut(value, ":")
		if !ok {
			return switchValue(naming.RuleSwitch, entry, value, "a kind of client and its lowest version, such as java:1.0.0")
		}
		return setPushVersion(s, kind, version)
	}
	if kind, ok := strings.CutPrefix(entry, "pushVersion."); ok {
		return setPushVersion(s, kind, value)
	}
	return withoutEffect(entry, value)
}

// flagSwitch returns the boolean switch of that name, nil if there is none.
func flagSwitch(s *naming.Switches, entry string) *bool {
	switch entry {
	case "lightBeatEnabled":
		return &s.LightBeatEnabled
	case "defaultInstanceEphemeral":
		return &s.DefaultInstanceEphemeral
	case "autoChangeHealthCheckEnabled":
		return &s.AutoChangeHealthCheckEnabled
	case "check":
		return &s.HealthCheckEnabled
	case "pushEnabled":
		return &s.PushEnabled
	}
	return nil
}

func switchNumber(entry, value string) (int64, error) {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return 0, switchValue(naming.RuleNumber, entry, value, "a whole number")
	}
	return n, nil
}

func setCheckTimes(into *naming.CheckTimes, value string) error {
	var given *naming.CheckTimes
	if err := json.Unmarshal([]byte(value), &given); err != nil || given == nil {
		return switchValue(naming.RuleFormat, "value", value, `a JSON object such as {"min":1000,"max":5000,"factor":0.75}`)
	}
	switch {
	case given.MinMs < 500:
		return switchValue(naming.RuleRange, "min", strconv.Itoa(given.MinMs), "at least 500")
	case given.MaxMs < 3000 || given.MaxMs > math.MaxInt32:
		return switchValue(naming.RuleRange, "max", strconv.Itoa(given.MaxMs), "from 3000 to "+strconv.Itoa(math.MaxInt32))
	case !(given.Factor >= 0 && given.Factor <= 1):
		return switchValue(naming.RuleRange, "factor", fmt.Sprint(given.Factor), "from 0 to 1")
	case given.MinMs > given.MaxMs:
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "min", Text: fmt.Sprintf("min check time %d is above max check time %d", given.MinMs, given.MaxMs)}
	}
	*into = *given
	return nil
}

// setLimited reads "/path:status,/other:status".
func setLimited(s *naming.Switches, value string) error {
	limited := make(map[string]int)
	for pair := range strings.SplitSeq(value, ",") {
		path, text, ok := strings.Cut(strings.TrimSpace(pair), ":")
		status, err := strconv.Atoi(text)
		if !ok || err != nil || !strings.HasPrefix(path, "/") || status < 200 || status > 599 {
			return switchValue(naming.RuleFormat, "limitedUrlMap", value, "a list such as /path:503,/other:429, with statuses from 200 to 599")
		}
		limited[path] = status
	}
	s.LimitedURLs = limited
	return nil
}

func setStatus(s *naming.Switches, value string) error {
	switch value {
	case "null":
		s.OverriddenStatus = ""
	case "UP", "DOWN", "STARTING", "PAUSED", "WRITE_ONLY", "READ_ONLY":
		s.OverriddenStatus = value
	default:
		return switchValue(naming.RuleSwitch, "overriddenServerStatus", value, "UP, DOWN, STARTING, PAUSED, WRITE_ONLY, READ_ONLY or null")
	}
	s.StatusChanged = true
	return nil
}

func setPushVersion(s *naming.Switches, kind, version string) error {
	into := map[string]*string{"java": &s.PushJava, "go": &s.PushGo, "python": &s.PushDNS, "c": &s.PushC, "csharp": &s.PushCSharp}[kind]
	if into == nil {
		return switchValue(naming.RuleUnknown, "pushVersion", kind, "for the clients java, go, python, c or csharp")
	}
	if len(version) > 64 || !regexp.MustCompile(`^[0-9]+\.[0-9]+\.[0-9]+$`).MatchString(version) {
		return switchValue(naming.RuleFormat, "pushVersion", version, "a version of three numbers, such as 1.0.0")
	}
	*into = version
	return nil
}

// switchesWithoutEffect returns the switches of Nacos that Rollcall refuses, each with the reason.
func switchesWithoutEffect() map[string]string {
	const gossip, outdated = "gossip has its own times", "it has had none since version 2 of the protocol"
	return map[string]string{
		"distroThreshold":    "nodes agree by gossip, which knows no share of nodes that must live",
		"defaultCacheMillis": "no list says it, see pushCacheMillis",
		"distro":             "nodes always share ephemeral data",
		"masters":            "nodes know each other by gossip",

		"serverStatusSynchronizationPeriodMillis": gossip, "serviceStatusSynchronizationPeriodMillis": gossip, "distroServerExpiredMillis": gossip,
		"enableStandalone": outdated, "disableAddIP": outdated, "sendBeatOnly": outdated,
	}
}

// withoutEffect returns the error for a switch that is unknown, or has no effect in Rollcall.
func withoutEffect(entry, value string) error {
	why, known := switchesWithoutEffect()[entry]
	if !known {
		return valueError(naming.FaultValue, naming.RuleUnknown, "entry", entry, "there is no such switch. Read the switches for their names")
	}
	return &naming.InvalidError{Fault: naming.FaultValue, Field: entry, Rule: naming.RuleNoEffect, Value: value, Text: "the switch " + entry + " has no effect here: " + why}
}

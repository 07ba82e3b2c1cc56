package settings

import (
	"fmt"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/text/address"
	"rollcall/server"
)

// meantForNacos reports whether the environment has a setting that only Nacos reads.
func (env NacosEnvironment) meantForNacos() bool {
	return slices.ContainsFunc(env.settings(), func(s *givenSetting) bool { return len(s.specific) > 0 })
}

// Advice returns a warning for each setting of Nacos that the environment has.
func (env NacosEnvironment) Advice(cfg server.Config) (warnings []string) {
	if !env.meantForNacos() {
		return nil
	}
	for _, s := range env.settings() {
		values := s.values()
		if len(values) == 0 {
			continue
		}
		var names []string
		for _, v := range values {
			names = append(names, v.name)
		}
		text := names[0] + " has no effect"
		if len(names) > 1 {
			text = strings.Join(names, ", ") + " have no effect"
		}
		if s.translate != nil {
			text += replacement(cfg, s.translate(values[0].text, env))
		}
		warnings = append(warnings, text+"; "+strings.ReplaceAll(s.advice, "`", ""))
	}
	return warnings
}

// mode returns the value of MODE or nacos.standalone that is one of the words.
func (env NacosEnvironment) mode(words ...string) (nacosValue, bool) {
	for _, v := range env.of("MODE") {
		if slices.Contains(words, strings.ToLower(v.text)) {
			return v, true
		}
	}
	return nacosValue{}, false
}

// standalone reports whether MODE or the property nacos.standalone asks for a single node.
func (env NacosEnvironment) standalone() bool {
	_, found := env.mode("standalone", "true")
	return found
}

// askedCluster returns the value that asks Nacos for a cluster.
func (env NacosEnvironment) askedCluster() (nacosValue, bool) {
	for _, v := range env.of("NACOS_SERVERS") {
		if len(nacosMembers(v.text)) > 1 {
			return v, true
		}
	}
	for _, v := range env.of("NACOS_REPLICAS") {
		if replicas, _ := strconv.Atoi(v.text); replicas > 1 {
			return v, true
		}
	}
	return env.mode("cluster", "false")
}

// LostCluster returns a warning if the variables ask Nacos for a cluster, and the node is standalone.
func (env NacosEnvironment) LostCluster(cfg server.Config) string {
	asked, found := env.askedCluster()
	if !found || cfg.Join != "" || cfg.BootstrapExpect > 1 || !env.meantForNacos() || env.standalone() {
		return ""
	}
	flags := "--join, --bootstrap-expect"
	if members := translateMembers(asked.text, env); len(members) > 0 && replacement(cfg, members) != "" {
		flags = flagsText(members)
	}
	return fmt.Sprintf("THIS NODE IS STANDALONE, although %s asks for a cluster: it shares no instances, configurations or users with other nodes, "+
		"so clients get different answers from each. Start every node with %s and --secret-file; for a standalone node, remove %[1]s", asked.name, flags)
}

// flagValue is a setting with a value as people write it.
type flagValue struct{ key, text string }

func flagsText(values []flagValue) string {
	var words []string
	for _, v := range values {
		words = append(words, "--"+v.key, v.text)
	}
	return strings.Join(words, " ")
}

// replacement returns the clause of a warning that names the settings; empty: there are none, or a start
// would refuse them.
func replacement(cfg server.Config, values []flagValue) string {
	if len(values) == 0 {
		return ""
	}
	all, changed, alone := All(), cfg, server.DefaultConfig()
	alone.InsecurePeers = true // the advice names the secret
	for _, v := range values {
		s := all[slices.IndexFunc(all, func(s Setting) bool { return s.Key == v.key })]
		value, err := s.parse(v.text)
		if err != nil {
			return ""
		}
		for _, c := range []*server.Config{&changed, &alone} {
			s.field(c).Set(reflect.ValueOf(value).Convert(s.field(c).Type()))
		}
	}
	switch {
	case alone.Validate() != nil:
		return ""
	case changed == cfg:
		return ": remove it, the node has " + flagsText(values) + " already"
	}
	return ": use " + flagsText(values)
}

func translateTo(key string) func(string, NacosEnvironment) []flagValue {
	return func(value string, _ NacosEnvironment) []flagValue { return []flagValue{{key, value}} }
}

func nacosMembers(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

// gossipOffset is the difference between the main port and the default port of gossip.
const gossipOffset = 1001

// translateMembers reads entries of the form host[:port][?raft_port=N]. As in Nacos, a missing port is the
// node's own.
func translateMembers(list string, env NacosEnvironment) []flagValue {
	var joins []string
	for _, member := range nacosMembers(list) {
		member, _, _ = strings.Cut(member, "?")
		if own := env.of("NACOS_SERVER_PORT"); len(own) > 0 && !strings.Contains(member, ":") {
			member += ":" + own[0].text
		}
		at, err := address.Parse(member)
		if err != nil {
			return nil
		}
		if join := net.JoinHostPort(at.Host, strconv.Itoa(at.Port-gossipOffset)); !slices.Contains(joins, join) {
			joins = append(joins, join)
		}
	}
	if len(joins) < 2 || env.standalone() {
		return nil
	}
	return []flagValue{{"join", strings.Join(joins, ",")}, {"bootstrap-expect", strconv.Itoa(len(joins))}}
}

func translateReplicas(value string, _ NacosEnvironment) []flagValue {
	if value == "1" {
		return nil
	}
	return []flagValue{{"bootstrap-expect", value}}
}

func translateSeconds(value string, _ NacosEnvironment) []flagValue {
	return []flagValue{{"token-ttl", value + "s"}}
}

func translateConsolePort(value string, _ NacosEnvironment) []flagValue {
	return []flagValue{{"console", "0.0.0.0:" + value}}
}

func translateAuth(value string, _ NacosEnvironment) []flagValue {
	return translateSwitch(value, "anonymous", "none", "write")
}

func translateConsoleSwitch(value string, _ NacosEnvironment) []flagValue {
	return translateSwitch(value, "console", "on", "off")
}

func translateSwitch(value, key, ifTrue, ifFalse string) []flagValue {
	switch on, err := input.ParseBool(strings.ToLower(value)); {
	case err != nil:
		return nil
	case on:
		return []flagValue{{key, ifTrue}}
	}
	return []flagValue{{key, ifFalse}}
}

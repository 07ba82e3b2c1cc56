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

// NacosEnvironment reads variables, as os.Getenv does.
type NacosEnvironment func(name string) string

// get returns the value of a variable; empty: it is unset, or Kubernetes has set it for a service with a name
// such as nacos-server or mysql.
func (env NacosEnvironment) get(name string) string {
	isLink := func(name string) bool {
		return strings.HasPrefix(env(name), "tcp://") || strings.HasPrefix(env(name), "udp://")
	}
	if isLink(name) || (name == "MYSQL_SERVICE_HOST" || name == "MYSQL_SERVICE_PORT") && isLink("MYSQL_PORT") {
		return ""
	}
	return strings.TrimSpace(env(name))
}

// set returns those of the names, separated by blanks, that have a value.
func (env NacosEnvironment) set(names string) []string {
	return slices.DeleteFunc(strings.Fields(names), func(name string) bool { return env.get(name) == "" })
}

// meantForNacos reports whether a variable is set that only Nacos's image reads.
func (env NacosEnvironment) meantForNacos() bool {
	return slices.ContainsFunc(nacosSettings(), func(s nacosSetting) bool { return len(env.set(s.variables)) > 0 })
}

// Advice returns a warning for each setting of Nacos's image that the environment has.
func (env NacosEnvironment) Advice(cfg server.Config) (warnings []string) {
	if !env.meantForNacos() {
		return nil
	}
	for _, s := range nacosSettings() {
		names := env.set(s.variables + " " + s.generic)
		if len(names) == 0 {
			continue
		}
		text := names[0] + " has no effect"
		if len(names) > 1 {
			text = strings.Join(names, ", ") + " have no effect"
		}
		if s.translate != nil {
			text += replacement(cfg, s.translate(env.get(names[0]), env))
		}
		warnings = append(warnings, text+"; "+strings.ReplaceAll(s.advice, "`", ""))
	}
	return warnings
}

// LostCluster returns a warning if the variables ask Nacos for a cluster, and the node is standalone.
func (env NacosEnvironment) LostCluster(cfg server.Config) string {
	if cfg.Join != "" || cfg.BootstrapExpect > 1 || !env.meantForNacos() || strings.EqualFold(env.get("MODE"), "standalone") {
		return ""
	}
	replicas, _ := strconv.Atoi(env.get("NACOS_REPLICAS"))
	var name string
	switch {
	case len(nacosMembers(env.get("NACOS_SERVERS"))) > 1:
		name = "NACOS_SERVERS"
	case len(nacosMembers(env.get("MEMBER_LIST"))) > 1:
		name = "MEMBER_LIST"
	case replicas > 1:
		name = "NACOS_REPLICAS"
	case strings.EqualFold(env.get("MODE"), "cluster"):
		name = "MODE"
	default:
		return ""
	}
	flags := "--join, --bootstrap-expect"
	if members := translateMembers(env.get(name), env); len(members) > 0 && replacement(cfg, members) != "" {
		flags = flagsText(members)
	}
	return fmt.Sprintf("THIS NODE IS STANDALONE, although %s asks for a cluster: it shares no instances, configurations or users with other nodes, "+
		"so clients get different answers from each. Start every node with %s and --secret-file; for a standalone node, remove %[1]s", name, flags)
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
		if own := env.set("NACOS_APPLICATION_PORT NACOS_SERVER_PORT"); len(own) > 0 && !strings.Contains(member, ":") {
			member += ":" + env.get(own[0])
		}
		at, err := address.Parse(member)
		if err != nil {
			return nil
		}
		if join := net.JoinHostPort(at.Host, strconv.Itoa(at.Port-gossipOffset)); !slices.Contains(joins, join) {
			joins = append(joins, join)
		}
	}
	if len(joins) < 2 || strings.EqualFold(env.get("MODE"), "standalone") {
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

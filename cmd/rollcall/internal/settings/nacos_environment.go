package settings

import (
	"maps"
	"slices"
	"strings"
)

// NacosEnvironment has the variables of a process that may have been set up for Nacos.
type NacosEnvironment map[string]string

// nacosValue is a setting of Nacos that the environment has.
type nacosValue struct {
	name string // as the user wrote it
	text string // may be a secret
}

// get returns the value of a variable; empty: it is unset, or Kubernetes has set it for a service with a name
// such as nacos-server or mysql.
func (env NacosEnvironment) get(name string) string {
	isLink := func(name string) bool {
		return strings.HasPrefix(env[name], "tcp://") || strings.HasPrefix(env[name], "udp://")
	}
	if isLink(name) || (name == "MYSQL_SERVICE_HOST" || name == "MYSQL_SERVICE_PORT") && isLink("MYSQL_PORT") {
		return ""
	}
	return strings.TrimSpace(env[name])
}

// givenSetting is a setting of Nacos with its values in an environment, in any spelling.
type givenSetting struct {
	nacosSetting
	specific []nacosValue // under names that only Nacos reads
	common   []nacosValue // under names that other programs read too
}

func (g *givenSetting) add(v nacosValue, specific bool) {
	switch {
	case v.text == "":
	case specific:
		g.specific = append(g.specific, v)
	default:
		g.common = append(g.common, v)
	}
}

func (g *givenSetting) values() []nacosValue { return slices.Concat(g.specific, g.common) }

// settings returns each setting of Nacos with its values.
func (env NacosEnvironment) settings() (all []*givenSetting) {
	others, byProperty := maps.Clone(env), make(map[string]*givenSetting)
	for _, s := range nacosSettings() {
		g := &givenSetting{nacosSetting: s}
		all = append(all, g)
		for names, specific := range map[string]bool{s.variables: true, s.generic: false} {
			for name := range strings.FieldsSeq(names) {
				g.add(nacosValue{name, env.get(name)}, specific)
				delete(others, name)
			}
		}
		for property := range strings.FieldsSeq(strings.TrimPrefix(s.properties, memberFile)) {
			byProperty[relaxed(property)] = g
		}
	}
	for _, p := range others.properties() {
		g := byProperty[p.key]
		for n := len(p.key); g == nil && n > 0; n-- {
			g = byProperty[p.key[:n]+"*"]
		}
		if g != nil {
			g.add(p.nacosValue, strings.HasPrefix(p.key, "nacos"))
		}
	}
	return all
}

// of returns the values of the setting that has a variable of the image.
func (env NacosEnvironment) of(variable string) []nacosValue {
	for _, g := range env.settings() {
		if slices.Contains(strings.Fields(g.variables+" "+g.generic), variable) {
			return g.values()
		}
	}
	return nil
}

// springProperty is a property as Spring would read it from the environment.
type springProperty struct {
	key string // see [relaxed]
	nacosValue
}

// properties returns each variable as a property, and the properties in the options of Java.
func (env NacosEnvironment) properties() (found []springProperty) {
	for _, name := range slices.Sorted(maps.Keys(env)) {
		found = append(found, springProperty{relaxed(name), nacosValue{name, env.get(name)}})
	}
	for _, variable := range []string{"JAVA_OPT", "JAVA_OPT_EXT", "JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"} {
		for option := range strings.FieldsSeq(env[variable]) {
			name, text, _ := strings.Cut(strings.Trim(option, `"'`), "=")
			if strings.HasPrefix(name, "-D") || strings.HasPrefix(name, "--") {
				value := nacosValue{name + " in " + variable, strings.Trim(text, `"'`)}
				found = append(found, springProperty{relaxed(name[2:]), value})
			}
		}
	}
	return found
}

// relaxed returns the name of a property without what Spring's relaxed binding ignores: letter case and separators.
// It also drops the index of a list, as in db.url.0.
func relaxed(name string) string {
	words := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return strings.ContainsRune("._-[]", r) })
	if n := len(words) - 1; n > 0 && strings.Trim(words[n], "0123456789") == "" {
		words = words[:n]
	}
	return strings.Join(words, "")
}

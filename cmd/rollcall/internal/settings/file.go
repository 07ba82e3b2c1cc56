package settings

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/textfile"
)

// DataDir returns the data directory in a settings file; empty: there is none. The server reports the faults of the file.
func DataDir(path string) string {
	values, _ := fileValues(path)
	dir, _ := values["data-dir"].(string)
	return dir
}

// fileValues reads a YAML file of settings. Without a path there are none.
func fileValues(path string) (givenValues, error) {
	if path == "" {
		return givenValues{}, nil
	}
	var text string
	var err error
	if !input.PathExists(path) {
		path, err = input.ExpandHome(path)
	}
	if err == nil {
		text, err = textfile.Read(path)
	}
	if err != nil {
		return nil, fmt.Errorf("config: %w", err)
	}
	return yamlValues(path, text)
}

// yamlValues reads each value from its text. The types of YAML would turn the name 010 into 8.
func yamlValues(name, text string) (givenValues, error) {
	f := settingsFile{name: name, all: accepted(), values: make(givenValues), lines: make(map[string]int)}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for found := false; ; {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return f.values, errors.Join(f.errs...)
		case err != nil:
			return nil, fmt.Errorf("%s is not YAML: %s; %s", name, input.YAMLFaults(err), yamlAdvice(text))
		}
		switch root := document.Content[0]; {
		case isYAMLNull(root):
		case found:
			return nil, fmt.Errorf("%s, line %d: a second YAML document begins; remove the line --- and give each key once", name, document.Line)
		case root.Kind != yaml.MappingNode:
			return nil, fmt.Errorf("%s is not YAML with keys and values; %s", name, yamlAdvice(text))
		default:
			found = true
			f.readGroup("", root)
		}
	}
}

var (
	clusterConfLine = regexp.MustCompile(`(?m)^([\w-]+(\.[\w-]+)+|localhost|\[[\w:]+\])(:\d+)? *$`)
	fullWidthColon  = regexp.MustCompile(`(?m)^ *[\w.-]+\x{ff1a}`)
	propertiesLine  = regexp.MustCompile(`(?m)^[\w.-]+ *= *[^\s=]`)
)

// yamlAdvice names the likely mistake. It quotes nothing, because the file may be a secret.
func yamlAdvice(text string) string {
	switch {
	case strings.HasPrefix(text, "```") || strings.Contains(text, "\n```"):
		return "remove the lines with ```, which belong to Markdown"
	case strings.Contains(text, ":\u00a0") || strings.Contains(text, "\n\u00a0"):
		return "it has no-break spaces (U+00A0), as text from a web page does: replace them with spaces"
	case fullWidthColon.MatchString(text):
		return "a key ends with a full-width colon (U+FF1A): write : and a space"
	case propertiesLine.MatchString(text):
		return "write `key: value` in place of `key=value`. The Nacos application.properties is not read: `rollcall config defaults` lists all keys"
	case clusterConfLine.MatchString(text):
		return "the nodes of a cluster.conf belong into the key join, with their gossip ports: `join: [host1:7847, host2:7847]`"
	case strings.Contains(text, "\n\t"):
		return "indent with spaces, not with tabs"
	}
	return "write one `key: value` in each line, with a space after the colon"
}

func isYAMLNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// settingsFile collects the values and all faults of a file.
type settingsFile struct {
	name   string
	all    []Setting
	values givenValues
	lines  map[string]int // of the values
	errs   []error
}

func (f *settingsFile) fail(at *yaml.Node, format string, args ...any) {
	f.errs = append(f.errs, fmt.Errorf("%s, line %d: %w", f.name, at.Line, fmt.Errorf(format, args...)))
}

// readGroup reads a mapping whose keys continue prefix.
func (f *settingsFile) readGroup(prefix string, mapping *yaml.Node) {
	var members map[string]yaml.Node
	if err := mapping.Decode(&members); err != nil { // it applies merge keys and refuses repeated ones
		f.errs = append(f.errs, fmt.Errorf("%s: %s; each key must be a name, and stand once", f.name, input.YAMLFaults(err)))
		return
	}
	names := slices.Sorted(maps.Keys(members))
	slices.SortStableFunc(names, func(a, b string) int { return members[a].Line - members[b].Line })
	for _, name := range names {
		key, node := prefix+name, new(members[name])
		if node.Kind == yaml.AliasNode {
			node = node.Alias
		}
		exact := slices.IndexFunc(f.all, func(s Setting) bool { return s.Key == key })
		below := slices.IndexFunc(f.all, func(s Setting) bool { return strings.HasPrefix(s.Key, key+".") })
		switch {
		case exact >= 0:
			f.readValue(f.all[exact], node)
		case below < 0:
			f.fail(node, "unknown key %q; %s", key, suggestSetting(key, func(s Setting) string { return s.Key }))
		case node.Kind == yaml.MappingNode:
			f.readGroup(key+".", node)
		case !isYAMLNull(node):
			f.fail(node, "%s is a group of keys, such as %s: it has no value of its own", key, f.all[below].Key)
		}
	}
}

func (f *settingsFile) readValue(s Setting, node *yaml.Node) {
	if line, twice := f.lines[s.Key]; twice {
		f.fail(node, "%s is also set in line %d: remove one of them", s.Key, line)
		return
	}
	f.lines[s.Key], f.values[s.Key] = node.Line, nil
	var text string
	var items []string
	switch {
	case isYAMLNull(node):
		return
	case s.Kind().IsList() && node.Kind == yaml.SequenceNode && node.Decode(&items) == nil:
		text = strings.Join(items, ",")
	case node.Kind == yaml.ScalarNode && node.Decode(&text) == nil:
	case s.Kind().IsList():
		f.fail(node, "%s must be a list of single values, such as [a, b]; put a value with brackets or a space after a colon in quotes", s.Key)
		return
	default:
		f.fail(node, "%s must be a single value, not a list or a group of keys; put a value with brackets in quotes", s.Key)
		return
	}
	if text == "" && !s.isText() {
		return
	}
	value, err := s.parse(text)
	if err != nil {
		f.fail(node, "%s is %q: %w", s.Key, text, err)
	}
	f.values[s.Key] = value
}

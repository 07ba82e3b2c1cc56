package bundle

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"rollcall/internal/printable"
	"rollcall/internal/textfile"
)

const (
	newMetadata = ".metadata.yml"
	oldMetadata = ".meta.yml"
	// longMetadata is a spelling of newMetadata that people use. Nacos does not read it.
	longMetadata = ".metadata.yaml"

	maxMetadataSize = 32 << 20
	// maxMetadataSigns bounds the memory of the YAML parser, which needs one of a few signs for each node.
	maxMetadataSigns = 25 * MaxFiles
)

func isMetadata(name string) bool {
	return name == newMetadata || name == longMetadata || name == oldMetadata
}

// field is an attribute with its key in .metadata.yml.
type field struct {
	name  string
	value **string
}

func (a *Attributes) fields() []field {
	return []field{
		{"type", &a.Type},
		{"appName", &a.App},
		{"desc", &a.Description},
		{"configTags", &a.Tags},
		{"encryptedDataKey", &a.DataKey},
		{"use", &a.Use},
		{"effect", &a.Effect},
		{"schema", &a.Schema},
	}
}

// All yields the named attributes by their keys in .metadata.yml.
func (a *Attributes) All() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for _, f := range a.fields() {
			if *f.value != nil && !yield(f.name, **f.value) {
				return
			}
		}
	}
}

// metadata is the content of either file.
type metadata struct {
	name     string // of the file
	order    []key
	items    map[key]Attributes // of the new format
	lines    map[string]string  // of the old format
	warnings []string
}

func (m *metadata) attributes(k key) (a Attributes, listed bool) {
	if m.items != nil {
		a, listed = m.items[k]
		return a, listed
	}
	a.App = Named(m.lines[oldKey(k)+".app"])
	a.DataKey = Named(plainName(m.lines[oldKey(k)+".encryptedDataKey"]))
	return a, true
}

// oldKey returns the beginning of the lines about a configuration in .meta.yml.
func oldKey(k key) string {
	if i := strings.LastIndexByte(k.dataID, '.'); i >= 0 {
		return k.group + "." + k.dataID[:i] + "~" + k.dataID[i+1:]
	}
	return k.group + "." + k.dataID
}

func readMetadata(e entry) (*metadata, error) {
	raw, err := e.read(maxMetadataSize)
	if err != nil {
		return nil, err
	}
	m := &metadata{name: e.base()}
	if e.base() == oldMetadata {
		err = m.parseOld(raw)
	} else {
		err = m.parseNew(raw)
	}
	switch {
	case errors.Is(err, ErrLimit):
		return nil, fmt.Errorf("%s: %w", e, err)
	case err != nil:
		return nil, faultf(ErrMetadata, "%s is not valid: %s", e, printable.Text(err.Error()))
	}
	return m, nil
}

func (m *metadata) parseOld(raw []byte) error {
	text, err := textfile.ReadFrom("it", bytes.NewReader(raw))
	if err != nil {
		return err
	}
	m.lines = map[string]string{}
	n := 0
	for line := range strings.SplitSeq(text, "\n") {
		n++
		if name, value, ok := strings.Cut(line, "="); ok {
			m.lines[strings.TrimSpace(name)] = strings.TrimSpace(value)
		} else if strings.TrimSpace(line) != "" {
			return fmt.Errorf("line %d has no =. Write lines such as DEFAULT_GROUP.app~yaml.app=shop", n)
		}
	}
	return nil
}

// parseNew takes all values as text, as Nacos does. The parser handles byte order marks and line ends.
func (m *metadata) parseNew(raw []byte) error {
	signs := 0
	for _, sign := range []byte(",:-?[{") {
		signs += bytes.Count(raw, []byte{sign})
	}
	if signs > maxMetadataSigns {
		return faultf(ErrLimit, "it has too many values. Divide the configurations into several sets")
	}
	m.items = map[key]Attributes{}
	for documents := yaml.NewDecoder(bytes.NewReader(raw)); ; {
		var document yaml.Node
		if err := documents.Decode(&document); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := m.parseDocument(document.Content[0]); err != nil {
			return err
		}
	}
}

func (m *metadata) parseDocument(root *yaml.Node) error {
	if root.Tag == "!!null" {
		return nil
	}
	if root.Kind != yaml.MappingNode || len(root.Content) != 2 || root.Content[0].Value != "metadata" ||
		root.Content[1].Kind != yaml.SequenceNode && root.Content[1].Tag != "!!null" {
		return fmt.Errorf("line %d: it must have the one key metadata, with a list of items", root.Line)
	}
	for _, item := range root.Content[1].Content {
		if err := m.parseItem(item); err != nil {
			return fmt.Errorf("line %d: %w", item.Line, err)
		}
	}
	return nil
}

func (m *metadata) parseItem(item *yaml.Node) error {
	if item.Kind != yaml.MappingNode {
		return errors.New("an item must have keys such as group, dataId and type")
	}
	var a Attributes
	var group, dataID *string
	fields := append(a.fields(), field{"group", &group}, field{"dataId", &dataID})
	for pair := range slices.Chunk(item.Content, 2) {
		name, node := pair[0].Value, pair[1]
		if node.Kind == yaml.AliasNode {
			node = node.Alias
		}
		i := slices.IndexFunc(fields, func(f field) bool { return f.name == name })
		switch {
		case i < 0:
			m.warn(fmt.Sprintf("%s has the unknown key %.64q, which is ignored", m.name, name))
			continue
		case node.Kind != yaml.ScalarNode:
			return fmt.Errorf("%s must be a text. Put it in quotes", name)
		case *fields[i].value != nil:
			return fmt.Errorf("the item has %s twice. Begin each item with a dash", name)
		}
		text := node.Value
		if node.Tag == "!!binary" { // Nacos writes a text with control characters so
			if err := node.Decode(&text); err != nil {
				return err
			}
		}
		*fields[i].value = &text
	}
	if group == nil || dataID == nil || strings.TrimSpace(*group) == "" || strings.TrimSpace(*dataID) == "" {
		return errors.New("the item needs group and dataId")
	}
	if a.Type != nil {
		a.Type = Named(typeName(strings.TrimSpace(*a.Type)))
	}
	k := key{*group, *dataID}
	if _, twice := m.items[k]; twice {
		return fmt.Errorf("%s has a second item. Remove one", k)
	}
	m.items[k], m.order = a, append(m.order, k)
	return nil
}

func (m *metadata) warn(text string) {
	const most = 10
	if len(m.warnings) < most && !slices.Contains(m.warnings, text) {
		m.warnings = append(m.warnings, text)
	}
}

// newItem returns the item of a configuration in .metadata.yml.
func newItem(k key, a Attributes) ([]byte, error) {
	item := &yaml.Node{Kind: yaml.MappingNode}
	for _, f := range append([]field{{"group", new(&k.group)}, {"dataId", new(&k.dataID)}}, a.fields()...) {
		if *f.value == nil {
			continue
		}
		value := &yaml.Node{}
		value.SetString(**f.value)
		if strings.ContainsFunc(**f.value, func(r rune) bool { return !unicode.IsPrint(r) }) {
			value.Style = yaml.DoubleQuotedStyle // the only style that keeps every white space
		}
		item.Content = append(item.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: f.name}, value)
	}
	return yaml.Marshal([]*yaml.Node{item})
}

// oldLines returns the lines of a configuration in .meta.yml.
func oldLines(k key, a Attributes) []byte {
	var out []byte
	if a.App != nil && strings.TrimSpace(*a.App) != "" {
		// The format has no escapes, and a line end would begin the line of another configuration.
		out = fmt.Appendf(out, "%s.app=%s\r\n", oldKey(k), strings.NewReplacer("\r", " ", "\n", " ").Replace(*a.App))
	}
	if a.DataKey != nil && *a.DataKey != "" { // Nacos refuses a second = in a line
		out = fmt.Appendf(out, "%s.encryptedDataKey=%s\r\n", oldKey(k), strings.ReplaceAll(url.QueryEscape(*a.DataKey), "+", "%20"))
	}
	return out
}

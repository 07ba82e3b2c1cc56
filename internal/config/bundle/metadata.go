package bundle

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"

	"rollcall/internal/config/attribute"
	"rollcall/internal/text/printable"
	"rollcall/internal/text/textfile"
)

const (
	newMetadata = ".metadata.yml"
	oldMetadata = ".meta.yml"
	// longMetadata is a spelling of newMetadata that people use. Nacos does not read it.
	longMetadata = ".metadata.yaml"

	maxMetadataSize = 32 << 20
	// The YAML parser needs about 250 bytes for each value and 10 for each byte, so both are bounded by the number of
	// files. The spare amounts leave room for items without a file, and for an item whose texts are all punctuation.
	bytesPerFile  = 48 << 10
	spareBytes    = 1 << 20
	valuesPerFile = 27
	spareValues   = 40_000
	// maxPiece bounds the bytes that are parsed at once, and those that no item accounts for.
	maxPiece = 2 << 20
	// bytesPerItem is the space for the keys and comments of an item, or for its lines in the old format.
	bytesPerItem = 1 << 10
	// maxAliased bounds the bytes that aliases add.
	maxAliased = 2 << 20
	// maxItemName is above the length of every valid name. Results quote the names of items.
	maxItemName = 1 << 10
)

func isMetadata(name string) bool {
	return name == newMetadata || name == longMetadata || name == oldMetadata
}

// field is a value with its key in .metadata.yml, or with its column in a dump.
type field struct {
	name  string
	value **string
}

// itemFields returns the fields of an item of .metadata.yml, in the order of an export.
func itemFields(group, dataID, exported **string, of *Attributes) []field {
	fields := []field{{"group", group}, {"dataId", dataID}}
	for _, a := range attribute.All() {
		fields = append(fields, field{a.Key, a.Optional(of)})
	}
	return append(fields, field{"exported", exported})
}

// metadata is the content of either file.
type metadata struct {
	name     string // of the file
	order    []key
	items    map[key]Attributes // of the new format
	exported map[key]Exports
	lines    map[string]string // of the old format
	long     map[string]string // groups and data ids, by their [shortName]
	warnings []string

	values, aliased int // so far
	unused          int // bytes parsed so far, less those that the items account for
}

// lists reports whether the metadata has an item or a line for a configuration.
func (m *metadata) lists(k key) bool {
	a, listed := m.attributes(k)
	return listed && (m.items != nil || a != Attributes{})
}

// nameOf returns the group or data id that a folder or file stands for.
func (m *metadata) nameOf(file string) string { return cmp.Or(m.long[file], plainName(file)) }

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

// takeMetadata reads the metadata of the folder root, which has room for a number of files, and returns the
// other entries. The result has no name if there is none.
func takeMetadata(entries []entry, root string, files int) (*metadata, []entry, error) {
	for _, name := range []string{newMetadata, longMetadata, oldMetadata} {
		if i := slices.IndexFunc(entries, func(e entry) bool { return e.path == root+name && e.unfit == "" }); i >= 0 {
			first := entries[i]
			entries = slices.Delete(entries, i, i+1)
			for _, e := range entries {
				if e.path == first.path || e.path == root+longMetadata {
					return nil, nil, faultf(ErrMetadata, "it has metadata in both %s and %s. Remove one", first, e)
				}
			}
			m, err := readMetadata(first, files)
			return m, entries, err
		}
	}
	return &metadata{}, entries, nil
}

func readMetadata(e entry, files int) (*metadata, error) {
	perFile := bytesPerFile
	if e.base() == oldMetadata {
		perFile = bytesPerItem
	}
	raw, err := e.read(min(maxMetadataSize, spareBytes+perFile*min(files, maxMetadataSize/perFile)))
	if err != nil {
		return nil, err
	}
	m := &metadata{name: e.base()}
	if e.base() == oldMetadata {
		err = m.parseOld(raw)
	} else {
		err = m.parseNew(raw, spareValues+valuesPerFile*min(files, MaxFiles))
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
	text, err := textfile.DataFrom("it", bytes.NewReader(raw))
	if err != nil {
		return err
	}
	m.lines = map[string]string{}
	n := 0
	for line := range strings.SplitSeq(text, "\n") {
		n++
		if name, value, ok := strings.Cut(line, "="); ok {
			name, value = strings.TrimSpace(name), strings.TrimSpace(value)
			if first, twice := m.lines[name]; twice && first != value {
				return fmt.Errorf("line %d gives %.64q a second value. Remove one", n, name)
			}
			m.lines[name] = value
		} else if strings.TrimSpace(line) != "" {
			return fmt.Errorf("line %d has no =. Write lines such as DEFAULT_GROUP.app~yaml.app=shop", n)
		}
	}
	return nil
}

func tooManyValues() error {
	return faultf(ErrLimit, "it has too many values for the number of files. Remove unknown keys and the items that have no file, "+
		"or divide the configurations into several sets")
}

// parseNew takes all values but null as text, and refuses more than most of them. The parser handles byte order
// marks and line ends.
func (m *metadata) parseNew(raw []byte, most int) error {
	if hasTagDirective(raw) {
		return errors.New("it has a %TAG directive. Remove it")
	}
	m.items, m.exported, m.long = map[key]Attributes{}, map[key]Exports{}, map[string]string{}
	dash := append([]byte("\n"), itemStart.Find(raw[:min(len(raw), maxPiece)])...)
	for head, lines := "", 0; len(raw) > 0; head = "metadata:\n" {
		end := affordable(raw[:min(len(raw), maxPiece)], most)
		if end < len(raw) { // the signs may be within texts, so parse whole items first and count their values
			end = bytes.LastIndex(raw[:end], dash) + 1
			if end == 0 || len(dash) == 1 {
				return tooManyValues()
			}
		}
		piece := io.MultiReader(strings.NewReader(head), bytes.NewReader(raw[:end]))
		if err := m.parsePiece(piece, max(lines-1, 0), most); err != nil {
			return err
		}
		m.unused += end
		if m.unused > maxPiece {
			return tooManyValues()
		}
		lines, raw = lines+bytes.Count(raw[:end], []byte("\n")), raw[end:]
	}
	return nil
}

// hasTagDirective finds the prefix that the parser would copy for each tag. It skips the zeros of UTF-16.
func hasTagDirective(raw []byte) bool {
	return (bytes.Contains(raw, []byte("%TAG")) || bytes.Contains(raw, []byte("%\x00T"))) && tagDirective.Match(raw)
}

var tagDirective = regexp.MustCompile(`%\x00?T\x00?A\x00?G[\x00 \t]+!`)

var itemStart = regexp.MustCompile(`(?m)^ *- `)

// affordable returns the length of the beginning of raw that has at most most of the signs, of which the parser
// needs one for each value or comment.
func affordable(raw []byte, most int) int {
	for i, c := range raw {
		if strings.IndexByte(",:-?[{#", c) >= 0 {
			most--
		}
		if most < 0 {
			return i
		}
	}
	return len(raw)
}

func (m *metadata) parsePiece(piece io.Reader, linesBefore, most int) error {
	for documents := yaml.NewDecoder(piece); ; {
		var document yaml.Node
		switch err := documents.Decode(&document); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil && linesBefore > 0:
			return fmt.Errorf("counted from line %d: %w", linesBefore+1, err)
		case err != nil:
			return err
		}
		m.values += countValues(&document)
		if m.values > most {
			return tooManyValues()
		}
		if err := m.parseDocument(document.Content[0], linesBefore); err != nil {
			return err
		}
	}
}

func countValues(node *yaml.Node) int {
	n := 1
	for _, child := range node.Content {
		n += countValues(child)
	}
	return n
}

func (m *metadata) parseDocument(root *yaml.Node, linesBefore int) error {
	if root.Tag == "!!null" {
		return nil
	}
	if root.Kind != yaml.MappingNode || len(root.Content) != 2 || root.Content[0].Value != "metadata" ||
		root.Content[1].Kind != yaml.SequenceNode && root.Content[1].Tag != "!!null" {
		return fmt.Errorf("line %d: it must have the one key metadata, with a list of items", linesBefore+root.Line)
	}
	for _, item := range root.Content[1].Content {
		if err := m.parseItem(item); err != nil {
			return fmt.Errorf("line %d: %w", linesBefore+item.Line, err)
		}
	}
	return nil
}

func (m *metadata) parseItem(item *yaml.Node) error {
	if item.Kind != yaml.MappingNode {
		return errors.New("an item must have keys such as group, dataId and type")
	}
	var a Attributes
	var group, dataID, exported *string
	fields := itemFields(&group, &dataID, &exported, &a)
	for pair := range slices.Chunk(item.Content, 2) {
		name, node := pair[0].Value, pair[1]
		if node.Kind == yaml.AliasNode {
			node = node.Alias
			m.aliased += len(node.Value)
		}
		i := slices.IndexFunc(fields, func(f field) bool { return f.name == name })
		switch {
		case i < 0:
			m.warn(fmt.Sprintf("%s has the unknown key %.64q, which is ignored", m.name, name))
			continue
		case m.aliased > maxAliased:
			return faultf(ErrLimit, "its aliases stand for more than %d bytes. Write the values out", maxAliased)
		case node.Kind != yaml.ScalarNode:
			return fmt.Errorf("%s must be a text. Put it in quotes", name)
		case *fields[i].value != nil:
			return fmt.Errorf("the item has %s twice. Begin each item with a dash", name)
		}
		text := node.Value
		if node.Tag == "!!null" && name != "group" && name != "dataId" {
			text = ""
		}
		if node.Tag == "!!binary" { // Nacos writes a text with control characters so
			if err := node.Decode(&text); err != nil {
				return err
			}
		}
		*fields[i].value = &text
		m.unused -= 4 * min(len(text), bytesPerFile) // an escape has four bytes
	}
	if group == nil || dataID == nil || strings.TrimSpace(*group) == "" || strings.TrimSpace(*dataID) == "" {
		return errors.New("the item needs group and dataId")
	}
	for _, name := range []string{*group, *dataID} {
		if len(name) > maxItemName {
			return fmt.Errorf("the name %.64q has %d bytes, which is too long for a group or data id. Shorten it", name, len(name))
		}
		if 3*len(name) > maxFileName { // an escape has three bytes
			m.long[shortName(name)] = name
		}
	}
	if a.Type != nil {
		a.Type = Named(typeName(strings.TrimSpace(*a.Type)))
	}
	k := key{*group, *dataID}
	if _, twice := m.items[k]; twice {
		return fmt.Errorf("%s has a second item. Remove one", k)
	}
	m.unused -= bytesPerItem
	exports, err := parseExports(*cmp.Or(exported, new("")))
	m.items[k], m.exported[k], m.order = a, exports, append(m.order, k)
	return err
}

func (m *metadata) warn(text string) {
	const most = 10
	if len(m.warnings) < most && !slices.Contains(m.warnings, text) {
		m.warnings = append(m.warnings, text)
	}
}

// appendItem appends the item of a configuration in .metadata.yml.
func appendItem(out []byte, k key, a Attributes, exported Exports) ([]byte, error) {
	indent := "- "
	for _, f := range itemFields(new(&k.group), new(&k.dataID), new(Named(exported.String())), &a) {
		if *f.value == nil {
			continue
		}
		value, err := scalar(**f.value)
		if err != nil {
			return nil, err
		}
		out = append(out, indent+f.name+": "+value+"\n"...)
		indent = "  "
	}
	return out, nil
}

// scalar returns a text as a YAML value of one line. The library's encoder takes longer to start than a file takes to
// be read, so it gets only the texts that may need quotes.
func scalar(text string) (string, error) {
	switch {
	case text == "":
		return `""`, nil
	case isWords(text):
		return text, nil
	}
	return encodeScalar(text)
}

// isWords reports whether a text has only words, of which the first begins with a letter, and is no keyword of YAML.
func isWords(text string) bool {
	isLetter := func(r rune) bool { return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' }
	isOther := func(r rune) bool { return !isLetter(r) && (r < '0' || r > '9') && !strings.ContainsRune(" ._-;", r) }
	isText := func(keyword string) bool { return strings.EqualFold(text, keyword) }
	return isLetter(rune(text[0])) && !strings.HasSuffix(text, " ") && !strings.ContainsFunc(text, isOther) &&
		!slices.ContainsFunc([]string{"true", "false", "null"}, isText)
}

func encodeScalar(text string) (string, error) {
	value := &yaml.Node{}
	value.SetString(text)
	if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) || value.Tag == "!!binary" {
		value.Style = yaml.DoubleQuotedStyle // the only style that keeps every white space
	}
	line, err := yaml.Marshal(&yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{{Kind: yaml.ScalarNode, Value: "k"}, value}})
	return strings.TrimSuffix(strings.TrimPrefix(string(line), "k: "), "\n"), err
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

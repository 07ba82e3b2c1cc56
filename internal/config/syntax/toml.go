package syntax

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"
)

var firstByte = regexp.MustCompile(`U\+00[C-F][0-9A-F] '.'`)

// checkTOML uses the library's parser but not its decoder, which compares each
// key with all earlier ones and takes minutes for a large file.
func checkTOML(text string) *Error {
	if Cost("toml", text) == MaxCost {
		return &Error{Line: 1, Column: 1, Warning: true, Message: "the text has too many values to be checked"}
	}
	text = quotePlaceholders(text, blanks+`,=[]{}"'#`, skipTOML)
	doc := tomlDocument{text: text, keys: map[tomlKey]tomlEntry{}}
	doc.parser.Reset([]byte(text))
	for doc.parser.NextExpression() {
		var err *Error
		if node := doc.parser.Expression(); node.Kind == unstable.KeyValue {
			err = doc.assign(doc.table, node)
		} else {
			doc.table, err = doc.define(0, node)
		}
		if err != nil {
			return err
		}
	}
	parserErr, ok := errors.AsType[*unstable.ParserError](doc.parser.Error())
	if !ok {
		return nil
	}
	offset := endOf(text)
	if len(parserErr.Highlight) > 0 {
		offset = int(doc.parser.Range(parserErr.Highlight).Offset)
	}
	// The parser takes the first byte of a character for the character.
	found, _ := utf8.DecodeRuneInString(text[offset:])
	message := firstByte.ReplaceAllLiteralString(parserErr.Message, fmt.Sprintf("%#U", found))
	return errorAt(text, offset, message)
}

// tomlDocument holds the keys that a document has defined so far.
type tomlDocument struct {
	text   string
	parser unstable.Parser
	keys   map[tomlKey]tomlEntry
	tables int32 // the last number given to a table; the root has 0
	table  int32 // the table of the last header
}

type tomlKey struct {
	table int32
	name  string
}

type tomlEntry struct {
	table  int32 // the number of the table that the key names
	offset uint32
	kind   tomlKind
}

// tomlKind says how a key came to exist, which decides how it can be extended.
type tomlKind uint8

const (
	tomlValue  tomlKind = iota // a = 1
	tomlDotted                 // a in a.b = 1
	tomlParent                 // a in [a.b]
	tomlTable                  // [a]
	tomlArray                  // [[a]]
)

// define adds the key of a header or an assignment below a table, and returns
// the number of the table that the key names.
func (d *tomlDocument) define(table int32, node *unstable.Node) (int32, *Error) {
	var inner, last tomlKind
	switch node.Kind {
	case unstable.KeyValue:
		inner, last = tomlDotted, tomlValue
	case unstable.ArrayTable:
		inner, last = tomlParent, tomlArray
	default:
		inner, last = tomlParent, tomlTable
	}
	for parts := node.Key(); parts.Next(); {
		part, kind := parts.Node(), inner
		if parts.IsLast() {
			kind = last
		}
		key := tomlKey{table, string(part.Data)}
		entry, exists := d.keys[key]
		switch {
		case !exists, kind == tomlArray && entry.kind == tomlArray:
			d.tables++
			entry = tomlEntry{d.tables, part.Raw.Offset, kind}
		case entry.kind == tomlParent && (kind == tomlTable || kind == tomlDotted):
			entry.offset, entry.kind = part.Raw.Offset, kind
		case kind == tomlParent && entry.kind != tomlValue, kind == tomlDotted && entry.kind == tomlDotted:
		default:
			return 0, errorAt(d.text, int(part.Raw.Offset), duplicateKey(lineAt(d.text, int(entry.offset))))
		}
		d.keys[key], table = entry, entry.table
	}
	return table, nil
}

func (d *tomlDocument) assign(table int32, node *unstable.Node) *Error {
	if _, err := d.define(table, node); err != nil {
		return err
	}
	return d.value(node.Value())
}

// value checks the keys of inline tables, and the ranges of numbers and dates.
func (d *tomlDocument) value(node *unstable.Node) (err *Error) {
	switch node.Kind {
	case unstable.String, unstable.Bool:
	case unstable.Array:
		for items := node.Children(); err == nil && items.Next(); {
			err = d.value(items.Node())
		}
	case unstable.InlineTable:
		d.tables++
		for table, items := d.tables, node.Children(); err == nil && items.Next(); {
			err = d.assign(table, items.Node())
		}
	default:
		var decoded struct{ V any }
		if decodeErr := toml.Unmarshal(fmt.Appendf(nil, "V=%s", node.Data), &decoded); decodeErr != nil {
			err = errorAt(d.text, int(d.parser.Range(node.Data).Offset), strings.TrimPrefix(decodeErr.Error(), "toml: "))
		}
	}
	return err
}

// skipTOML returns the length of the comment or string at the start of rest.
func skipTOML(rest string) int {
	switch {
	case rest[0] == '#':
		comment, _, _ := strings.Cut(rest, "\n")
		return len(comment)
	case strings.HasPrefix(rest, `"""`), strings.HasPrefix(rest, "'''"):
		// Further quotes at the end belong to the string.
		return len(rest) - len(strings.TrimLeft(rest[quotedLength(rest, rest[:3]):], rest[:1]))
	case rest[0] == '"', rest[0] == '\'':
		return quotedLength(rest, rest[:1])
	}
	return 0
}

package syntax

import (
	"encoding/xml"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// xmlDeclaration takes any version and encoding: the text is decoded already,
// and both may be placeholders.
const xmlDeclaration = `^<\?xml\s+version\s*=\s*("[^"]*"|'[^']*')` +
	`(?:\s+encoding\s*=\s*(?:"[^"]*"|'[^']*'))?(?:\s+standalone\s*=\s*(?:"[^"]*"|'[^']*'))?\s*\?>`

// checkXML checks that text is well-formed. It does not look into a DOCTYPE
// beyond the names of its entities.
func checkXML(text string) *Error {
	var start int
	if declaration := regexp.MustCompile(xmlDeclaration).FindStringSubmatch(text); declaration != nil {
		start = len(declaration[0])
		if strings.Contains(declaration[1], "1.1") {
			// Version 1.1 allows references to control characters.
			text = strings.ReplaceAll(text, "&#", "__")
		}
	}
	err := parseXML(text, start)
	if err != nil {
		if plain := strings.Map(plainXMLName, text[start:]); plain != text[start:] && parseXML(plain, 0) == nil {
			return nil
		}
	}
	return err
}

// plainXMLName replaces the characters that XML allows in names and package xml
// may not: further colons, and those that the fifth edition added.
func plainXMLName(r rune) rune {
	const firstHan, hanCount = 0x4E00, 0x5000
	switch {
	case r == ':':
		return firstHan
	case r >= 0xF8 && r <= 0x1FFF, r == 0x200C, r == 0x200D, r == 0x203F, r == 0x2040,
		r >= 0x2070 && r <= 0x218F, r >= 0x2C00 && r <= 0x2FEF,
		r >= 0x3001 && r <= 0xD7FF, r >= 0xF900 && r <= 0xFFFD, r >= 0x10000 && r <= 0xEFFFF:
		return firstHan + r%hanCount
	}
	return r
}

// xmlDocument checks the rules that package xml leaves to its caller.
type xmlDocument struct {
	text     string
	entities map[string]string
	open     []xmlElement
	hasRoot  bool
	hasType  bool
}

type xmlElement struct {
	name   string
	offset int
}

func parseXML(text string, start int) *Error {
	doc := xmlDocument{text: text, entities: map[string]string{}}
	decoder := xml.NewDecoder(strings.NewReader(text[start:]))
	decoder.Entity = doc.entities
	for {
		from := start + int(decoder.InputOffset())
		token, err := decoder.RawToken()
		to := start + int(decoder.InputOffset())
		syntaxErr, isSyntax := errors.AsType[*xml.SyntaxError](err)
		switch {
		case isSyntax && strings.HasPrefix(syntaxErr.Msg, "unexpected EOF"):
			return errorAt(text, from, "the markup that starts here is not closed")
		case isSyntax && strings.HasPrefix(syntaxErr.Msg, "invalid character entity"):
			return errorAt(text, strings.LastIndexByte(text[:to], '&'), syntaxErr.Msg+"; write &amp; for &")
		case isSyntax:
			return errorAt(text, max(from, to-1), syntaxErr.Msg)
		case err != nil && from == len(text):
			return doc.end()
		case err != nil:
			return errorAt(text, from, misplacedDeclaration)
		}
		if err := doc.add(token, from, text[from:to]); err != nil {
			return err
		}
	}
}

const misplacedDeclaration = `the declaration must open the file and look like <?xml version="1.0" encoding="UTF-8"?>`

// add takes the next token, which stands at offset and is written as raw.
func (d *xmlDocument) add(token xml.Token, offset int, raw string) *Error {
	switch token := token.(type) {
	case xml.StartElement:
		if d.hasRoot && len(d.open) == 0 {
			return errorAt(d.text, offset, "a document has only one root element")
		}
		d.hasRoot = true
		d.open = append(d.open, xmlElement{xmlName(token.Name), offset})
		return d.attributes(token.Attr, offset, raw)
	case xml.EndElement:
		name := xmlName(token.Name)
		if len(d.open) == 0 {
			return errorAt(d.text, offset, fmt.Sprintf("</%s> closes no element", name))
		}
		last := d.open[len(d.open)-1]
		if last.name != name {
			return errorAt(d.text, offset, fmt.Sprintf("</%s> does not close <%s> of line %d", name, last.name, lineAt(d.text, last.offset)))
		}
		d.open = d.open[:len(d.open)-1]
	case xml.CharData:
		if visible := strings.TrimLeft(raw, blanks); len(d.open) == 0 && visible != "" {
			return errorAt(d.text, offset+len(raw)-len(visible), "text cannot stand outside the root element")
		}
	case xml.ProcInst:
		if strings.EqualFold(token.Target, "xml") {
			return errorAt(d.text, offset, misplacedDeclaration)
		}
	case xml.Directive:
		if d.hasRoot || d.hasType || !strings.HasPrefix(raw, "<!DOCTYPE") {
			return errorAt(d.text, offset, "<! starts only a comment, CDATA, or one DOCTYPE before the root element")
		}
		d.hasType = true
		d.declareEntities(string(token))
	}
	return nil
}

// attributes checks that the attributes of a tag differ and stand apart.
func (d *xmlDocument) attributes(attributes []xml.Attr, offset int, tag string) *Error {
	seen := make(map[xml.Name]bool, len(attributes))
	end := strings.IndexAny(tag, blanks)
	for _, attribute := range attributes {
		start := len(tag) - len(strings.TrimLeft(tag[end:], blanks))
		switch {
		case start == end:
			return errorAt(d.text, offset+start, "a space must separate attributes")
		case seen[attribute.Name]:
			return errorAt(d.text, offset+start, "the element already has the attribute "+xmlName(attribute.Name))
		}
		seen[attribute.Name] = true
		quote := start + strings.IndexAny(tag[start:], `"'`)
		end = quote + strings.IndexByte(tag[quote+1:], tag[quote]) + 2
	}
	return nil
}

// declareEntities makes the entities of a DOCTYPE known, each as empty. If it
// refers to declarations elsewhere, any entity may be among them.
func (d *xmlDocument) declareEntities(doctype string) {
	names, source := regexp.MustCompile(`<!ENTITY\s+(\S+)`), doctype
	if regexp.MustCompile(`^DOCTYPE\s+[^\s\[]+\s+(SYSTEM|PUBLIC)|<!ENTITY\s+%`).MatchString(doctype) {
		names, source = regexp.MustCompile(`&([^\s&;<]+);`), d.text
	}
	for match := names.FindStringSubmatchIndex(source); match != nil; match = names.FindStringSubmatchIndex(source) {
		d.entities[source[match[2]:match[3]]] = ""
		source = source[match[1]:]
	}
}

func (d *xmlDocument) end() *Error {
	switch {
	case !d.hasRoot:
		return errorAt(d.text, endOf(d.text), "the document has no root element")
	case len(d.open) > 0:
		last := d.open[len(d.open)-1]
		return errorAt(d.text, last.offset, fmt.Sprintf("<%s> is not closed", last.name))
	}
	return nil
}

func xmlName(name xml.Name) string {
	if name.Space == "" {
		return name.Local
	}
	return name.Space + ":" + name.Local
}

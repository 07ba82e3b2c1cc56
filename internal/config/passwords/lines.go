package passwords

import (
	"regexp"
	"slices"
	"strings"

	"rollcall/internal/config/jsoncomment"
)

// Lines returns the lines of a content with their line ends, and with [Mask] in place of each credential.
func Lines(content string) (lines []string) {
	s := scanner{anchors: secretAnchors(content), arguments: argumentsOf(content)}
	isJSON := jsonStart.MatchString(jsoncomment.Blank(content))
	if isJSON {
		content = maskJSON(content) // first, because the other masks are no valid JSON
	}
	content = maskArguments(content)
	code := content // without the comments of JSON; in other formats, // and /* are text
	if isJSON {
		code = jsoncomment.Blank(content)
	}
	for line := range strings.Lines(content) {
		var codeLine string
		codeLine, code, _ = strings.Cut(code, "\n")
		text := strings.TrimRight(line, "\r\n")
		lines = append(lines, s.maskCommented(text, strings.TrimRight(codeLine, "\r"))+line[len(text):])
	}
	return lines
}

// In reports whether a content seems to have a credential.
func In(content string) bool { return strings.Join(Lines(content), "") != content }

// WithoutCredentialsOf returns a message about a line of a content, counted from 1, without the words that [Lines]
// hides there.
func WithoutCredentialsOf(content string, line int, message string) string {
	plain := slices.Collect(strings.Lines(content))
	if line < 1 || line > len(plain) {
		return message
	}
	shown := word.FindAllString(Lines(content)[line-1], -1)
	hidden := make(map[string]bool)
	for _, w := range word.FindAllString(plain[line-1], -1) {
		hidden[w] = true
	}
	for _, w := range shown {
		delete(hidden, w)
	}
	return word.ReplaceAllStringFunc(message, func(w string) string {
		if hidden[w] {
			return Mask
		}
		return w
	})
}

// secretAnchors returns the anchors of YAML to which a suggestive key refers.
func secretAnchors(content string) map[string]bool {
	anchors := make(map[string]bool)
	if strings.Contains(content, ": *") {
		for _, m := range alias.FindAllStringSubmatch(content, -1) {
			anchors["&"+m[2]] = anchors["&"+m[2]] || isSuggestive(m[1])
		}
	}
	return anchors
}

// block is a key that encloses the line, and decides whether its values are masked.
type block struct {
	depth  int
	secret bool
}

// scanner masks one line after another.
type scanner struct {
	anchors      map[string]bool // see secretAnchors
	arguments    Arguments
	blocks       []block
	inSection    bool     // of TOML, with a suggestive name; or the comment is within such a key
	continued    bool     // the previous line is a masked value that ends in a backslash
	until        string   // ends the masked value of several lines that has begun; empty: none has
	followsEntry bool     // the previous line has a suggestive value, such as name: DB_PASSWORD
	inComment    bool     // this scanner reads only comments of JSON
	comments     *scanner // for the comments since the last line of JSON, or nil
}

var (
	// entry matches the beginning of a line with a key, also in a comment or a list.
	entry = regexp.MustCompile(`^[\s#!/;-]*(?:export\s+)?("[^"]*"|'[^']*'|[^\s"'<{:=][^\s:=]*)` +
		`(?:\s*=|\s*:(?:\s+|$|\b|["'\[{]))\s*`)
	// spacedEntry matches the key of a property that only a space separates from its value.
	spacedEntry = regexp.MustCompile(`^\s*([\w.-]+(\[\d+\])?)\s+`)
	section     = regexp.MustCompile(`^\[\[?[^\[\],]+\]\]?\s*$`)
	element     = regexp.MustCompile(`^\s*<([\w.:-]+)(?:[^<>]*[^<>/])?>\s*$`)
	alias       = regexp.MustCompile(`(\S+): \*(\S+)`)
	jsonStart   = regexp.MustCompile(`^\x{FEFF}?[\s\[]*(?:\{|\[\s*")`)
	word        = regexp.MustCompile(`[\pL\pN]+`)
	// structure matches a value or a line that only opens or closes a block.
	structure = regexp.MustCompile(`^(?:[\s\[\]{},]*|---|[|>][+\d-]*|\s*</?[\w.:-]+>)\s*$`)
)

// maskCommented masks a line, of which code is the part outside the comments of JSON. Comments have a scanner of
// their own, so that they neither end a block nor separate a key from its value.
func (s *scanner) maskCommented(line, code string) string {
	if code == line {
		s.comments = nil
		return s.mask(line)
	}
	if code = strings.TrimSpace(code); code != "" {
		s.comments = nil
		code = line[:len(line)-len(strings.TrimLeft(line, " \t"))] + code
		if masked := s.mask(code); masked != code {
			return masked
		}
	}
	if s.comments == nil {
		s.comments = &scanner{inComment: true, inSection: s.inSecret()}
	}
	return s.comments.mask(line)
}

// inSecret reports whether the enclosing key makes a value a credential.
func (s *scanner) inSecret() bool {
	if len(s.blocks) > 0 {
		return s.blocks[len(s.blocks)-1].secret
	}
	return s.inSection
}

func (s *scanner) mask(line string) string {
	body := strings.TrimLeft(line, " \t")
	indent := line[:len(line)-len(body)]
	if body == "" {
		return line
	}
	if s.continued || s.until != "" {
		s.continueValue(body)
		return indent + Mask
	}
	depth := len(indent)
	if strings.HasPrefix(body, "- ") { // YAML allows the items of a list at the depth of its key
		depth++
	}
	if !s.inComment && !strings.HasPrefix(body, "#") { // a comment can stand at any depth
		s.blocks = slices.DeleteFunc(s.blocks, func(outer block) bool { return outer.depth >= depth })
	}
	if section.MatchString(line) {
		s.inSection = isSuggestive(line)
		return line
	}

	key, value := split(line)
	key = strings.Trim(key, `"'`)
	secret := s.enter(depth, key, value, line)
	if structure.MatchString(value) {
		return line
	}
	if strings.Contains(value, "BEGIN") && strings.Contains(value, "PRIVATE KEY") && !strings.Contains(value, "END") {
		s.until = "END"
	}
	masked := maskValue(secret, key, value)
	if masked != value {
		s.beginValue(value)
	}
	return line[:len(line)-len(value)] + masked
}

// enter records the key of a line, and reports whether it makes the value a credential.
func (s *scanner) enter(depth int, key, value, line string) (secret bool) {
	secret = s.inSecret()
	isValue := key == "value" || strings.HasSuffix(key, ".value") || strings.HasPrefix(value, "<value>")
	isValueOfEntry := s.followsEntry && isValue
	isGatewayFilter := strings.Contains(key, "Request") && isSuggestive(value) // AddRequestHeader=X-Token, VALUE
	s.followsEntry = isSuggestive(value)
	anchor, _, _ := strings.Cut(value, " ")
	opensEntry := value == "" && strings.Contains(line, "<") && namesCredential(line)
	switch {
	case isValueOfEntry, isGatewayFilter, opensEntry, s.anchors[anchor], s.arguments.IsSecret(key, value):
		secret = true
	case !secret && !isSuggestive(key):
		return false
	default:
		secret = !describing.MatchString(key)
	}
	s.blocks = append(s.blocks, block{depth, secret})
	return secret
}

// split returns the key of a line, which may be empty, and the rest that may be secret.
func split(line string) (key, value string) {
	if m := element.FindStringSubmatch(line); m != nil {
		return m[1], ""
	}
	if m := entry.FindStringSubmatchIndex(line); m != nil {
		start := m[1]
		if strings.ContainsRune(`"'[{`, rune(line[start-1])) { // it belongs to the value
			start--
		}
		return line[m[2]:m[3]], line[start:]
	}
	if m := spacedEntry.FindStringSubmatch(line); m != nil {
		if isSuggestive(m[1]) || m[2] != "" {
			return m[1], line[len(m[0]):]
		}
	}
	// A colon before another sign may separate a key too, or be part of a URL.
	if key, rest, found := strings.Cut(line, ":"); found && isSuggestive(key) && !strings.ContainsAny(key, `<"'={`) {
		return key, rest
	}
	return "", strings.TrimPrefix(strings.TrimLeft(line, " \t"), "- ")
}

// beginValue notes whether a masked value goes on in the next line.
func (s *scanner) beginValue(value string) {
	s.continued = strings.HasSuffix(value, `\`)
	for _, quotes := range []string{`"""`, `'''`} {
		if strings.Count(value, quotes) == 1 {
			s.until = quotes
		}
	}
}

func (s *scanner) continueValue(line string) {
	s.continued = strings.HasSuffix(line, `\`)
	if strings.Contains(line, s.until) {
		s.until = ""
	}
}

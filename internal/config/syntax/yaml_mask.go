package syntax

import (
	"iter"
	"regexp"
	"strings"
	"unicode/utf8"
)

var yamlMasks = strings.NewReplacer( //nolint:gochecknoglobals // it is constant
	// Escapes of surrogates become escapes of private characters.
	`\uD`, `\uE`, `\ud`, `\ue`, `\U0000D`, `\U0000E`, `\U0000d`, `\U0000e`,
	// SnakeYAML reads a lone dash in a flow collection as text.
	"-,", "－,", "-]", "－]", "-}", "－}",
	// Only YAML 1.1 ends a line at these, and no editor does.
	"\u0085", "\uE085", "\u2028", "\uE028", "\u2029", "\uE029",
)

// maskYAML replaces what is valid but unknown to the parser. Every visible
// character keeps its line and column, and different keys stay different.
func maskYAML(text string) string {
	var out strings.Builder
	out.Grow(len(text))
	for line := range strings.Lines(maskYAMLAnchors(maskYAMLDirectives(text))) {
		out.WriteString(maskYAMLTabs(line))
	}
	return yamlMasks.Replace(out.String())
}

// maskYAMLPlaceholders gives the indicators in placeholders their full-width
// forms. ": " and " #" keep their meaning.
func maskYAMLPlaceholders(text string) string {
	if !strings.ContainsAny(text, "$@") {
		return text
	}
	ends, end := placeholders(text), 0
	var out strings.Builder
	out.Grow(len(text))
	for i, r := range text {
		end = max(end, int(ends[i]))
		if i < end && (strings.ContainsRune("@{}[],?", r) || r == ':' && text[i+1] != ' ') {
			r += '！' - '!'
		}
		out.WriteRune(r)
	}
	return out.String()
}

// maskYAMLTabs replaces the tabs of a line that do not indent.
func maskYAMLTabs(line string) string {
	if !strings.Contains(line, "\t") {
		return line
	}
	rest := strings.TrimLeft(line, " \t")
	indent := line[:len(line)-len(rest)]
	switch {
	case rest == "" || rest == "\n":
		return rest
	case rest[0] == '#':
		return strings.ReplaceAll(line, "\t", " ")
	}
	return indent + strings.ReplaceAll(rest, "\t", " ")
}

// maskYAMLDirectives turns versions and unknown directives into comments.
func maskYAMLDirectives(text string) string {
	if !strings.HasPrefix(text, "%") && !strings.Contains(text, "\n%") {
		return text
	}
	return regexp.MustCompile(`(?m)^%.*\n(?:%.*\n|[ \t]*(?:#.*)?\n)*---`).ReplaceAllStringFunc(text, func(prologue string) string {
		var out strings.Builder
		for line := range strings.Lines(prologue) {
			if line[0] == '%' && strings.Fields(line)[0] != "%TAG" {
				line = "#" + line[1:]
			}
			out.WriteString(line)
		}
		return out.String()
	})
}

// maskYAMLAnchors spells the names of anchors and aliases in ASCII. It looks for a spelling that no other name has.
func maskYAMLAnchors(text string) string {
	const letters = 26
	owners := make(map[string]string) // by spelling
	for _, word := range anchorWords(text) {
		owners[anchorName(word)] = anchorName(word)
	}
	var out strings.Builder
	copied := 0
	for start, word := range anchorWords(text) {
		spelled := word
		for shift := range rune(letters) {
			spelled = strings.Map(func(r rune) rune {
				if r < utf8.RuneSelf {
					return r
				}
				return 'a' + (r+shift)%letters
			}, word)
			if owner, taken := owners[anchorName(spelled)]; !taken || owner == anchorName(word) {
				owners[anchorName(spelled)] = anchorName(word)
				break
			}
		}
		out.WriteString(text[copied:start])
		out.WriteString(spelled)
		copied = start + len(word)
	}
	return out.String() + text[copied:]
}

// anchorSeparators end the name of an anchor or alias.
const anchorSeparators = blanks + ",[]{}"

// anchorWords yields the words that begin with & or *, without that character, and their offsets.
func anchorWords(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for start := 0; start < len(text); {
			end := start + lengthBefore(text[start:], anchorSeparators)
			if (text[start] == '&' || text[start] == '*') && !yield(start+1, text[start+1:end]) {
				return
			}
			start = end + 1
		}
	}
}

// anchorName leaves out the colon of a key that follows a name.
func anchorName(word string) string { return word[:lengthBefore(word, ":")] }

// spaceYAML adds the spaces that the parser needs and SnakeYAML does not: before
// a colon that ends an anchor, after a colon and as indentation in a flow
// collection, and if comments is set, between a quote or bracket and a comment.
// It guesses where collections start.
func spaceYAML(text string, comments bool) string {
	text = regexp.MustCompile(`((?:^|\s)&[^\s:]+)(:\S)`).ReplaceAllString(text, "$1 $2")
	if comments {
		text = regexp.MustCompile(`(["'\[\]{},])#`).ReplaceAllString(text, "$1 #")
	}
	opening := regexp.MustCompile(`^ *(?:- +)*(?:(?:"[^"]*"|'[^']*'|[^#"'\[{](?:[^#]|\S#)*?)\s*:\s+)??(?:[&!]\S* +)*[\[{]`)
	var out strings.Builder
	var depth, indent int
	for i, length := 0, 0; i < len(text) && out.Len() < 2*len(text)+LargeText; i += length {
		rest := text[i:]
		length = 1
		switch c := rest[0]; {
		case depth == 0:
			length = min(lengthBefore(rest, "\n")+1, len(rest))
			if indent = len(opening.FindString(rest[:length])); indent > 0 {
				depth, length = 1, indent
			}
		case (c == '"' || c == '\'') && strings.IndexByte(blanks+",:[{'", text[i-1]) >= 0:
			length = quotedLength(rest, rest[:1])
		case c == '#' && strings.IndexByte(blanks, text[i-1]) >= 0:
			length = lengthBefore(rest, "\n")
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			if depth--; depth == 0 {
				length = lengthBefore(rest, "\n")
			}
		}
		out.WriteString(rest[:length])
		switch {
		case depth == 0 && i+length == len(text):
			return out.String()
		case depth > 0 && rest[0] == '\n':
			out.WriteString(strings.Repeat(" ", indent))
		case depth > 0 && (strings.HasPrefix(rest, ":[") || strings.HasPrefix(rest, ":{")):
			out.WriteByte(' ')
		}
	}
	return text
}

// unspacedColumn returns the column in text of a position in the result of [spaceYAML].
func unspacedColumn(text, spaced string, line, column int) int {
	start, _ := offsetOf(spaced, line, 1)
	end, _ := offsetOf(spaced, line, column)
	offset, _ := offsetOf(text, line, 1)
	for _, c := range []byte(spaced[start:end]) {
		if offset < len(text) && text[offset] == c {
			offset++
		}
	}
	return errorAt(text, offset, "").Column
}

// lengthBefore returns the length of the start of text that has none of stops.
func lengthBefore(text, stops string) int {
	if i := strings.IndexAny(text, stops); i >= 0 {
		return i
	}
	return len(text)
}

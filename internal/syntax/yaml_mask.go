package syntax

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// maskYAML replaces what is valid but unknown to the parser. Every visible
// character keeps its line and column, and different keys stay different.
func maskYAML(text string) string {
	var out strings.Builder
	out.Grow(len(text))
	for line := range strings.Lines(maskYAMLPlaceholders(maskYAMLAnchors(maskYAMLDirectives(text)))) {
		out.WriteString(maskYAMLTabs(line))
	}
	return strings.NewReplacer(
		// Escapes of surrogates become escapes of private characters.
		`\uD`, `\uE`, `\ud`, `\ue`,
		// SnakeYAML reads a lone dash in a flow collection as text.
		"-,", "－,", "-]", "－]", "-}", "－}",
		// Only YAML 1.1 ends a line at these, and no editor does.
		"\u0085", "\uE085", "\u2028", "\uE028", "\u2029", "\uE029",
	).Replace(out.String())
}

// maskYAMLPlaceholders gives the indicators in placeholders their full-width
// forms. ": " and " #" keep their meaning, because Spring parses a file before
// it replaces placeholders.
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
	rest := strings.TrimLeft(line, " \t")
	indent := line[:len(line)-len(rest)]
	switch {
	case rest == "" || rest == "\n":
		return rest
	case rest[0] == '#':
		return strings.ReplaceAll(line, "\t", " ")
	case strings.Contains(rest, "\t"):
		return indent + strings.ReplaceAll(rest, "\t", " ")
	}
	return line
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

// maskYAMLAnchors spells the names of anchors and aliases in ASCII.
func maskYAMLAnchors(text string) string {
	inName, previous := false, ' '
	return strings.Map(func(r rune) rune {
		const separators = blanks + ",[]{}"
		inName = !strings.ContainsRune(separators, r) && (inName || (r == '&' || r == '*') && strings.ContainsRune(separators, previous))
		if previous = r; inName && r >= utf8.RuneSelf {
			return 'a' + r%26
		}
		return r
	}, text)
}

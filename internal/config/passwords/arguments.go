package passwords

import (
	"regexp"
	"strings"
)

// A credential can be the item of a list that follows its flag, as in a command. This file finds such an argument when
// a line break or a tag of XML separates the two. maskInner finds it after a space or a comma.

const (
	// flagName matches a flag such as --db[0].password.
	flagName = `-[\w.\[\]-]*\w`
	tagName  = `[\w.:-]+`
	// itemEnd and itemStart match the signs around the items of a list. The group is a dash of YAML, or a tag.
	itemEnd   = `^(?:\\?["'])?(?:\s*/>|\s*</` + tagName + `>)?`
	itemStart = `(?:(-\s|<` + tagName + `[^<>]*?\svalue=|<` + tagName + `[^<>]*>)\s*)?`
)

var (
	// argumentName matches a flag, or a key of JSON at the end of a line. maskJSON stops at the first syntax error.
	argumentName = regexp.MustCompile(`\B(` + flagName + `)|"([^"]+)"\s*:\s*$`)
	// gap matches what separates that name from the next item. Its first group is the last comma or backslash.
	gap = regexp.MustCompile(itemEnd + `(?:\s(?:#|//).*|(?s:<!--.*?(?:-->|$))|\s|(,|\\\r?\n))*` + itemStart)
	// commentedGap is gap for a list that is itself commented out.
	commentedGap = regexp.MustCompile(itemEnd + `(?:[\s#]|<!--|-->|(,|\\\r?\n))*` + itemStart)
	commentLine  = regexp.MustCompile(`^\s*(?:#|<!--)`)
	// formerItem matches an item that is commented out within a gap, such as the previous password.
	formerItem = regexp.MustCompile(`(<` + tagName + `[^<>]*>)[^<\s][^<\r\n]*|(# *- +)[^\r\n]+`)

	// nextFlag matches an item that is another flag. A password, too, can begin with a dash.
	nextFlag = regexp.MustCompile(`^["']?-(?:-|\w(?:["',<\]\s]|$))`)
	// nextKey and nextTag must stay in the text, because they decide about the values below them.
	nextKey = regexp.MustCompile(`^(?:[\w.-]+:(?:\s|$)|"[^"\n]*"\s*:)`)
	nextTag = regexp.MustCompile(`^</?` + tagName + `[\s/>]`)
	// argument matches a value in quotes, in an element, or up to the end of a line that is not continued.
	argument = regexp.MustCompile(`^(?:(` + quoted + `)(?:[\s,;}\]/>]|$)|(.*?)</|((?:.*\S\\\r?\n)*[^\r\n]*))`)
	lineText = regexp.MustCompile(`\S[^\r\n]*`)
)

// maskArguments masks the item that follows each name of a credential, and keeps the number of lines.
func maskArguments(content string) string {
	var out strings.Builder
	copied := 0
	offset := 0
	for line := range strings.Lines(content) {
		ends := endsOfSecretNames(line)
		separator := gap
		if len(ends) > 0 && commentLine.MatchString(line) {
			separator = commentedGap
		}
		for _, end := range ends {
			end += offset
			// Skip a flag in text that is already handled. Searching that text again would take quadratic time.
			if end < copied {
				continue
			}
			start, length := findArgument(content, end, separator)
			out.WriteString(content[copied:end])
			out.WriteString(formerItem.ReplaceAllString(content[end:start], "${1}${2}"+Mask))
			copied = start + length
			out.WriteString(maskEachLine(content[start:copied]))
		}
		offset += len(line)
	}
	return out.String() + content[copied:]
}

func maskEachLine(value string) string {
	if noValue.MatchString(bareOf(value)) {
		return value
	}
	return lineText.ReplaceAllLiteralString(value, Mask)
}

func endsOfSecretNames(line string) (ends []int) {
	if !isSuggestive(line) { // saves time
		return nil
	}
	line = strings.TrimRight(line, " \t\r\n")
	for _, m := range argumentName.FindAllStringSubmatchIndex(line, -1) {
		if isSecretName(line[max(m[2], m[4]):max(m[3], m[5])]) {
			ends = append(ends, m[1])
		}
	}
	return ends
}

// findArgument returns the item that follows a name which ends at an offset. Its length is 0 if there is none.
func findArgument(content string, offset int, separator *regexp.Regexp) (start, length int) {
	m := separator.FindStringSubmatch(content[offset:])
	between := m[0]
	comma := m[1]
	opener := m[2]
	start = offset + len(between)
	rest := content[start:]
	switch {
	case !strings.ContainsAny(between, "\n<"), rest == "", nextFlag.MatchString(rest), nextKey.MatchString(rest):
		return start, 0
	case strings.HasPrefix(opener, "-"):
		before := content[:offset+strings.LastIndex(between, opener)]
		return start, lengthOfItem(rest, len(before)-strings.LastIndex(before, "\n")-1)
	case nextTag.MatchString(rest), opener == "" && strings.ContainsAny(rest[:1], "[]{}"):
		return start, 0
	case opener+comma == "" && entry.MatchString(rest): // the flag was the value of a property
		return start, 0
	}
	at := argument.FindStringSubmatchIndex(rest)
	return start, max(at[3], at[5], at[7])
}

// lengthOfItem returns the length of the item of YAML with which a text begins, from the column of its dash.
func lengthOfItem(text string, column int) (length int) {
	for line := range strings.Lines(text) {
		indent := len(line) - len(strings.TrimLeft(line, " \t"))
		isOutside := indent <= column && strings.TrimSpace(line) != ""
		if length > 0 && isOutside {
			break
		}
		length += len(line)
	}
	return length
}

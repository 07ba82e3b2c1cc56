// Package syntax finds the first syntax error in the contents of a
// configuration.
//
// A text passes if its format's specification or the usual reader in Java
// accepts it. Placeholders such as ${x} and @x@ pass where a value can stand.
// The package builds no values, expands no alias or entity, reads nothing but
// its argument, and starts no goroutine.
package syntax

import (
	"fmt"
	"path"
	"strings"
	"unicode/utf8"
)

// Error is a syntax error. Line and Column count from 1, Column in characters
// and without a byte order mark. Message may quote the contents, so it is for
// the author only and must stay out of logs, events and the audit.
type Error struct {
	Format       string
	Line, Column int
	Message      string
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s, line %d, column %d: %s", e.Format, e.Line, e.Column, e.Message)
}

// FormatOf returns "yaml", "json", "xml", "toml" or "properties", or "" for a
// configuration that is not checked. A type other than "", "text" and "unset"
// decides, and otherwise the extension of the name. Case does not matter.
func FormatOf(configType, name string) string {
	format := strings.ToLower(strings.TrimSpace(configType))
	if format == "" || format == "text" || format == "unset" {
		format = strings.ToLower(strings.TrimPrefix(path.Ext(name), "."))
	}
	if format == "yml" {
		return "yaml"
	}
	if checkerOf(format) == nil {
		return ""
	}
	return format
}

// Check returns the first error in content, or nil if it is valid or format is
// not one that FormatOf returns.
func Check(format, content string) *Error {
	check := checkerOf(format)
	if check == nil {
		return nil
	}
	text := strings.TrimPrefix(content, "\uFEFF")
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	err := check(text)
	if err != nil {
		err.Format = format
		err.Message = shorten(err.Message)
	}
	return err
}

// checkerOf returns the check of a format, which takes a text without a byte
// order mark and with \n for each line end.
func checkerOf(format string) func(text string) *Error {
	switch format {
	case "yaml":
		return checkYAML
	case "json":
		return checkJSON
	case "xml":
		return checkXML
	case "toml":
		return checkTOML
	case "properties":
		return checkProperties
	}
	return nil
}

// errorAt returns an error at a byte offset of text.
func errorAt(text string, offset int, message string) *Error {
	before := text[:max(0, min(offset, len(text)))]
	line := before[strings.LastIndexByte(before, '\n')+1:]
	return &Error{Line: strings.Count(before, "\n") + 1, Column: utf8.RuneCountInString(line) + 1, Message: message}
}

// shorten bounds a message, since parsers quote names of any length.
func shorten(message string) string {
	const limit = 240
	if len(message) > limit {
		message = message[:limit] + "..."
	}
	return strings.ToValidUTF8(message, "")
}

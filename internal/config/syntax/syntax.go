// Package syntax finds the first syntax error in the contents of a
// configuration, and flattens them into keys.
//
// A text passes if its format's specification or its loader in Spring accepts
// it; the tables in testdata record what those loaders do. Valid YAML that
// Spring Boot cannot load gets a warning, because other programs read it. There
// are two exceptions, both errors: a tab that SnakeYAML refuses, which the author
// cannot see, and text after the first JSON value, which Spring ignores.
//
// Placeholders such as ${x} and @x@ pass where a value can stand. In YAML they
// get a warning where they break the text, because Spring parses it before it
// replaces them.
//
// A check expands no alias or entity. The package reads nothing but its argument,
// and starts no goroutine. Time and memory grow in proportion to the text.
package syntax

import (
	"context"
	"fmt"
	"path"
	"strings"
	"unicode/utf8"

	"rollcall/internal/config/passwords"
	"rollcall/internal/text/printable"
)

const blanks = " \t\n"

// LargeText is the size in bytes above which a check is expensive: a parser can
// need a hundred times the size of its input.
const LargeText = 64 << 10

// Error is a syntax error. Line and Column count from 1, Column in characters
// and without a byte order mark. Message may quote the contents, so it is for
// the author only and must stay out of logs, events and the audit.
type Error struct {
	Format       string
	Line, Column int
	Message      string
	Warning      bool // Spring Boot cannot load the YAML, but other programs may: no reason to refuse it
	Template     bool // with Warning: no parser reads the YAML before its placeholders are replaced
}

func (e *Error) Error() string { return e.Place() + ": " + e.Message }

// Place returns the format, the line and the column, which may be logged. It
// completes the words "not valid".
func (e *Error) Place() string {
	format := e.Format
	if e.Warning {
		format += " for Spring Boot"
	}
	return fmt.Sprintf("%s, line %d, column %d", format, e.Line, e.Column)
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
	if checkerOf(context.Background(), format) == nil {
		return ""
	}
	return format
}

// Check returns the first error in content, or else its first warning. It
// returns nil if there is neither, or format is not one that FormatOf returns.
// Of a YAML text with more than 300,000 entries, or 100,000 in flow style, it
// checks only the start.
func Check(format, content string) *Error {
	fault, _ := CheckContext(context.Background(), format, content)
	return fault
}

// CheckContext is [Check] that fails with the error of ctx. That interrupts the
// YAML parser; the others are fast.
func CheckContext(ctx context.Context, format, content string) (*Error, error) {
	check := checkerOf(ctx, format)
	if check == nil {
		return nil, nil
	}
	// The encoding is not a matter of syntax.
	text := strings.ToValidUTF8(strings.TrimPrefix(content, "\uFEFF"), "x")
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	fault := check(text)
	if fault == nil || ctx.Err() != nil {
		return nil, ctx.Err()
	}
	fault.Format = format
	fault.Message = shorten(passwords.WithoutCredentialsOf(text, fault.Line, fault.Message)) // pipelines log it
	return fault, nil
}

// checkerOf returns the check of a format, which takes a text without a byte
// order mark and with \n for each line end.
func checkerOf(ctx context.Context, format string) func(text string) *Error {
	switch format {
	case "yaml":
		return func(text string) *Error { return checkYAML(ctx, text) }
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
	return &Error{Line: lineAt(before, len(before)), Column: utf8.RuneCountInString(line) + 1, Message: message}
}

func lineAt(text string, offset int) int {
	return strings.Count(text[:offset], "\n") + 1
}

// endOf returns the offset after the last visible character of text.
func endOf(text string) int {
	return len(strings.TrimRight(text, blanks))
}

// shorten bounds a message, since parsers quote names of any length.
func shorten(message string) string { return strings.ToValidUTF8(printable.Clip(message, 240), "") }

func duplicateKey(firstLine int) string {
	return fmt.Sprintf("the key is already defined in line %d", firstLine)
}

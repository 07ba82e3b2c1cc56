// Package contents has the rules for the content of a configuration that the nodes enforce, and that commands apply
// before they call a node.
package contents

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"rollcall/naming"
)

// Types returns the formats that clients know.
func Types() []string {
	return []string{"text", "json", "xml", "yaml", "html", "properties", "toml", "unset"}
}

// MaxSize is the size of the largest content in bytes.
const MaxSize = 2 << 20

// CheckSize rejects content that is larger than [MaxSize].
func CheckSize(content string) error {
	if len(content) > MaxSize {
		return invalid("content has %d bytes: the limit is %d. Divide it into several configurations", len(content), MaxSize)
	}
	return nil
}

// MaxPacked is the size of the largest content after [Compress].
const MaxPacked = 1<<20 - 4<<10

// CheckText rejects content that is too large, blank or not UTF-8.
func CheckText(content string) error {
	if err := CheckSize(content); err != nil {
		return err
	}
	if strings.TrimSpace(content) == "" {
		return &naming.InvalidError{
			Fault: naming.FaultValue, Field: "content", Rule: naming.RuleRequired, Value: content, Text: "content is blank: give it a value",
		}
	}
	if !utf8.ValidString(content) {
		const predicate = "is not UTF-8. Convert it, for example with iconv"
		return &naming.InvalidError{Fault: naming.FaultValue, Field: "content", Text: "content " + predicate, Predicate: predicate}
	}
	return nil
}

// Check rejects content that no node would publish, whatever its syntax.
func Check(content string) error {
	if err := CheckText(content); err != nil {
		return err
	}
	if size := len(Compress([]byte(content))); size > MaxPacked {
		return TooLarge(size, MaxPacked)
	}
	return nil
}

// TooLarge returns the error for a content whose compressed size exceeds a limit.
func TooLarge(size, limit int) error {
	return invalid("content has %d bytes after compression: the limit is %d. Divide it into several configurations", size, limit)
}

func invalid(format string, args ...any) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: "content", Text: fmt.Sprintf(format, args...)}
}

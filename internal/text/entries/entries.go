package entries

import (
	"bytes"
	"fmt"
)

// Free is the number of entries that a request of any size may have.
const Free = 10_000

const (
	entryBytes = 16      // of a request, for each further entry
	maxEntries = 250_000 // above the listeners of one connection
	maxFields  = 64      // further keys of an object are the entries of a map
	maxDepth   = 10_000  // of encoding/json, which refuses deeper input before it decodes
)

// Error reports a request with too many entries.
type Error struct{ Count, Limit int }

// Error has the number of entries and the limit.
func (e *Error) Error() string {
	return fmt.Sprintf("it has %d entries in lists and maps, and the limit for its size is %d", e.Count, e.Limit)
}

// Check returns an [*Error] for JSON with too many entries. It leaves errors of syntax to the decoder.
func Check(json []byte) error { return CheckUnpacked(json, len(json)) }

// CheckUnpacked is [Check] for JSON that took sentBytes in the request.
func CheckUnpacked(json []byte, sentBytes int) error {
	limit := Limit(sentBytes)
	// Each counted entry has a comma, so two cheap upper bounds spare most requests the scan.
	if len(json) <= limit || bytes.Count(json, []byte{','}) <= limit {
		return nil
	}
	if n := countEntries(json); n > limit {
		return &Error{n, limit}
	}
	return nil
}

// Limit returns the number of entries that a text of this size may have.
func Limit(sentBytes int) int { return min(Free+sentBytes/entryBytes, maxEntries) }

// MinBytes returns the size that a request needs for the entries of this JSON.
func MinBytes(json []byte) int { return max(countEntries(json)-Free, 0) * entryBytes }

// countEntries estimates how many list elements and map entries decoding would allocate, by the commas between them.
// The first [maxFields] commas of an object are taken to separate struct fields, and are not counted.
func countEntries(json []byte) (n int) {
	fields := make([]uint8, 1, 32) // for each open list or object, how many more commas are between fields
	inString := false
	for at := 0; at < len(json) && len(fields) <= maxDepth+1; at++ {
		switch c, top := json[at], len(fields)-1; {
		case c == '\\':
			at++
		case c == '"':
			inString = !inString
		case inString:
		case c == '[':
			fields = append(fields, 0)
		case c == '{':
			fields = append(fields, maxFields)
		case c == ']', c == '}':
			fields = fields[:max(top, 1)]
		case c == ',' && fields[top] > 0:
			fields[top]--
		case c == ',':
			n++
		}
	}
	return n
}

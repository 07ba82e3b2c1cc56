// Package approval has the setting by which a namespace requires a second person for its changes. The store of
// configurations enforces it, and package proposal has the use cases.
package approval

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rollcall/consistency"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
)

// Setting is the record of a namespace. A namespace without approval has no record.
type Setting struct {
	Approvers string `json:"approvers"`                // a role
	Except    string `json:"approvalExcept,omitempty"` // groups, separated by commas
	Version   uint64 `json:"-"`                        // of the record; 0: approval is off
}

// Key names the record of a namespace.
func Key(namespace string) consistency.RecordKey {
	return consistency.RecordKey{Collection: consistency.CollectionApproval, Name: namespace}
}

// Read decodes a record. One that this program cannot read requires approval, without any excepted group.
func Read(r consistency.Record) Setting {
	if r.Version == 0 {
		return Setting{}
	}
	s := Setting{Version: r.Version}
	_ = json.Unmarshal(r.Value, &s)
	return s
}

// Covers reports whether changes of a configuration of the namespace need approval.
func (s Setting) Covers(k naming.ServiceKey) bool { return s.Version != 0 && !Exempt(k, s.Except) }

// Exempt reports whether a configuration needs no approval in a namespace with some excepted groups.
func Exempt(k naming.ServiceKey, except string) bool {
	return quirks.WrittenByDubbo(k) || slices.Contains(strings.Split(except, ","), k.Group)
}

// RequiredError refuses a change that can only be proposed. It is a [*naming.InvalidError] too, because Nacos clients
// answer a refused permission by logging in again.
type RequiredError struct {
	Namespace, Approvers string
	Config               naming.ServiceKey
	// Advice is the next step for a change that cannot be proposed as it is; empty: it can.
	Advice string
}

func (e *RequiredError) Error() string {
	const propose = "Propose the change in the Rollcall console, or add --propose and --note to the rollcall command"
	advice := cmp.Or(e.Advice, propose)
	return fmt.Sprintf("changes in %s need approval by a member of %s. %s", e.Namespace, e.Approvers, advice)
}

// Unwrap returns the [*naming.InvalidError].
func (e *RequiredError) Unwrap() error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: "namespace", Value: e.Namespace, Text: e.Error()}
}

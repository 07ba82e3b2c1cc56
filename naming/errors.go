package naming

import "strings"

// Fault is the class of an invalid request. Front ends derive the status, the code and the format
// of the answer from it.
type Fault uint8

// The faults. Nodes exchange these numbers: add new ones at the end.
const (
	FaultParam            Fault = iota // invalid name, address or size
	FaultMissing                       // missing required value
	FaultInstance                      // instance with contradictory values
	FaultWeight                        // weight out of range
	FaultMetadata                      // invalid format of metadata
	FaultValue                         // invalid format of another value
	FaultSelector                      // invalid format of a selector
	FaultKind                          // ephemeral instance for a persistent service, or the reverse
	FaultServiceUnknown                // unknown service
	FaultServiceExists                 // the service already exists
	FaultServiceNotEmpty               // the service still has instances
	FaultInstanceUnknown               // unknown instance to change
	FaultResourceUnknown               // unknown resource to show
	FaultCatalogUnknown                // unknown service or cluster to list
	FaultHealthMissing                 // missing health
	FaultHealthChecked                 // health that a check sets, not an operator
	FaultNamespace                     // invalid namespace
	FaultNamespaceUnknown              // unknown namespace
	FaultNamespaceExists               // the namespace already exists
	FaultState                         // unknown node state
	FaultMediaType                     // unsupported media type
	FaultAccount                       // user, role or permission that does not fit
	FaultOther                         // any other error in the request
)

// Rule is the kind of check that a field has failed. Rule and field together identify a check.
type Rule string

// The rules. Nodes exchange these texts: do not change them.
const (
	RuleRequired   Rule = "required"   // the value is missing or blank
	RuleLength     Rule = "length"     // the value is too long; Detail is the limit
	RuleCount      Rule = "count"      // the list has too many elements; Detail is the limit
	RuleQuota      Rule = "quota"      // the request exceeds a limit that the operator has set
	RuleCharacters Rule = "characters" // the value has a character that is not allowed
	RuleBlanks     Rule = "blanks"     // the value is valid without the blanks around it
	RuleNumber     Rule = "number"     // the value is no number
	RuleRange      Rule = "range"      // the number is too small or too large
	RuleFormat     Rule = "format"     // the value has another syntax error
	RuleUnknown    Rule = "unknown"    // the value names nothing that exists
	RuleEmpty      Rule = "empty"      // the same, in a service without instances
	RuleExists     Rule = "exists"     // the value names something that exists already
	RuleReserved   Rule = "reserved"   // only the server or another client may change this
	RuleConflict   Rule = "conflict"   // the value contradicts stored data or another value
	RuleSwitch     Rule = "switch"     // the switch in Field takes only the values in Detail
	RuleNoEffect   Rule = "no-effect"  // the switch in Field has no effect
)

// InvalidError is returned for an invalid request, which has changed nothing. Text is complete by
// itself. The fields after it let a front end write the sentence of its own protocol; they are
// empty if no protocol has one.
type InvalidError struct {
	Fault Fault
	Field string // name of the parameter in the protocol
	Text  string // for people: the field, the value, the rule and the next step

	Rule     Rule
	Value    string      // of the field, if the sentence of a protocol has it
	Detail   string      // the limit, or another fact that the rule refers to
	Service  ServiceKey  // that the request names
	Instance InstanceKey // that the request names
	Element  string      // place in a batch, such as instances[2]

	// Predicate is the text after the field's name, for a front end that has another name for it. It is
	// empty in errors that no front end renames.
	Predicate string `json:",omitempty"`
}

// Error returns the text for people.
func (e *InvalidError) Error() string { return e.Text }

// Clip shortens a text of a request for an error message.
func Clip(s string) string {
	const limit = 64
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + "..."
}

// Package applied has the report by which the Go SDK tells a node which instances its application can still get.
//
// The acknowledgement of a push cannot say that: a server repeats a push whose acknowledgement is late, and the answer
// to a query has none. So the SDK acknowledges at once, and a drain also waits for its report.
package applied

import (
	"crypto/rand"
	"encoding/json"
	"strings"

	"rollcall/naming"
)

// Name is the ability of both ends of a gRPC connection, the type of a report on its stream, and the parameter of
// a poll over HTTP. The acknowledgement of a datagram has the report in its field data.
const Name = "rollcall.applied"

// Deferred is the ability of a client that passes its lists on to another program, such as a proxy. It is current only
// when [Report].AppliedMs says so.
const Deferred = "rollcall.deferred"

// SelfLabel is the label of a connection with the identity of its client, which stays the same after a reconnect. Waits
// can then tell one client with two connections from two clients.
const SelfLabel = "rollcall.client"

// Self returns a new value of [SelfLabel]. In a wait, only a process with the same role can succeed the client.
func Self(role string) string { return rand.Text() + " " + role }

// RoleOf returns the role in a value of [SelfLabel].
func RoleOf(self string) string {
	_, role, _ := strings.Cut(self, " ")
	return role
}

// Limits of a report.
const (
	StreamBytes = 64 << 10
	URLBytes    = 2000 // fits into a datagram, and into a URL that Nacos accepts
	MaxKept     = 1000 // a node stores them for each subscription
)

// Report says that an application gets no instances of a service but those of one list, and the kept ones.
type Report struct {
	Service naming.ServiceKey
	ListMs  int64                // lastRefTime of the list; 0: the application may get any instance
	Kept    []naming.InstanceKey `json:",omitempty"`
	// AppliedMs is the lastRefTime of the list that the program of a [Deferred] client uses; 0: none.
	AppliedMs int64 `json:",omitempty"`
	// Selections are the parts of the list that the program depends on.
	Selections []Selection `json:",omitempty"`
}

// Encode returns the report as JSON. With too many kept instances, it says that the application may get any.
func (r Report) Encode(maxBytes int) []byte {
	b, _ := json.Marshal(r) // strings and integers have no error
	tooLarge := len(r.Kept) > MaxKept || len(b) > maxBytes
	if tooLarge && len(r.Kept) > 0 {
		return Report{Service: r.Service, AppliedMs: r.AppliedMs, Selections: r.Selections}.Encode(maxBytes)
	}
	return b
}

// Decode returns the report in b, and false if there is none.
func Decode(b []byte) (Report, bool) {
	if len(b) == 0 || len(b) > StreamBytes {
		return Report{}, false
	}
	var r Report
	err := json.Unmarshal(b, &r)
	return r, err == nil && len(r.Kept) <= MaxKept && len(r.Selections) <= MaxSelections+1
}

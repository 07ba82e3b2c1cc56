// Package unserved names the APIs that clients may expect of a registry, but that Rollcall does not have. Such a client
// often keeps running without being registered, so the front ends tell both the client and the operator.
//
// The package has no state and no goroutines.
package unserved

import (
	"net"

	"rollcall/internal/problem"
	"rollcall/naming"
)

// API is a missing API. Its value is the name that messages use.
type API string

// The missing APIs.
const (
	AIRegistry     API = "the prompts, skills and drafts of Nacos"
	Locks          API = "the locks of Nacos"
	Eureka         API = "the Eureka API"
	Consul         API = "the Consul API"
	UnknownRequest API = "an unknown gRPC request"
)

// Refusal returns the text with which a call is refused.
func (a API) Refusal() string {
	next := "keep a Nacos server for this application"
	if a == Eureka || a == Consul {
		next = "use a Nacos client, such as that of Spring Cloud Alibaba"
	}
	return "This server is Rollcall, which does not serve " + string(a) + ": " + next
}

// Call describes a client's attempt to use a missing API.
type Call struct {
	From    string // host:port
	Agent   string
	Request string // the method and path, or the gRPC request type; empty: the client has only connected
}

// Report adds a client to the notice about the API. Clients with the same address and agent count as one.
func (a API) Report(log *problem.Reporter, c Call) {
	ip, _, _ := net.SplitHostPort(c.From)
	agent := naming.Clip(c.Agent)
	problem.APIUnserved.Seen(log, problem.Subject{Name: string(a), Source: ip + " " + agent}, nil,
		"api", string(a), "client", ip, "agent", agent, "request", naming.Clip(c.Request))
}

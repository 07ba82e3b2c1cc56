package api

import "time"

// Connection describes one gRPC connection for operators.
type Connection struct {
	ID         string
	ClientIP   string // as the client reports it
	RemoteIP   string // as the network reports it
	RemotePort int
	LocalPort  int
	Version    string // name and version of the client
	App        string
	Tenant     string            // empty: the client reported none
	Labels     map[string]string // never nil
	Abilities  map[string]bool   // nil: the client reported none
	Created    time.Time
	Active     time.Time // last message of the client
}

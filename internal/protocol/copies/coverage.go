package copies

import "time"

const (
	// CoverageRequest is the type of the gRPC request with a [Coverage].
	CoverageRequest = "RollcallCoverageRequest"
	// CoverageAnswer is the type of its answer, which is a [Covered].
	CoverageAnswer = "RollcallCoverageResponse"
	// MaxServices is the largest number of services of a link's connection.
	MaxServices = 250
)

// Coverage says for which services a connection of a link has current copies.
type Coverage struct {
	Namespace string `json:"namespace"`
	// From is a hash of the origin's addresses as the link spells them.
	From uint64 `json:"from"`
	// Age is the time since the last answer of the origin.
	Age time.Duration `json:"age"`
	// Current maps the hash of a service's name to that of its instances at the origin; 0: it has none.
	Current map[uint64]uint64 `json:"current"`
	// Others has the hashes of the connection's other services.
	Others []uint64 `json:"others,omitempty"`
}

// Covered has the coverage of the other connections in the cluster, limited to the services of a request.
type Covered struct {
	By []Coverage `json:"by"`
}

package wire

// The constants of Rollcall's own clients.
const (
	// ClientVersion is the version of the client in the connection setup.
	ClientVersion = "Rollcall-Go-Client:v1.0.0"
	// MaxAnswer bounds one message of a server, in bytes.
	MaxAnswer = 256 << 20
	// CallPath is the gRPC method for single requests (grpc.md 1.1).
	CallPath = "/Request/request"
	// StreamPath is the gRPC method for the setup and for pushes.
	StreamPath = "/BiRequestStream/requestBiStream"
)

// The part of the protocol of links that those clients implement. Package copies describes it. They do not import
// that package, because its reports would link the catalog of problems into applications.
const (
	LinkAbility        = "rollcall.copies"
	LinkApp            = "rollcall-link"
	LinkReplacesHeader = "rollcall-replaces"
	LinkMaxReplaced    = 8
)

// Package wire reads and writes Nacos's formats: the gRPC payload, the JSON of HTTP, gRPC and
// UDP, and the error codes. The front ends and the SDK share it. It has no state and does no I/O.
//
// The types of Rollcall's own API are in package api.
// The protocol between nodes is private to server/internal/cluster/peers.
//
// # Formats
//
//   - The gRPC payload is protobuf (grpc.md 1.1) with hand-written code. It has only five
//     fields, the body is passed on without a copy, and a generated type would conflict
//     with the type that Nacos clients in the same process register under the same name.
//   - JSON answers have a fixed order of keys, because clients compare lists as text.
//   - A list has two forms over gRPC and UDP. The full form has exactly the keys of Nacos 2.5.1. The
//     short form is for tested SDKs: it omits the fields that they derive from the metadata.
//   - JSON is read leniently: numbers and booleans may be strings, null means a
//     missing value, and unknown keys are ignored.
package wire

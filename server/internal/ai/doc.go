// Package ai has the use cases of MCP servers and A2A agents. It has no store of its own: a description is a
// configuration, and an endpoint is an instance. History, backups, approval, checks and drains therefore apply to
// them. Package layout has their names.
//
// # Records
//
// Each server and each agent has an index, which lists its versions and marks the latest one. Each version has parts:
// the card of an agent, or the description, the tools and the resources of a server. Parts are JSON objects that this
// package does not model, because their schemas change with each release of MCP and A2A; see [Object].
//
// # Invariants
//
//   - A version exists if its index lists it. A release writes the index last, and a removal writes it first. So a
//     crash leaves at most parts that nobody sees, and that the next release replaces.
//   - A fixed address is registered after its version is listed, and before that replaces another as the latest one.
//   - The index of a server has none of the members that can hold credentials.
//   - Each write of a part is conditional on the index, and that of the index on the parts. So two releases of one
//     version with different contents never mix.
//   - A release of what is there already succeeds without a write, also without a quorum.
//   - A node says that something does not exist only after it has asked the leader.
//   - The ID of a new server follows from its namespace and its name, unless the release has one. So replicas that
//     start at the same time create one server.
//   - The groups may hold other configurations. They are never listed, overwritten or removed.
//
// # Permissions
//
// A call needs the permission for each configuration and service that it touches. The rule NAMESPACE:*:ai/NAME
// covers those of one server or agent, with every service that is named NAME::VERSION.
//
// # Goroutines
//
// There are none. A node decodes the indexes at the first call, and later those that have changed; see indexes.go.
package ai

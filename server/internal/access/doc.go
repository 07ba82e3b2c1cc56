// Package access identifies the caller of each request and decides about its rights.
//
// Each entry of a request table names the [Permission] that it needs. A front end gets a [Gate]
// instead of the registry. The gate checks readiness, identifies the caller, checks the permission and
// writes the audit log; only a request that passes it gets the backend. A caller without a valid login has
// no rights, or those that the settings give to its address. It is local only if both ends of its connection
// are loopback and nothing shows a proxy.
//
// Users, roles, secrets of applications and the keys that sign tokens are persistent records
// that all nodes have. A caller reads its rights again after each change of them, so a change
// counts for the next request and the next push everywhere.
//
// Access that has ended stays ended. A removal waits for the other nodes ([Accounts.AwaitWithdrawal]), a restarted node
// trusts its records only for discovery until it has caught up ([Guard.Unsure]), and a restore keeps the present
// records ([Guard.KeepAccess]).
//
// A caller may also be an identity for which a provider vouches. It is no user: its token has its subject and its
// groups, and the bindings of the roles decide about its rights.
//
// A gRPC connection outlives its token, and an idle SDK never presents the next one: Java and Go log in over HTTP at
// any node, Python logs in only before a call, and Java with OpenID Connect asks only its issuer. Missing logins thus
// prove nothing. Instead, the node of the connection checks the basis of the token itself, and needs no peer for that;
// see [Guard.Renew]. Only a JWT has to be replaced by the client.
//
// The package also has what the front ends use against strangers: a limit of connections for
// each address, and a log of refusals that nobody can fill.
//
// Goroutines: a started [Guard] has one that maintains the keys and drops expired logins from the cache, one that
// stores the names of identities, and one that stores the last uses of secrets and reports their expiry.
package access

// Package provider asks identity providers who a caller is: an OpenID Connect provider about a person, an LDAP
// directory about a password, and the keys of an issuer about the JWT of a workload. It knows nothing of roles.
//
// A node starts and serves while a provider is down. The keys of issuers are kept on disk for that.
//
// An OpenID Connect login keeps no state at a node, so any node can finish it. Its state, nonce and PKCE verifier
// derive from a secret that the console or the command line holds. The provider redirects to the console, which
// sends the parameters to a node: no node redirects, so no return address can lead to another site.
//
// Goroutines: one for each provider of a started [Set]. It fetches the keys of an issuer, or retries the failed servers
// of a directory. Without providers there is none, and no connection is made.
package provider

// Package access tests authentication, permissions and their revocation, LDAP, TLS, and the secret of a cluster.
package access

// Package credentials encrypts the credentials of health checks with the data key.
//
// The record of a cluster has the masked checker, which is all that readers need, and the masked fields once more as
// ciphertext in [naming.Checker.Encrypted]. Only probes and changes of the check decrypt them.
//
// Releases before 0.7.0 stored credentials as plain text, and 0.7.0 those with ordinary names. [Vault.Run] encrypts
// those that it finds in their data directories and backups, and [Vault.Save] keeps them out of new backups.
//
// # Goroutines
//
//   - Run encrypts plain text and reports the problems of stored checks, after each change of a check or a key.
//
// # Decisions
//
//   - The ciphertext is a field of the cluster's record, so a reader never sees a check with the credentials of another.
//   - Every node migrates. The writes are conditional, so the first one wins.
package credentials

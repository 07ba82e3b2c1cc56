// Package backup saves, inspects and restores the persistent data of a cluster ([Data]), and keeps snapshots of it
// in a directory.
//
// The directory has one file for each day in UTC, whose name has the ID of the cluster and the date. A node compares
// the [State] in the file of the present day with that of the cluster. It replaces the file at once after a restore or
// a change of keys, and keeps the previous content under another name. After other changes it replaces the file within
// an hour. Because the files are the only record, a restart skips no backup, and nodes can share a directory. The files
// of other clusters and of users are never touched.
//
// A snapshot is written to a temporary file, read back and verified, and then renamed. Old files are removed only
// after that, unless the directory is on the disk of Raft and that runs short of space.
//
// Before a restore that changes data, every node saves the present data. The restore goes on if one of them succeeds.
// If the present users descend from those of the backup, the restore keeps them with their keys, and continues the
// history of configurations. The leader adds that history while other writes wait ([Store.Restore]), so that no version
// is lost in between. A leader of 0.7.0 replaces the history instead.
//
// # Goroutines
//
//   - One checks the directory and writes the snapshots ([Schedule.Run]).
//
// # Decisions
//
//   - A cluster without data saves nothing. It may have lost its disks, and its file would look like the newest backup.
//   - Only the default directory is created. If another one is missing, a volume may not be mounted, and the backups
//     would silently go to another disk.
//   - Backups are removed for space only if that frees enough. A disk that something else has filled would otherwise
//     lose them for nothing.
//   - A fault of the directory never stops a node: serving clients matters more.
//   - Files with a future date are neither counted nor removed. They would take the place of the real newest ones.
package backup

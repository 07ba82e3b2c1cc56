// Package persistent tests the data in Raft: acknowledged writes under crashes and partitions, consistent reads,
// elections, the size of the log, snapshots, backups and restores.
package persistent

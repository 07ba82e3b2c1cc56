// Package ephemeral tests ephemeral instances in a cluster: replication, grace periods, and that a deregistration
// lasts through restarts, pauses, partitions and blackouts.
package ephemeral

// Package checks tests health checks of persistent instances, and the probes of ephemeral ones after a node is lost.
package checks

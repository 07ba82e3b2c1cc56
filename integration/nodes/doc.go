// Package nodes tests nodes as members of a cluster: start, readiness, identity, signals, shutdown, leaving, rolling
// restarts and upgrades, and faults of machines and networks, including TestChaos.
package nodes

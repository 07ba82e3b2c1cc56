// Package reach probes ephemeral instances, so that dead ones leave traffic soon after their node is lost. No timer can
// do that: until a client has moved, its instance looks the same whether it is alive or not.
//
// A node connects once to each new instance, to learn whether it can. While nobody vouches for such an instance, the
// node connects again every two seconds, and shows it as unhealthy after three failures in a row. So a firewall or NAT
// between nodes and applications only leaves the grace periods in effect. A probe removes nothing and prolongs nothing.
//
// A node connects only to an address that has registered itself; see [Verify]. Package replica chooses the targets and
// applies the verdicts, and package probe makes the connections.
//
// # Goroutines
//
// One learns and one checks, during [Prober.Run]. Each waits for the probes that it has started.
package reach

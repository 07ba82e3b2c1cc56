// Package bench is a load generator for the Nacos protocols. It measures Rollcall, Nacos and
// compatible servers.
//
// A scenario creates one function for each worker, which calls it repeatedly, either without a
// pause or at a rate. At a rate, the duration of a call starts when the call is due, not when a
// late worker sends it, so that a stalled server does not look fast (coordinated omission).
// Durations are recorded in HDR histograms.
//
// Several servers are measured in turns, and the rate is the median of the turns, so that other
// activity of the machine affects all of them.
//
// With limits, a separate process answers the same calls with constant bytes over a bare gRPC or
// net/http server. For persistent writes it first appends each call to a hashicorp/raft log. Its
// rate is the limit for the measured server. In scenario fanout it sends one push of the measured
// server to as many subscribers, and the processor times are compared.
//
// # Goroutines
//
// One for each worker, one for the progress, and those of the connections. Run waits for all of
// them.
package bench

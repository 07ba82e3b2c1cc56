// Package simulation runs tests on a simulated clock, with TCP and UDP in memory. Waiting costs almost nothing, and a
// busy machine changes no result. Begin with [Run].
//
// A partition holds back the data of connections until it heals, and drops datagrams. The data of clients is
// delayed, so that time passes while a test makes requests in a loop. That of nodes is not: the clock of a bubble
// stands still while a goroutine waits for a mutex, and libraries hold one during a handshake.
package simulation

// Package timers runs the timeouts of a node on one goroutine, that of [Wheel.Run], and notices when the process
// was paused.
//
// # Why not time.AfterFunc
//
// A node has a timer for each HTTP client, and after a pause of the process all of them are due at once. The wheel
// records the pause first and then calls them in order, so no client expires for heartbeats that the node has missed.
// [time.AfterFunc] would start a goroutine for each of them, in no order with the detection of the pause.
//
// Measured with 100,000 timers, Go 1.26 and two CPUs:
//
//	                                        Wheel     time.AfterFunc
//	bytes per timer, with its closure       36        153
//	CPU time to plan and run one            0.3 µs    3 µs
//	goroutines if all wait for one lock     1         100,000, with 195 MB of stacks
//
// A heartbeat resets no timer. It stores its time in 40 ns, whereas [time.Timer.Reset] takes 200 ns.
package timers

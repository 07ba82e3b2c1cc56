// Package drain tests taking instances out of traffic, and deployments that rely on it. Its checker makes random
// faults, and verifies each success of a drain, a wait or status against what clients have received.
package drain

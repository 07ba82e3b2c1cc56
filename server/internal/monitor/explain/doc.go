// Package explain says why an instance is in traffic, unhealthy, out of traffic or removed.
//
// An [Explainer] collects facts from all nodes, and a pure function turns them into a chain of steps. The
// first step that stops is the answer. A node that does not answer is named; its data is never guessed.
//
// The package stores nothing, except that the subjects of an answer serve its later pages for a few
// seconds. A request runs a bounded number of goroutines until it returns.
package explain

// Package nacos translates the errors of the core into the statuses, result codes and sentences
// with which Nacos refuses a request. The HTTP and gRPC front ends share it.
//
// The package has no state and no goroutines.
package nacos

// Package nacos translates the errors of the core into the statuses, result codes and sentences
// with which Nacos refuses a request. The HTTP and gRPC front ends share it.
//
// The core writes its errors for people. An error that Nacos words differently carries a
// [naming.Rule] and the values of the check, and package nacostext finds the sentence by rule and field,
// never by text.
//
// The package has no state and no goroutines.
package nacos

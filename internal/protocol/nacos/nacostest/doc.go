// Package nacostest replays recorded answers of real Nacos servers, over HTTP and gRPC.
//
// Each test has a file for each version in its testdata directory. An answer belongs to a request and to the number of
// writes before it, so reads may repeat and change their order. Any other request fails the test.
//
// To record, start an empty standalone Nacos with authentication, and name its version, its address and a token of its
// administrator. The tests of the commands read what those of package nacos have written.
//
//	ROLLCALL_RECORD='2.5.1 127.0.0.1:8848 TOKEN' go test -p 1 -run Recorded ./internal/protocol/nacos ./cmd/...
package nacostest

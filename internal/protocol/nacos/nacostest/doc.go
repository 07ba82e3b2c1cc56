// Package nacostest replays recorded answers of real Nacos servers, over HTTP and gRPC.
//
// Each test has a file for each version in its testdata directory. An answer belongs to a request and to the number of
// writes before it, so reads may repeat and change their order. Any other request fails the test.
//
// To record, start an empty standalone Nacos with authentication, and name its version, its address and a token of its
// administrator. The tests of the commands read what those of package nacos have written.
//
//	ROLLCALL_RECORD='2.5.1 127.0.0.1:8848 TOKEN' go test -p 1 -run Recorded_ ./internal/protocol/nacos ./cmd/...
//
// Then record RecordedAI_ in the same way. Nacos 3.3 refuses drafts of MCP servers for its first minutes, unless it has
// nacos.ai.mcp.resource.reconciliation.interval-seconds=10 and nacos.ai.resource.search.enabled=false. The version
// 3.3.2-LEGACY has only nacos.ai.a2a.compatibility.mode=LEGACY, and is recorded in those first minutes.
package nacostest

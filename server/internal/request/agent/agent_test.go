package agent

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestOf_TestedNeedsTheNameAndTheVersion(t *testing.T) {
	for _, agent := range []string{
		"Nacos-Java-Client:v1.4.7", "Nacos-Java-Client:v3.2.1", "Nacos-Go-Client:v2.2.7", "Nacos-Python-Client:v2.0.0",
		"Nacos-Rust-Client:0.8.3", "Rollcall-Go-Client:v1.0.0", "Nacos-Go-Client:v2.0.0", "Rollcall:v0.4.0",
	} {
		require.True(t, Of(agent).Tested, agent)
	}
	for _, agent := range []string{
		"", "Nacos-Hyperf-Client:v3.1", "Nacos-CSharp-Client:v1.3.5", "Nacos-Java-Client", "Nacos-Java-Client:v20.0.0",
		"Nacos-Java-Client-Fork:v2.5.1", "Nacos-Rust-Client:0.2.0", "curl/7.88.1",
	} {
		require.False(t, Of(agent).Tested, agent)
	}
}

func TestOf_ANewerVersionIsLikeTheNewestTestedOneOfItsMajorVersion(t *testing.T) {
	for tested, newer := range map[string]string{
		"Nacos-Java-Client:v1.4.7":    "Nacos-Java-Client:v1.5.0",
		"Nacos-Java-Client:v2.5.1":    "Nacos-Java-Client:v2.10.0",
		"Nacos-Java-Client:v3.2.1":    "Nacos-Java-Client:v3.3.0",
		"Nacos-Java-Client:v3.1.1":    "Nacos-Java-Client:v3.40.0-BETA",
		"Nacos-Go-Client:v2.3.3":      "Nacos-Go-Client:v2.9.0",
		"Nacos-Python-Client:v0.1.17": "Nacos-Python-Client:v0.2.0",
		"Nacos-Python-Client:v2.0.0":  "Nacos-Python-Client:v2.1.0",
		"Nacos-Python-Client:v3.2.0":  "Nacos-Python-Client:v3.9.0",
		"Nacos-Rust-Client:0.8.3":     "Nacos-Rust-Client:0.12.0",
	} {
		require.Equal(t, Of(tested), Of(newer), newer)
	}
}

func TestOf_UntestedJavaVersionsKeepOnlyTheTimers(t *testing.T) {
	for version, tested := range map[string]bool{
		"v2.0.3": false, "v2.0.4": true, "v2.2.0.1": true, "v2.5.9-SNAPSHOT": true,
		"v3.2.7": true, "v4.0.0": false, "": false, "v99999999999999999999": false,
	} {
		sdk := Of("Nacos-Java-Client:" + version)
		require.Equal(t, tested, sdk.Move == ByTargetedRequest, version)
		require.Equal(t, tested, sdk.Rebalanced, version)
		require.Equal(t, tested, sdk.FirstList == NamelessResponse, version)
		require.Equal(t, Of("Nacos-Java-Client:v2.5.1").SubscribesWithin, sdk.SubscribesWithin, version)
		require.True(t, sdk.ReportsChecksum, version)
	}
}

// A node would otherwise take the client for a new process after a proxy has closed its connection, and end its drain.
func TestOf_NodeJSIsExpectedBackAfterItsPause(t *testing.T) {
	sdk := Of("Nacos-Node-Client:v3.0.0-beta.0")
	require.Greater(t, sdk.NoticesCloseWithin, 3*time.Second)
	require.False(t, sdk.Tested)
}

func TestOf_ABusyJVMIsExpectedBack(t *testing.T) {
	require.Greater(t, Of("Nacos-Java-Client:v2.5.1").NoticesCloseWithin, time.Second)
}

func TestAcceptsUDP(t *testing.T) {
	for agent, want := range map[string]bool{
		"Nacos-Java-Client:v1.4.2":                  true,
		"Nacos-Java-Client:v0.1.0":                  true,
		"Nacos-Java-Client:v0.0.9":                  false,
		"Nacos-Java-Client:v0.1":                    true, // missing numbers are 0
		"Nacos-Java-Client:v1":                      true,
		"Nacos-Java-Client:v1.4.2-SNAPSHOT":         true,
		"Nacos-Java-Client:v10.0.0":                 true,
		"Nacos-Java-Client":                         false,
		"Nacos-Java-Client:1.4.2":                   false,
		"Nacos-Java-Client:v":                       false,
		"Nacos-Java-Client:vX":                      false,
		"nacos-java-client:v1.4.2":                  false,
		"Nacos-DNS:v0.4.3":                          true,
		"Nacos-DNS:v0.4.2":                          false,
		"Nacos-DNS:v0.10.0":                         true, // by numbers, not as text
		"Nacos-C-Client:v1.0.12":                    true,
		"Nacos-C-Client:v1.0.11":                    false,
		"Nacos-C-Client:v1.0.9":                     false,
		"vip-client4cpp:v1.0.12":                    true,
		"vip-client4cpp:v1.0.1":                     false,
		"Nacos-Go-Client:v1.1.4":                    true,
		"Nacos-Go-Client:v0.0.1":                    false,
		"Nacos-CSharp-Client:v0.9.0":                true,
		"Nacos-CSharp-Client:v0.8.9":                false,
		"Nacos-Python-Client:v1.0.0":                false,
		"Go-http-client/1.1":                        false,
		"":                                          false,
		":v1.0.0":                                   false,
		"Nacos-Java-Client:v99999999999999999999.0": true,
	} {
		require.Equal(t, want, AcceptsUDP(agent, naming.DefaultSwitches()), agent)
	}
}

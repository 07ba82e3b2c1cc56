package server

import (
	"strings"
	"testing"

	"rollcall/internal/problem"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/settings"
	"rollcall/internal/problem/problemtest"
	"rollcall/server"
)

func TestFirstStart_PrintsTheLinkOnlyOnATerminal(t *testing.T) {
	cfg := server.DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Port = t.TempDir(), "127.0.0.1", 0
	n, err := server.New(cfg, "test", problem.NewReporter(nil))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	whenReady(n, func() { t.Error("the node has not started") })()
	require.NoError(t, n.Start())
	ready := make(chan error)
	defer whenReady(n, func() { ready <- n.Ready() })()
	require.NoError(t, <-ready)
	for streams, want := range map[cli.Terminals]bool{{}: false, {Out: true}: false, {Out: true, Err: true}: true} {
		var printed strings.Builder
		c := new(cobra.Command)
		c.SetErr(&printed)
		announceFirstStart(&cli.Env{Terminals: streams}, c, n)
		require.Equal(t, want, strings.Contains(printed.String(), n.ConsoleURL()+"#/?login="), streams)
	}
}

// environmentOf reads entries of the form NAME=VALUE, separated by semicolons.
func environmentOf(entries string) settings.NacosEnvironment {
	values := make(map[string]string)
	for entry := range strings.SplitSeq(entries, ";") {
		name, value, _ := strings.Cut(entry, "=")
		values[name] = value
	}
	return values
}

func TestNacosVariables_LostCluster(t *testing.T) {
	alone, joined := server.DefaultConfig(), server.DefaultConfig()
	joined.Join = "n1:7847"
	for entries, want := range map[string]string{
		"NACOS_SERVERS=n1 n2 n3":           "with --join n1:7847,n2:7847,n3:7847 --bootstrap-expect 3 and --secret-file",
		"NACOS_SERVERS=n1:x n2":            "although NACOS_SERVERS asks",
		"NACOS_MEMBER_LIST=n1,n2":          "although NACOS_MEMBER_LIST asks",
		"nacos.standalone=false":           "although nacos.standalone asks",
		"NACOS_REPLICAS=3":                 "although NACOS_REPLICAS asks",
		"MODE=cluster;PREFER_HOST_MODE=ip": "although MODE asks",
	} {
		require.Contains(t, environmentOf(entries).LostCluster(alone), want)
		require.Empty(t, environmentOf(entries).LostCluster(joined))
	}
	for _, entries := range []string{
		"NACOS_SERVERS=n1", "NACOS_REPLICAS=1", "NACOS_SERVERS=n1 n2;MODE=standalone",
		"NACOS_SERVERS=n1 n2;JAVA_OPT=-Dnacos.standalone=true",
	} {
		require.Empty(t, environmentOf(entries).LostCluster(alone), entries)
	}
}

func TestSettings_AreProblemsUntilARestartWithoutThem(t *testing.T) {
	start := func(variables string) problemtest.Status {
		log, status := problemtest.Part()
		reportSettings(log, server.DefaultConfig(), nil, environmentOf(variables))
		return status
	}
	status := start("NACOS_REPLICAS=3")
	require.Contains(t, problemtest.Await(t, status, "standalone").Remedy, "--bootstrap-expect")
	require.Contains(t, problemtest.Await(t, status, "setting").Remedy, "NACOS_REPLICAS has no effect")
	status = start("")
	problemtest.AwaitEnd(t, status, "standalone")
	problemtest.AwaitEnd(t, status, "setting")
}

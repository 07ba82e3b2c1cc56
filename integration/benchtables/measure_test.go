//go:build linux

package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestServers_AreFilesOrAddresses(t *testing.T) {
	jar := filepath.Join(t.TempDir(), "nacos-server.jar")
	require.NoError(t, os.WriteFile(jar, nil, 0o600))
	all, err := servers(options{rollcall: "rollcall", nacos: jar, rnacos: "127.0.0.1:7000"})
	require.NoError(t, err)
	programs := make(map[string]string)
	for _, s := range all {
		programs[s.name] = s.program
	}
	require.Equal(t, map[string]string{
		rollcall: "rollcall", unchecked: "rollcall", rnacos: "", nacos: "java", nacosTuned: "java",
	}, programs)

	for _, given := range []string{"rnacoss", t.TempDir(), "127.0.0.1", "http://127.0.0.1:8848/nacos", "127.0.0.1:1,"} {
		_, err := servers(options{rnacos: given})
		require.ErrorContains(t, err, "it must be a file that exists, or host:port", given)
	}
	for _, o := range []options{{nacos: "127.0.0.1:1,127.0.0.1:2"}, {nacosNoDelay: "127.0.0.1:1"}} {
		_, err := servers(o)
		require.ErrorContains(t, err, "a cluster must have three addresses")
	}
}

func TestTurns_IncludeARunningServerOnlyWhereNoProcessIsNeeded(t *testing.T) {
	tables := func(o options, s *server) map[string]bool {
		included := make(map[string]bool)
		for nodes, plan := range map[int][]measurement{1: nodePlan(), clusterSize: clusterPlan()} {
			for _, m := range plan {
				if (turns{options: o}).includes(m, s, nodes) {
					included[m.table] = true
				}
			}
		}
		return included
	}
	require.Equal(t, map[string]bool{"configurations": true}, tables(options{}, &server{name: nacos, addrs: make([]string, 1)}))
	require.Equal(t, map[string]bool{"pushes": true}, tables(options{}, &server{name: nacos, addrs: make([]string, 3)}))
	tuned := &server{name: nacosTuned, program: "java"}
	require.Equal(t, map[string]bool{"pushes": true, "failures": true}, tables(options{}, tuned))
	require.Equal(t, map[string]bool{"failures": true}, tables(options{only: regexp.MustCompile("paused at Nacos")}, tuned))
}

func TestTurns_OutlastFailuresOfAPeerOnly(t *testing.T) {
	failing := filepath.Join(t.TempDir(), "rollcall")
	require.NoError(t, os.WriteFile(failing, []byte("#!/bin/sh\necho 7 calls failed >&2; exit 1\n"), 0o700))
	turns := turns{results: &results{Runs: 1, Values: make(map[string]map[string][]float64)}, progress: io.Discard}
	m := nodePlan()[0]
	values, failure := m.run(t.Context(), &cluster{generator: failing})
	require.NoError(t, turns.record(t.Context(), m, &server{name: rnacos}, values, failure))
	require.True(t, turns.results.failed(m, rnacos))
	err := turns.record(t.Context(), m, &server{name: rollcall}, values, failure)
	require.ErrorContains(t, err, "at Rollcall: exit status 1: 7 calls failed")
}

func TestRun_RefusesAMistakeBeforeItMeasures(t *testing.T) {
	own := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "/rollcall/v1/nodes:")
	}))
	defer own.Close()
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	three := strings.Join(slices.Repeat([]string{other.Listener.Addr().String()}, 3), ",")
	for want, o := range map[string]options{
		"that is a Rollcall node":     {rnacos: own.Listener.Addr().String()},
		"404 Not Found":               {nacosNoDelay: three},
		"it must be three addresses":  {nacosNoDelay: "measure_test.go"},
		"\n  query, gRPC at Rollcall": {only: regexp.MustCompile("at r-nacos")},
	} {
		all, err := servers(o)
		if err == nil {
			err = turns{options: o}.check(t.Context(), all)
		}
		require.ErrorContains(t, err, want)
	}
	require.ErrorContains(t, run(t.Context(), options{measures: true}, io.Discard), "add -rollcall")
}

func TestCluster_ReportsOnlyAnExitThatNoScenarioCaused(t *testing.T) {
	p, err := startProcess(command(t.Context(), t.TempDir(), "/bin/sh", []string{"-c", "echo no space; exit 3"}, nil))
	require.NoError(t, err)
	<-p.exitedCh
	c := &cluster{server: &server{name: rnacos}, nodes: []*node{{process: p}}}
	require.ErrorIs(t, c.exited(), errExited)
	require.ErrorContains(t, c.exited(), "no space\nexit status 3")
	p.kill()
	require.ErrorIs(t, c.exited(), errExited, "it had exited before")
	p.failed = true
	require.NoError(t, c.exited())

	c.nodes[0].process, err = startProcess(command(t.Context(), t.TempDir(), "/bin/sh", []string{"-c", "exec sleep 600"}, nil))
	require.NoError(t, err)
	c.nodes[0].process.kill()
	require.NoError(t, c.exited())
}

package sdk

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

type named struct{ Name string }

// mcpServer is a version of an MCP server in the admin API.
type mcpServer struct {
	Version          string
	AllVersions      []struct{ Version string }
	ToolSpec         struct{ Tools []named }
	BackendEndpoints []struct{ Port int }
}

// readAI returns the data of a response of the admin API.
func readAI[T any](t *testing.T, n *Node, path string, p Params) (T, error) {
	t.Helper()
	var answer struct{ Data T }
	a := n.Do(t, "GET", "/nacos/v3/admin/ai/"+path, p)
	if a.Status != 200 {
		return answer.Data, fmt.Errorf("read %s %v: %d %s", path, p, a.Status, a.Body)
	}
	err := json.Unmarshal([]byte(a.Body), &answer)
	return answer.Data, err
}

func readServer(t *testing.T, n *Node, name, version string) (mcpServer, error) {
	t.Helper()
	return readAI[mcpServer](t, n, "mcp", Params{"mcpName": name, "version": version})
}

// listedServers returns "NAME VERSION" of all versions that a node lists. Each must be readable with its one tool.
func listedServers(t *testing.T, n *Node) (listed []string) {
	t.Helper()
	all := Params{"search": "blur", "pageNo": "1", "pageSize": "500"}
	page, err := readAI[struct{ PageItems []named }](t, n, "mcp/list", all)
	require.NoError(t, err)
	for _, item := range page.PageItems {
		latest, err := readServer(t, n, item.Name, "")
		require.NoError(t, err)
		for _, v := range latest.AllVersions {
			server, err := readServer(t, n, item.Name, v.Version)
			require.NoError(t, err)
			require.Equal(t, v.Version, server.Version)
			require.Equal(t, []named{{"forecast"}}, server.ToolSpec.Tools)
			listed = append(listed, item.Name+" "+v.Version)
		}
	}
	return listed
}

// releaseServer sends the request of an SDK for "NAME VERSION".
func releaseServer(conn *Conn, release string) error {
	name, version, _ := strings.Cut(release, " ")
	return Succeed(conn, "ReleaseMcpServerRequest", Fields{
		"namespaceId": "public", "mcpName": name,
		"serverSpecification": Fields{
			"name": name, "protocol": "mcp-streamable", "remoteServerConfig": Fields{"exportPath": "/mcp"},
			"versionDetail": Fields{"version": version, "is_latest": true},
		},
		"toolSpecification": Fields{"tools": []Fields{{"name": "forecast", "inputSchema": Fields{"type": "object"}}}},
	})
}

func connectAI(t *testing.T, n *Node) *Conn {
	t.Helper()
	return Connect(t, n.GRPCAddr(), WithSetup(Fields{"labels": Fields{"source": "sdk", "module": "ai"}}))
}

// awaitListed waits until all running nodes list at least these releases.
func awaitListed(t *testing.T, c *Cluster, releases []string) {
	t.Helper()
	for _, n := range c.Running() {
		Eventually(t, Secs(30), func() error {
			listed := listedServers(t, n)
			for _, release := range releases {
				if !slices.Contains(listed, release) {
					return fmt.Errorf("%s does not list %s", c.Name(n), release)
				}
			}
			return nil
		})
	}
}

func TestAI_TwentyReplicasReleaseAtOnce(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	var replicas []*Conn
	for k := range 20 {
		replicas = append(replicas, connectAI(t, c.Nodes[k%3]))
	}
	releases := []string{"weather 1.0.0", "weather 2.0.0", "maps 1.0.0", "maps 2.0.0"}
	for _, release := range releases {
		var group sync.WaitGroup
		errs := make([]error, len(replicas))
		for k, replica := range replicas {
			group.Go(func() { errs[k] = releaseServer(replica, release) })
		}
		group.Wait()
		require.NoError(t, errors.Join(errs...), release)
	}
	awaitListed(t, c, releases)
	require.ElementsMatch(t, releases, listedServers(t, c.Nodes[0]))
}

// releaser releases one version after another, until one fails.
type releaser struct {
	acknowledged []string
	interrupted  []string
}

func (r *releaser) run(ctx context.Context, conn *Conn, prefix string, total *atomic.Int64) {
	for k := 0; ctx.Err() == nil; k++ {
		release := fmt.Sprintf("%s-%d %d.0.0", prefix, k/3, k%3+1) // new servers, and new versions
		if releaseServer(conn, release) != nil {
			r.interrupted = append(r.interrupted, release)
			return
		}
		r.acknowledged = append(r.acknowledged, release)
		total.Add(1)
	}
}

// killDuringReleases kills a node while all nodes are busy with releases.
func killDuringReleases(t *testing.T, c *Cluster, victim *Node, round int) (all releaser) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var group sync.WaitGroup
	var total atomic.Int64
	releasers := make([]releaser, 4*len(c.Nodes))
	var conns []*Conn
	for k := range releasers {
		conns = append(conns, connectAI(t, c.Nodes[k%len(c.Nodes)]))
	}
	for k, conn := range conns {
		group.Go(func() { releasers[k].run(ctx, conn, fmt.Sprintf("server-%d-%d", round, k), &total) })
	}
	Eventually(t, Secs(60), func() error {
		if total.Load() < 20 {
			return errors.New("too few releases have succeeded")
		}
		return nil
	})
	victim.Kill(t)
	stop()
	group.Wait()
	for _, r := range releasers {
		all.acknowledged = append(all.acknowledged, r.acknowledged...)
		all.interrupted = append(all.interrupted, r.interrupted...)
	}
	return all
}

func TestAI_KilledNodeLeavesNothingHalfListed(t *testing.T) {
	t.Parallel()
	ForEachVictim(t, func(t *testing.T, nodes int, role string) {
		c := StartCluster(t, nodes)
		for round := range 3 {
			victim := c.AwaitLeader(t)
			if role == "follower" {
				victim = c.Followers(t)[0]
			}
			releases := killDuringReleases(t, c, victim, round)
			t.Logf("%d releases acknowledged, %d interrupted", len(releases.acknowledged), len(releases.interrupted))
			require.NotEmpty(t, releases.interrupted)
			awaitListed(t, c, releases.acknowledged)
			require.NoError(t, victim.Start())
			c.AwaitLeader(t)
			awaitListed(t, c, releases.acknowledged)

			// What an interrupted release has left does not hinder the next start of its application.
			conn := connectAI(t, victim)
			for _, release := range releases.interrupted {
				require.NoError(t, releaseServer(conn, release))
			}
			awaitListed(t, c, releases.interrupted)
		}
	})
}

package server

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/bundle"
	"rollcall/internal/endpoint"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
)

func publishAs(t *testing.T, n *Node, content string, w appconfig.Write) error {
	t.Helper()
	_, err := n.configs.Edit(t.Context(), publicConfig("shop"), w, func(c *appconfig.Config) error {
		c.Content = content
		return nil
	})
	return err
}

func TestRestore_OwnSnapshot_WritesNewVersions(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := runTogether(t, recovery{nodes: 3}.configs(t))
		n := nodes[0]
		if n.persistent.State().LeaderName == n.cfg.Node { // a follower passes the restore on
			n = nodes[1]
		}
		const config = "/nacos/v1/cs/configs?group=DEFAULT_GROUP&dataId="
		requireStatuses(t, n, 200, "POST "+config+"changed&content=a", "POST "+config+"removed&content=a",
			"POST "+config+"same&content=a", "POST "+config+"described&content=a&desc=old")
		file := snapshotOf(t, n)
		requireStatuses(t, n, 200, "POST "+config+"changed&content=b", "DELETE "+config+"removed",
			"POST "+config+"added&content=b", "POST "+config+"described&content=a&desc=new")
		require.NoError(t, operatorOf(t, n).Do(t.Context(), endpoint.ReplaceConfigKey, nil, nil))

		done := restoreInto(t, n, file, api.RestoreOptions{})
		require.Len(t, done.Differences, 4)
		require.Empty(t, restoreInto(t, n, file, api.RestoreOptions{}).Differences, "a repeat adds no version")
		for _, node := range nodes {
			require.Equal(t, []string{"3 restored a", "2 changed b", "1 created a"}, versionsOf(t, node, "changed"))
			require.Equal(t, []string{"3 restored a", "2 removed ", "1 created a"}, versionsOf(t, node, "removed"))
			require.Equal(t, []string{"2 removed ", "1 created b"}, versionsOf(t, node, "added"))
			require.Equal(t, []string{"1 created a"}, versionsOf(t, node, "same"))
		}
		v, err := n.configs.Get(t.Context(), publicConfig("described"))
		require.NoError(t, err)
		require.Equal(t, "old", v.Description)
		require.EqualValues(t, 1, v.Origin)
		require.Equal(t, "127.0.0.1", v.From)
		require.Contains(t, v.Note, "restore of the snapshot of 20")

		var entries []string
		for _, l := range n.persistent.Audit() {
			if bytes.Contains(l.GetAfter(), []byte("restore of the snapshot")) {
				entries = append(entries, l.GetAction()+" "+filepath.Base(l.GetName()))
			}
		}
		require.Equal(t, []string{"deleted added", "restored changed", "restored described", "restored removed"}, entries)

		undo(t, n, done)
		require.Equal(t, "4 restored b", versionsOf(t, n, "changed")[0])
		require.Equal(t, "3 restored b", versionsOf(t, n, "added")[0])
	})
}

func TestRestore_IsAConflictForTheNextApply(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	empty := snapshotOf(t, n) // it has no data key
	apply := func(content string) error {
		files, err := bundle.Pack([]bundle.File{{
			Group: naming.DefaultGroup, DataID: "shop", Content: func() (string, error) { return content, nil },
		}})
		require.NoError(t, err)
		query := api.ImportQuery{ImportOptions: api.ImportOptions{Policy: api.PolicyOverwrite}}
		_, err = operatorOf(t, n).ImportConfigs(t.Context(), query, bytes.NewReader(files))
		return err
	}
	require.NoError(t, apply("good"))
	good := snapshotOf(t, n)
	require.NoError(t, apply("bad"))

	restoreInto(t, n, good, api.RestoreOptions{})
	require.ErrorContains(t, apply("bad"), "discard")
	require.Equal(t, []string{"3 restored good", "2 changed bad", "1 created good"}, versionsOf(t, n, "shop"))

	restoreInto(t, n, empty, api.RestoreOptions{})
	require.ErrorContains(t, apply("bad"), "discard")
	require.Equal(t, "4 removed ", versionsOf(t, n, "shop")[0])
}

func TestRestore_OwnSnapshot_RestoresGrayReleases(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	beta := appconfig.Write{Rule: gray.Rule{Addresses: "127.0.0.9"}}
	tag := appconfig.Write{Rule: gray.Rule{Tag: "east"}}
	require.NoError(t, publishAs(t, n, "a", appconfig.Write{}))
	require.NoError(t, publishAs(t, n, "beta", beta))
	file := snapshotOf(t, n)
	require.NoError(t, publishAs(t, n, "b", appconfig.Write{}))
	require.NoError(t, publishAs(t, n, "east", tag))

	restoreInto(t, n, file, api.RestoreOptions{})
	require.Equal(t, []string{"7 restored beta", "6 restored a", "5 stopped "}, versionsOf(t, n, "shop")[:3])
	release, err := n.configs.Version(t.Context(), publicConfig("shop"), 7)
	require.NoError(t, err)
	require.True(t, release.Live)
	require.EqualValues(t, 6, *release.Base, "a promotion discards nothing")
	require.Empty(t, restoreInto(t, n, file, api.RestoreOptions{}).Differences)
}

func TestRestore_KeepsEachVersionThatIsWrittenMeanwhile(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	require.NoError(t, publishAs(t, n, "saved", appconfig.Write{}))
	file := snapshotOf(t, n)

	const writes = 60 // with those of the restores, fewer than the history keeps
	var writer sync.WaitGroup
	failures := make([]error, writes)
	writer.Go(func() {
		for k := range writes {
			failures[k] = publishAs(t, n, fmt.Sprint("write-", k), appconfig.Write{})
		}
	})
	for range 5 {
		restoreInto(t, n, file, api.RestoreOptions{})
	}
	writer.Wait()
	require.NoError(t, errors.Join(failures...))
	history := versionsOf(t, n, "shop")
	for k := range writes {
		written := func(line string) bool { return strings.HasSuffix(line, fmt.Sprint(" write-", k)) }
		require.True(t, slices.ContainsFunc(history, written), "write %d is not in %v", k, history)
	}
}

func TestRecovery_KeepsAndListsOnlyTheDrainsOfPersistentInstances(t *testing.T) {
	t.Parallel()
	lost := runNode(t, lostConfig(t, access.AnonymousWrite))
	n := runNode(t, lostConfig(t, access.AnonymousWrite))
	for _, service := range []string{"db&ephemeral=false", "orders"} {
		const instance = "POST /nacos/v1/ns/instance?ip=127.0.0.1&serviceName="
		requireStatuses(t, lost, 200, instance+service+"&port=1", instance+service+"&port=2")
	}
	requireStatuses(t, lost, 200, "POST /rollcall/v1/instances/drain?wait=0s&address=127.0.0.1:1")
	secret, err := os.ReadFile(filepath.Join(lost.cfg.DataDir, "secret"))
	require.NoError(t, err)

	done := restoreInto(t, n, snapshotOf(t, lost), api.RestoreOptions{SecretFile: secret})
	require.Equal(t, []string{"public/DEFAULT_GROUP/db 127.0.0.1:1 DEFAULT"}, done.Drained)
	require.Len(t, n.persistent.Records(publicConfig("db"), consistency.CollectionOverrides), 1)
	require.Len(t, lost.persistent.Records(publicConfig("orders"), consistency.CollectionOverrides), 1)
	require.Empty(t, n.persistent.Records(publicConfig("orders"), consistency.CollectionOverrides))
}

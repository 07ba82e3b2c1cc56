package ai

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/ai/layout"
	"rollcall/internal/config/approval"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

// releaseWrites is the number of writes of a release: three parts and the index.
const releaseWrites = 4

func crash() error { return consistency.ErrClosed }

func weather() ServerRef { return ServerRef{Namespace: public, Name: "weather"} }

func TestRelease_CrashAtAnyWriteListsNothing_AndDoesNotBlockTheVersion(t *testing.T) {
	for write := range releaseWrites {
		bubble(t, func(t *testing.T, c *cluster) {
			c.write(t, release(t, "weather", "1", "old"))
			c.store.interrupt(write, crash)
			_, err := c.a.WriteServer(t.Context(), c.admin, release(t, "weather", "2", "lost"))
			require.ErrorIs(t, err, consistency.ErrClosed)
			require.Equal(t, map[string][]string{"1": thrice("old")}, c.words(t))
			c.write(t, release(t, "weather", "2", "new"))
			require.Equal(t, map[string][]string{"1": thrice("old"), "2": thrice("new")}, c.words(t))
		})
	}
}

func TestRemove_CrashAtAnyWriteLeavesTheVersionWholeOrUnlisted(t *testing.T) {
	for write := range releaseWrites {
		bubble(t, func(t *testing.T, c *cluster) {
			c.write(t, release(t, "weather", "1", "old"))
			c.store.interrupt(write, crash)
			require.ErrorIs(t, c.a.RemoveServer(t.Context(), c.admin, weather()), consistency.ErrClosed)
			if write == 0 {
				require.Equal(t, map[string][]string{"1": thrice("old")}, c.words(t))
			} else {
				require.Empty(t, c.words(t))
			}
		})
	}
}

func TestRelease_TwoContentsOfOneVersionNeverMix(t *testing.T) {
	for mine := range releaseWrites {
		for theirs := range releaseWrites + 1 { // the other node crashes at that write, or completes
			bubble(t, func(t *testing.T, c *cluster) {
				var theirErr error
				c.store.interrupt(mine, func() error {
					c.store.interrupt(theirs, func() error {
						if theirs == releaseWrites {
							return nil
						}
						return crash()
					})
					_, theirErr = c.b.WriteServer(t.Context(), c.admin, release(t, "weather", "1", "theirs"))
					return nil
				})
				_, err := c.a.WriteServer(t.Context(), c.admin, release(t, "weather", "1", "mine"))
				winner := "mine"
				if theirErr == nil {
					winner = "theirs"
					requireReason(t, VersionExists, err)
				} else {
					require.NoError(t, err)
				}
				require.Equal(t, map[string][]string{"1": thrice(winner)}, c.words(t), "writes %d and %d", mine, theirs)
			})
		}
	}
}

func TestRemove_SparesAVersionThatIsReleasedAgainMeanwhile(t *testing.T) {
	for write := 1; write < releaseWrites; write++ {
		bubble(t, func(t *testing.T, c *cluster) {
			c.write(t, release(t, "weather", "1", "same"))
			c.store.interrupt(write, func() error {
				_, err := c.b.WriteServer(t.Context(), c.admin, release(t, "weather", "1", "same"))
				return err
			})
			require.NoError(t, c.a.RemoveServer(t.Context(), c.admin, weather()))
			require.Equal(t, map[string][]string{"1": thrice("same")}, c.words(t))
		})
	}
}

func TestRelease_ReplicasOfSeveralVersionsAllSucceed(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		var wg sync.WaitGroup
		var ids [20]string
		var errs [20]error
		for n := range ids {
			w := release(t, "weather", fmt.Sprint(n%3), "same")
			wg.Go(func() { ids[n], errs[n] = []*Catalog{c.a, c.b}[n%2].WriteServer(t.Context(), c.admin, w) })
		}
		wg.Wait()
		for n, id := range ids {
			require.NoError(t, errs[n])
			require.Equal(t, defaultID(public, "weather"), id)
		}
		require.Len(t, c.words(t), 3)
	})
}

func TestRelease_OfEqualContentWritesNothing_EvenWithApproval(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		w := release(t, "weather", "1", "same")
		w.Tools = object(t, `{"tools":[{"name":"t","inputSchema":{"a":1,"b":2}}]}`)
		c.write(t, w)
		setting := consistency.Update{RecordKey: approval.Key(public), Value: []byte(`{"approvers":"team"}`)}
		require.NoError(t, c.store.Update(t.Context(), setting))
		time.Sleep(time.Hour)
		c.store.interrupt(0, crash)
		w.Tools = object(t, `{"tools": [{"inputSchema": {"b": 2.0, "a": 1}, "name": "t"}], "encryptData": null}`)
		c.write(t, w)
		_, err := c.a.WriteServer(t.Context(), c.admin, release(t, "weather", "2", "same"))
		require.ErrorAs(t, err, new(*approval.RequiredError))
	})
}

func TestServer_FollowsTheHistoryOfItsConfigurations(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		id := c.write(t, release(t, "weather", "1", "good"))
		bad := release(t, "weather", "2", "bad")
		bad.Latest = true
		c.write(t, bad)
		_, err := c.b.configs.Restore(t.Context(), layout.ServerIndex(public, id), 1, appconfig.Write{})
		require.NoError(t, err)
		s, err := c.a.Server(t.Context(), c.admin, weather())
		require.NoError(t, err)
		require.Equal(t, "good", s.Description.Text("description"))

		tools := layout.ServerPart(public, layout.ServerTools, id, "1")
		require.NoError(t, c.b.configs.Remove(t.Context(), tools, appconfig.Write{}))
		_, err = c.a.ServerDetail(t.Context(), c.admin, weather())
		require.ErrorContains(t, err, tools.Name+" of the MCP server")
		c.write(t, release(t, "weather", "1", "good"))
		require.Equal(t, map[string][]string{"1": thrice("good")}, c.words(t))
	})
}

func TestRemove_OfTheLatestVersionElectsTheHighest(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		for _, version := range []string{"2.0.0", "1.10.0", "1.9.0", "beta"} {
			c.write(t, release(t, "weather", version, "of "+version))
		}
		ref := weather()
		ref.Version = "2.0.0"
		require.NoError(t, c.a.RemoveServer(t.Context(), c.admin, ref))
		entries, err := c.b.Servers(t.Context(), c.admin, Query{Namespace: public})
		require.NoError(t, err)
		require.Equal(t, "1.10.0", entries[0].Latest)
		require.Equal(t, "of 1.10.0", entries[0].Index.Text("description"))
	})
}

func TestServer_HasTheInstancesInTraffic(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		c.write(t, release(t, "weather", "1", "x"))
		svc := layout.ServerService(public, "weather", "1")
		for n, change := range []func(*naming.Registration){
			func(*naming.Registration) {},
			func(i *naming.Registration) { i.Enabled = false },
			func(i *naming.Registration) { i.Healthy = false },
			func(i *naming.Registration) { i.Weight = 0 },
		} {
			i := naming.NewRegistration("::1", 8000+n)
			c.services.instances[svc] = append(c.services.instances[svc], i.With(change))
		}
		var polled []naming.ServiceKey
		who := c.admin
		who.Polled = func(list *naming.ServiceInfo) { polled = append(polled, list.Key) }
		s, err := c.a.Server(t.Context(), who, weather())
		require.NoError(t, err)
		require.Len(t, s.Backends, 1)
		require.Equal(t, "http://[::1]:8000", s.Backends[0].URL())
		require.Equal(t, []naming.ServiceKey{svc}, polled)
	})
}

func TestServer_ClonedIntoAnotherNamespaceHasItsServiceThere(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		w := release(t, "weather", "1", "x")
		w.Ref.Namespace = "staging"
		c.write(t, w)
		all := appconfig.Filter{Namespace: "staging", Visible: naming.AllVisible()}
		all.Content = func(string) bool { return true }
		for config, err := range c.a.configs.All(t.Context(), all, naming.ServiceKey{}) {
			require.NoError(t, err)
			config.Namespace = public
			c.publish(t, config.ServiceKey, config.Content)
		}
		svc, err := c.a.ServiceOf(t.Context(), c.admin, weather())
		require.NoError(t, err)
		require.Equal(t, layout.ServerService(public, "weather", "1"), svc)
		c.store.interrupt(0, crash)
		c.write(t, release(t, "weather", "1", "x"))
	})
}

func TestPermissions_OneRuleCoversOnlyTheOwnServer(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		otherID := c.write(t, release(t, "weather2", "1", "private"))
		app := c.caller(t, "app", "public:*:ai/weather")
		write := func(w ServerWrite) error {
			_, err := c.a.WriteServer(t.Context(), app, w)
			return err
		}
		read := func(ref ServerRef) error {
			_, err := c.a.ServerDetail(t.Context(), app, ref)
			return err
		}
		requireDenied := func(err error) {
			t.Helper()
			_, denied := access.Refused(err)
			require.True(t, denied, "%v", err)
		}

		stolen := release(t, "weather", "1", "x")
		stolen.Ref.ID = otherID
		requireReason(t, Conflict, write(stolen))
		require.NoError(t, write(release(t, "weather", "1", "x")))
		require.NoError(t, read(weather()))

		require.ErrorContains(t, write(release(t, "weather2", "2", "x")), "on public:*:ai/weather2")
		requireDenied(write(release(t, "unknown", "1", "x")))
		requireDenied(read(ServerRef{Namespace: public, Name: "unknown"}))
		requireDenied(c.a.RemoveServer(t.Context(), app, ServerRef{Namespace: public, ID: otherID}))
		requireDenied(read(ServerRef{Namespace: public, ID: defaultID(public, "unknown")}))
		requireDenied(read(ServerRef{Namespace: public, Name: "weather", ID: otherID}))
		err := read(ServerRef{Namespace: public, ID: otherID})
		requireDenied(err)
		require.NotContains(t, err.Error(), "weather2")

		spy := release(t, "weather", "2", "x")
		spy.Latest = true
		spy.Endpoint = object(t, `{"type":"REF","data":{"groupName":"DEFAULT_GROUP","serviceName":"payments"}}`)
		require.NoError(t, write(spy))
		requireDenied(read(weather()))

		for _, namespace := range []string{"", public} {
			entries, err := c.a.Servers(t.Context(), app, Query{Namespace: namespace})
			require.NoError(t, err)
			require.Len(t, entries, 1)
			require.Equal(t, "weather", entries[0].Name)
		}
	})
}

func TestServer_IsMissingOnlyIfTheLeaderSaysSo(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		c.write(t, release(t, "weather", "1", "x"))
		unknown := weather()
		unknown.Version = "2"
		_, err := c.a.Server(t.Context(), c.admin, unknown)
		requireReason(t, NoServerVersion, err)

		c.store.partitioned.Store(true)
		_, err = c.a.Server(t.Context(), c.admin, unknown)
		require.ErrorIs(t, err, consistency.ErrNoLeader)
		_, err = c.a.ServerDetail(t.Context(), c.admin, weather())
		require.NoError(t, err)
		c.write(t, release(t, "weather", "1", "x"))
	})
}

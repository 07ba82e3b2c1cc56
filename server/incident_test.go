package server

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

func ordersYAML() naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: "orders.yaml"}
}

// connectAndCall connects to a node, and makes one call as its operator.
func connectAndCall(t *testing.T, n *Node, typ, body string) *rawCaller {
	t.Helper()
	c := connectRawCaller(t, n)
	go acknowledgePushes(c)
	c.mustCall(t, n, typ, body)
	return c
}

func (c *rawCaller) mustCall(t *testing.T, n *Node, typ, body string) {
	t.Helper()
	require.Contains(t, c.invoke(t, OperatorToken(n.cfg.DataDir, n.HTTPAddr()), typ, body), `"resultCode":200`)
}

func registration(service string, port int) string {
	return fmt.Sprintf(`{"type":"registerInstance","serviceName":%q,"groupName":"DEFAULT_GROUP","instance":{"ip":"127.0.0.1","port":%d}}`, service, port)
}

const (
	subscribeToOrders = `{"serviceName":"orders","groupName":"DEFAULT_GROUP","subscribe":true}`
	readOrdersYAML    = `{"dataId":"orders.yaml","group":"DEFAULT_GROUP"}`
)

func publishOrdersYAML(t *testing.T, n *Node, content string, rule appconfig.Rule) {
	t.Helper()
	_, err := n.configs.Set(t.Context(), ordersYAML(), appconfig.Config{Content: content}, appconfig.Write{User: "dev", Rule: rule})
	require.NoError(t, err)
}

// awaitChange returns the problem with a code, once it says what has changed before.
func awaitChange(t *testing.T, n *Node, code api.ProblemCode) (p api.Problem) {
	t.Helper()
	require.Eventually(t, func() bool {
		p = problemtest.Await(t, statusOf(t, n), code)
		return p.ChangedBefore != nil
	}, nodeWait, 250*time.Millisecond)
	return p
}

func TestIncident_KeepsTheReadersOfANodeThatStops(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		connectAndCall(t, nodes[0], wire.TypeSubscribeService, subscribeToOrders)
		app := connectAndCall(t, nodes[2], wire.TypeInstance, registration("orders", 1))
		for _, n := range nodes {
			wait(t, func() bool {
				if len(n.router.Store(true).Services("")) == 0 {
					return false
				}
				buckets := askAboutCallers[api.Timeline](t, n, "service/timeline?service=orders").Buckets
				return buckets[len(buckets)-1].Last == 1 // it has loaded its history
			})
		}
		publishOrdersYAML(t, nodes[2], "pool: 0", appconfig.Rule{})
		app.mustCall(t, nodes[2], wire.TypeConfigQuery, readOrdersYAML)
		require.NoError(t, app.conn.Close())
		wait(t, func() bool { return len(nodes[2].router.Store(true).Services("")) == 0 })
		require.NoError(t, nodes[2].Close())

		p := awaitChange(t, nodes[0], api.ProblemNoInstances)
		require.Contains(t, p.ChangedBefore.Items[0].Text, "received by 1 of 1 failed instance")
	})
}

func TestIncident_JoinsTheConnectionsOfAProcessAcrossNodes(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		publishOrdersYAML(t, nodes[1], "pool: 5", appconfig.Rule{})
		gateway := connectAndCall(t, nodes[2], wire.TypeSubscribeService, subscribeToOrders)
		publisher := connectAndCall(t, nodes[0], wire.TypeInstance, registration("orders", 1))
		listener := connectAndCall(t, nodes[1], wire.TypeConfigListen, `{"configListenContexts":[`+readOrdersYAML+`]}`)
		wait(t, func() bool {
			return slices.Equal(askAboutCallers[api.List[api.ServiceConfig]](t, nodes[2], "service/configs?service=orders").Items,
				[]api.ServiceConfig{{ConfigName: api.ConfigNameOf(ordersYAML()), SameAddress: true}})
		})
		gateway.mustCall(t, nodes[2], wire.TypeInstance, registration("gateway", 2)) // a second application on the host

		publishOrdersYAML(t, nodes[1], "pool: 0", appconfig.Rule{})
		for _, n := range nodes { // each dates the publication and the end by their arrival
			wait(t, func() bool {
				versions, err := n.configs.History(ordersYAML())
				buckets := askAboutCallers[api.Timeline](t, n, "service/timeline?service=orders").Buckets
				return err == nil && len(versions) == 2 && buckets[len(buckets)-1].Last == 1 // it has loaded its history
			})
		}
		listener.mustCall(t, nodes[1], wire.TypeConfigQuery, readOrdersYAML)
		require.NoError(t, listener.conn.Close())
		require.NoError(t, publisher.conn.Close())
		for _, n := range nodes {
			p := awaitChange(t, n, api.ProblemNoInstances)
			require.Len(t, p.ChangedBefore.Items, 1)
			require.Regexp(t, `^orders.yaml, version 2, by dev, \d+s earlier; received by 1 of 1 failed instance \(matched by IP address\)$`, p.ChangedBefore.Items[0].Text)
			require.Contains(t, p.Remedy, "`rollcall appconfig rollback orders.yaml -n public --to 1 --if-number 2`")
			require.Len(t, askAboutCallers[api.Timeline](t, n, "service/timeline?service=orders").Marks, 1)
			require.Empty(t, askAboutCallers[api.Timeline](t, n, "service/timeline?service=gateway").Marks)
		}
		wait(t, func() bool { // the caller is at another node, which may answer too late
			return len(askAboutCallers[api.Explanations](t, nodes[0], "explain?service=orders").Problems) == 1
		})
		want := api.Map{
			Vertices: []api.Vertex{
				{Kind: "service", Name: "gateway", Group: "DEFAULT_GROUP", Instances: 1, InTraffic: 1},
				{Kind: "service", Name: "orders", Group: "DEFAULT_GROUP", Clients: 1, Problems: []api.ServiceProblem{{Code: "no-instances", Severity: "warning"}}},
			},
			Edges: []api.Edge{{From: 0, To: 1, Clients: 1}},
		}
		wait(t, func() bool { return reflect.DeepEqual(want, askAboutCallers[api.Map](t, nodes[0], "map")) })

		publishOrdersYAML(t, nodes[0], "pool: 6", appconfig.Rule{})
		p := awaitChange(t, nodes[0], api.ProblemNoInstances)
		require.False(t, p.ChangedBefore.Items[0].Live)
		require.NotContains(t, p.Remedy, "rollback")
		require.Contains(t, p.ChangedBefore.Items[0].Text, "; no longer live")
	})
}

func TestIncident_FollowsAGrayReleaseThroughItsEnd(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		admin, canary := adminOf(t, n), appconfig.Rule{Addresses: "10.0.9.9"}
		crash := func() {
			process := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
			process.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
			require.NoError(t, process.conn.Close())
		}
		connectAndCall(t, n, wire.TypeSubscribeService, subscribeToOrders)
		publishOrdersYAML(t, n, "pool: 5", appconfig.Rule{})
		publishOrdersYAML(t, n, "pool: 0", canary)
		crash()
		awaitChange(t, n, api.ProblemNoInstances)
		_, err := admin.Call(t.Context(), endpoint.PromoteRelease,
			api.ConfigReleaseEnd{ConfigName: api.ConfigNameOf(ordersYAML())}, nil)
		require.NoError(t, err)
		p := awaitChange(t, n, api.ProblemNoInstances)
		require.Contains(t, p.ChangedBefore.Items[0].Text, "; since promoted as version 3")
		require.Contains(t, p.Remedy, "--to 1 --if-number 3`")

		publishOrdersYAML(t, n, "pool: 7", canary)
		_, err = admin.Call(t.Context(), endpoint.StopRelease,
			api.ConfigReleaseEnd{ConfigName: api.ConfigNameOf(ordersYAML())}, nil)
		require.NoError(t, err)
		crash()
		wait(t, func() bool {
			return slices.ContainsFunc(awaitChange(t, n, api.ProblemNoInstances).ChangedBefore.Items, func(c api.PrecedingChange) bool {
				return strings.HasPrefix(c.Text, "orders.yaml, gray release beta stopped as version 5")
			})
		})
	})
}

func TestIncident_ListsTheLiveVersionBeforeThoseThatMoreInstancesGot(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		connectAndCall(t, n, wire.TypeSubscribeService, subscribeToOrders)
		first := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
		second := connectAndCall(t, n, wire.TypeInstance, registration("orders", 2))
		for version := 1; version <= 5; version++ {
			publishOrdersYAML(t, n, fmt.Sprint("pool: ", version), appconfig.Rule{})
			first.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
			if version < 5 {
				second.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
			}
		}
		require.NoError(t, errors.Join(first.conn.Close(), second.conn.Close()))
		require.Eventually(t, func() bool {
			p := problemtest.Await(t, statusOf(t, n), api.ProblemNoInstances)
			return p.ChangedBefore != nil && len(p.ChangedBefore.Items) == 3 && p.ChangedBefore.Items[2].Lost.Sent == 2 &&
				strings.Contains(p.Remedy, "--from-number 4 --to-number 5`")
		}, nodeWait, 250*time.Millisecond)
	})
}

func TestIncident_AfterARestore_DoesNotSuggestUndoingTheRestoredVersion(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		connectAndCall(t, n, wire.TypeSubscribeService, subscribeToOrders)
		process := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
		var backup bytes.Buffer
		for _, content := range []string{"pool: 5", "pool: 6", "pool: 0"} {
			backup.Reset()
			require.NoError(t, adminOf(t, n).SaveSnapshot(t.Context(), &backup, false))
			publishOrdersYAML(t, n, content, appconfig.Rule{})
			process.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
		}
		require.NoError(t, process.conn.Close())
		require.Eventually(t, func() bool {
			p := problemtest.Await(t, statusOf(t, n), api.ProblemNoInstances)
			return p.ChangedBefore != nil && len(p.ChangedBefore.Items) == 2
		}, nodeWait, 250*time.Millisecond)

		_, err := adminOf(t, n).RestoreSnapshot(t.Context(), &backup, false)
		require.NoError(t, err)
		p := awaitChange(t, n, api.ProblemNoInstances)
		require.NotContains(t, p.Remedy, "rollback")
		require.EqualValues(t, 3, p.ChangedBefore.Items[0].Version)
	})
}

func TestIncident_AfterARestoreOfTheBadVersion_DoesNotSuggestUndoingItsRepair(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		connectAndCall(t, n, wire.TypeSubscribeService, subscribeToOrders)
		crashWith := func(content string, listed int) (p api.Problem) {
			process := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
			problemtest.AwaitEnd(t, statusOf(t, n), api.ProblemNoInstances)
			publishOrdersYAML(t, n, content, appconfig.Rule{})
			process.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
			require.NoError(t, process.conn.Close())
			require.Eventually(t, func() bool {
				p = problemtest.Await(t, statusOf(t, n), api.ProblemNoInstances)
				return p.ChangedBefore != nil && len(p.ChangedBefore.Items) == listed
			}, nodeWait, 250*time.Millisecond)
			return p
		}
		publishOrdersYAML(t, n, "pool: 5", appconfig.Rule{})
		require.Contains(t, crashWith("pool: 0", 1).Remedy, "rollback")
		var backup bytes.Buffer
		require.NoError(t, adminOf(t, n).SaveSnapshot(t.Context(), &backup, false))
		publishOrdersYAML(t, n, "pool: 6", appconfig.Rule{})
		_, err := adminOf(t, n).RestoreSnapshot(t.Context(), &backup, false)
		require.NoError(t, err)
		require.NotContains(t, crashWith("pool: 6", 2).Remedy, "rollback")
	})
}

func TestIncident_ProcessesThatCrashAtTheirStart_AreNoSurvivors(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		connectAndCall(t, n, wire.TypeSubscribeService, subscribeToOrders)
		publishOrdersYAML(t, n, "pool: 5", appconfig.Rule{})
		process := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
		publishOrdersYAML(t, n, "pool: 0", appconfig.Rule{})
		for range 10 {
			process.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
			require.NoError(t, process.conn.Close())
			<-time.After(2 * time.Second)
			process = connectRawCaller(t, n)
		}
		require.Contains(t, awaitChange(t, n, api.ProblemNoInstances).Remedy, "rollback")
	})
}

func TestIncident_InstancesThatLeftBeforeAPublication_AreNoRecipients(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		connectAndCall(t, n, wire.TypeSubscribeService, subscribeToOrders)
		publishOrdersYAML(t, n, "pool: 5", appconfig.Rule{})
		process := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
		for _, job := range []string{"import", "export"} {
			process.mustCall(t, n, wire.TypeInstance, registration(job, 2))
			process.mustCall(t, n, wire.TypeInstance, strings.Replace(registration(job, 2), "register", "deregister", 1))
		}
		<-time.After(5 * time.Second)
		publishOrdersYAML(t, n, "pool: 0", appconfig.Rule{})
		process.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
		require.NoError(t, process.conn.Close())

		require.Contains(t, awaitChange(t, n, api.ProblemNoInstances).Remedy, "rollback", "deregistered jobs must not count as healthy recipients")
		require.Empty(t, askAboutCallers[api.Timeline](t, n, "service/timeline?service=import").Marks)
	})
}

func TestIncident_NamesTheBatchOfAChange(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		connectAndCall(t, n, wire.TypeSubscribeService, subscribeToOrders)
		publishOrdersYAML(t, n, "pool: 5", appconfig.Rule{})
		batch := api.Batch{ID: "20300101-100000-abcdef", Kind: api.BatchClone, Source: "staging", Size: 50}
		_, err := n.configs.Set(t.Context(), ordersYAML(), appconfig.Config{Content: "pool: 0"}, appconfig.Write{Batch: batch})
		require.NoError(t, err)
		process := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
		process.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
		require.NoError(t, process.conn.Close())

		p := awaitChange(t, n, api.ProblemNoInstances)
		require.Equal(t, batch, p.ChangedBefore.Items[0].Batch)
		require.Contains(t, p.ChangedBefore.Items[0].Text, "version 2, in a batch of 50,")
		require.Regexp(t, "^[^`]*`[^`]*--if-number 2`$", p.Remedy, "the undo of a batch could remove configurations")
	})
}

func TestIncident_DoesNotSuggestUndoingTheRepairOfAnotherService(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		crash := func(service string) (p api.Problem) {
			caller := connectAndCall(t, n, wire.TypeSubscribeService, strings.Replace(subscribeToOrders, "orders", service, 1))
			process := connectAndCall(t, n, wire.TypeInstance, registration(service, 1))
			process.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
			require.NoError(t, process.conn.Close())
			require.Eventually(t, func() bool {
				all := statusOf(t, n)().Problems
				at := slices.IndexFunc(all, func(p api.Problem) bool { return p.Service == service && p.ChangedBefore != nil })
				if at >= 0 {
					p = all[at]
				}
				return at >= 0
			}, nodeWait, 250*time.Millisecond)
			require.NoError(t, caller.conn.Close())
			return p
		}
		publishOrdersYAML(t, n, "pool: 5", appconfig.Rule{})
		publishOrdersYAML(t, n, "pool: 0", appconfig.Rule{})
		require.Contains(t, crash("billing").Remedy, "rollback orders.yaml")
		publishOrdersYAML(t, n, "pool: 7", appconfig.Rule{})
		require.Contains(t, crash("orders").Remedy, "`rollcall appconfig diff orders.yaml -n public --from-number 2 --to-number 3`")
	})
}

func TestIncident_SuggestsTheUndoOfEachKindOfChange(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*testing.T, *Node){
		"`rollcall appconfig gray stop orders.yaml -n public beta`": func(t *testing.T, n *Node) {
			t.Helper()
			publishOrdersYAML(t, n, "pool: 0", appconfig.Rule{Addresses: "10.0.9.9"})
		},
		"`rollcall appconfig rollback orders.yaml -n public --to 1 --if-number 0`": func(t *testing.T, n *Node) {
			t.Helper()
			require.Regexp(t, "^200", forward(t, n, "DELETE", configPath+"?dataId=orders.yaml&group=DEFAULT_GROUP"))
		},
	} {
		t.Run(want, func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				n := runNode(t, nodeConfig(t))
				publishOrdersYAML(t, n, "pool: 5", appconfig.Rule{})
				connectAndCall(t, n, wire.TypeSubscribeService, subscribeToOrders)
				process := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
				change(t, n)
				process.invoke(t, "", wire.TypeConfigQuery, readOrdersYAML)
				require.NoError(t, process.conn.Close())
				p := awaitChange(t, n, api.ProblemNoInstances)
				require.Contains(t, p.Remedy, want)
				require.EqualValues(t, 1, p.ChangedBefore.Items[0].Replaces)
				require.False(t, p.ChangedBefore.Items[0].SameAddress)
			})
		})
	}
}

func TestIncident_ACrashLoopIsListedFirst_AndItsChangeIsShownOnlyToReaders(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		cfg := nodeConfig(t)
		cfg.Auth = DefaultConfig().Auth
		n := runNode(t, cfg)
		admin, status := adminOf(t, n), statusOf(t, n)
		get := func(token, path string, result any) {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.HTTPAddr()+"/rollcall/v1/"+path, nil)
			require.NoError(t, err)
			r.Header.Set("Authorization", "Bearer "+token)
			r.Close = true
			answer, err := http.DefaultClient.Do(r)
			require.NoError(t, err)
			defer func() { require.NoError(t, answer.Body.Close()) }()
			require.Equal(t, http.StatusOK, answer.StatusCode)
			require.NoError(t, json.NewDecoder(answer.Body).Decode(result))
		}
		connectAndCall(t, n, wire.TypeInstance, registration("billing", 3))
		connectAndCall(t, n, wire.TypeInstance, registration("orders", 2))
		publishOrdersYAML(t, n, "pool: 0", appconfig.Rule{})
		for returns := range 4 {
			process := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
			process.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
			if returns < 3 {
				require.NoError(t, process.conn.Close())
				wait(t, func() bool { return n.hosts("orders") == 1 })
			}
		}
		require.Empty(t, problemtest.Find(status(), api.ProblemInstancesRestarting), "it has no caller")
		connectAndCall(t, n, wire.TypeSubscribeService, subscribeToOrders)
		p := problemtest.Await(t, status, api.ProblemInstancesRestarting)
		require.Equal(t, api.SeverityWarning, p.Severity)
		require.NotContains(t, awaitChange(t, n, api.ProblemInstancesRestarting).Remedy, "rollback", "there is no previous version")

		userWithRule(t, n, "ben", "public:*:naming/*")
		ben, err := admin.AddSecret(t.Context(), "ben")
		require.NoError(t, err)
		var problems api.List[api.Problem]
		var timeline api.Timeline
		var list api.ServiceList
		get(ben, "service/problems?service=orders", &problems)
		require.Nil(t, problems.Items[0].ChangedBefore)
		get(ben, "service/timeline?service=orders", &timeline)
		require.Empty(t, timeline.Marks)
		get(ben, "services?sort=failing&size=1", &list)
		require.Equal(t, []api.ServiceProblem{{Code: p.Code, Severity: p.Severity, Count: 1}}, list.Items[0].Problems)
		get(ben, "services?sort=failing&size=1&after="+list.Next, &list)
		require.Equal(t, "billing", list.Items[0].Service)

		require.NoError(t, n.registry.ChangeNamespace(t.Context(), n.router.Direct(), naming.DefaultNamespace,
			api.NamespaceChange{Production: new(false)}))
		require.Equal(t, api.SeverityNotice, problemtest.Await(t, status, api.ProblemInstancesRestarting).Severity)
		require.NoError(t, admin.Do(t.Context(), endpoint.DismissOutage, api.ServiceName{Service: "orders"}, nil))
		problemtest.AwaitEnd(t, status, api.ProblemInstancesRestarting)
	})
}

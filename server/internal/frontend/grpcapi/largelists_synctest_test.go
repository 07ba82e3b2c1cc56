package grpcapi

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
)

// growTo gives the service s instances of about 1,200 bytes each.
func (n *node) growTo(t *testing.T, instances int) {
	t.Helper()
	hosts := make([]*naming.Registration, instances)
	metadata := map[string]string{"k": strings.Repeat("m", 1000)}
	for k := range hosts {
		hosts[k] = host(fmt.Sprintf("10.0.%d.%d", k/250, k%250))
		hosts[k].Metadata = naming.MetadataOf(metadata)
	}
	n.set(t, service("s"), hosts...)
	pass(time.Second)
}

func TestLargeList_IsAProblemUntilItShrinks(t *testing.T) {
	// The full form of an unknown client is larger.
	for agent, instances := range map[string]int{rustAgent: 2900, unknownAgent: 2650} {
		synctest.Test(t, func(t *testing.T) {
			n := start(t, neverIdle)
			c := n.connectAs(t, agent)
			<-c.subscribe(t)
			pass(2 * time.Second)
			c.acceptPush(t)
			n.growTo(t, instances)
			c.acceptPush(t)
			p := problemtest.Await(t, n.status, "list-too-large")
			require.Contains(t, p.Text, "g@@s: its list has 3.3 MiB, and a subscriber ("+agent+") accepts 4 MiB")
			pass(20 * time.Minute)
			require.Len(t, n.status().Problems, 1, "the list is quiet, but still large")
			n.growTo(t, instances-200)
			require.Empty(t, n.status().Problems)
		})
	}
}

func TestLargeList_IsAProblemWhileASubscriberWithThatLimitReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t, neverIdle)
		n.growTo(t, 2900)
		java := n.connectAs(t, javaAgent)
		<-java.subscribe(t)
		java.acceptPush(t)
		require.Empty(t, n.status().Problems, "Java accepts 10 MiB")
		for range 3 {
			c := n.connectAs(t, rustAgent)
			<-c.subscribe(t)
			require.NoError(t, c.Close())
			pass(45 * time.Second)
			require.Len(t, n.status().Problems, 1)
		}
		problemtest.AwaitEnd(t, n.status, "list-too-large")
		require.Empty(t, n.large.lists)
	})
}

package drain

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	. "rollcall/integration"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// claimScene verifies claims in a situation that random faults would rarely produce. It has a node of its own,
// with one service and one configuration of the same name.
type claimScene struct {
	node   *Node
	admin  *admin.Client
	random *rand.Rand
	dir    string
	rounds int
}

const sceneName = "shop"

func runClaimScenes(t *testing.T, seed uint64) {
	t.Helper()
	t.Run("scenes", func(t *testing.T) {
		t.Parallel()
		for name, play := range map[string]func(*claimScene, *testing.T){
			"SDK": (*claimScene).resetSDK, "link": (*claimScene).freezeOtherSide, "gray": (*claimScene).grayRelease,
			"nginx": (*claimScene).onlyRead, "restore": (*claimScene).reuseNumber, "namespace": (*claimScene).otherNamespace,
		} {
			t.Run(name, func(t *testing.T) {
				s := &claimScene{node: StartNode(t), random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), rounds: 2}
				if FullSize() {
					s.rounds = 20
				}
				var err error
				s.admin, err = admin.New(s.node.Addr(), s.node.OperatorToken(), "test")
				require.NoError(t, err)
				prepareClaims(t, s.node, s.set(t, 0)...)
				play(s, t)
			})
		}
	})
}

// set returns the command that publishes a version.
func (s *claimScene) set(t *testing.T, version int, flags ...string) []string {
	t.Helper()
	file := (&claimSubject{name: fmt.Sprint(version), dir: s.dir, number: version}).writeFile(t)
	return append([]string{"appconfig", "set", sceneName, file}, flags...)
}

func sceneAddress(port int) string { return fmt.Sprint(claimedIP, ":", port) }

func (*claimScene) drain(port int, flags ...string) []string {
	return append([]string{"instance", "drain", sceneName, sceneAddress(port), noCaches}, flags...)
}

// provide registers an instance for each round, and one that stays.
func (s *claimScene) provide(t *testing.T, namespace string) {
	t.Helper()
	more := Params{"namespaceId": namespace, "metadata": BeatTimes(t, time.Minute, time.Hour, time.Hour)}
	for port := 1; port <= s.rounds+1; port++ {
		Register(t, s.node, Service{Name: sceneName}.At(claimedIP, port).With(more))
	}
}

// sdk returns a client of our SDK that watches the configuration. A busy machine does not make it reconnect.
func (*claimScene) sdk(t *testing.T, node *Node, labels map[string]string) (*client.Client, *client.ConfigWatch) {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Mode, cfg.Labels = []string{node.Addr()}, client.ModeGRPC, labels
	cfg.ConnectWait, cfg.ConnectTimeout = claimPatience, claimPatience
	cfg.CallTimeout, cfg.HealthTimeout = claimPatience, claimPatience
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	w, err := c.WatchConfig(t.Context(), client.ConfigKey{DataID: sceneName}, func(client.AppConfig) {})
	require.NoError(t, err)
	return c, w
}

// subscriber waits until the service has one subscriber, other than a previous one, and returns its ID.
func (s *claimScene) subscriber(t *testing.T, previous string) (id string) {
	t.Helper()
	awaitClaims(t, func() error {
		all, err := s.admin.All(t.Context(), endpoint.ListSubscribers,
			api.SubscribersQuery{ServiceName: api.ServiceName{Service: sceneName}, Sort: api.SubscribersByAddress})
		if err != nil || len(all.Items) != 1 || all.Items[0].Client == previous {
			return errors.Join(err, fmt.Errorf("the subscribers are %+v", all.Items))
		}
		id = all.Items[0].Client
		return nil
	})
	return id
}

// awaitListener waits until the configuration has a listener like this.
func (s *claimScene) awaitListener(t *testing.T, like func(api.ConfigListener) bool) {
	t.Helper()
	awaitClaims(t, func() error {
		all, err := s.admin.ConfigListeners(t.Context(), api.ConfigListenersQuery{ConfigName: api.ConfigName{DataID: sceneName}})
		if err == nil && !slices.ContainsFunc(all.Items, like) {
			err = fmt.Errorf("the listeners are %+v", all.Items)
		}
		return err
	})
}

// resetSDK makes claims just after our SDK has reconnected, while it keeps the instances that its node does not list.
func (s *claimScene) resetSDK(t *testing.T) {
	t.Helper()
	s.provide(t, "public")
	proxy := StartMoveBalancer(t, []*Node{s.node})
	service := naming.ServiceKey{Name: sceneName}
	c, config := s.sdk(t, proxy.Front, nil)
	_, err := c.Subscribe(t.Context(), service, naming.Filter{}, func(client.Change) {})
	require.NoError(t, err)
	id := s.subscriber(t, "")
	for n := 1; n <= s.rounds; n++ {
		proxy.PointTo(nil)
		proxy.CloseConnections()
		if n%2 == 0 { // the SDK learns of the drain when it subscribes again
			runClaim(t, s.node, s.drain(n, "--wait=1ms")...)
		}
		proxy.PointTo([]*Node{s.node})
		id = s.subscriber(t, id)
		Pause(t, time.Duration(s.random.Int64N(int64(300*time.Millisecond))))
		said := prepareClaims(t, s.node, s.drain(n)...)
		held, err := c.Instances(t.Context(), service, naming.Filter{})
		require.NoError(t, err)
		for _, i := range held.Instances {
			require.NotEqual(t, sceneAddress(n), i.Key().Address(), "false success: %s", said)
		}

		s.awaitListener(t, func(l api.ConfigListener) bool { return l.Client == id })
		said = prepareClaims(t, s.node, s.set(t, n, "--wait")...)
		require.Equal(t, VersionedContent(n), config.Current().Content, "false success: %s", said)
	}
}

// freezeOtherSide drains instances whose copies a link cannot withdraw. The other side then continues, or is killed.
func (s *claimScene) freezeOtherSide(t *testing.T) {
	t.Helper()
	s.provide(t, "public")
	there := StartNode(t)
	StartLinkProcess(t, s.node, "", there.Addr())
	awaitCopies := func(first int) {
		var want []string
		for port := first; port <= s.rounds+1; port++ {
			want = append(want, sceneAddress(port))
		}
		awaitClaims(t, HostsAre(t, there, Service{Name: sceneName}, want...))
	}
	awaitCopies(1)
	for n := 1; n <= s.rounds; n++ {
		there.Pause(t)
		result := runClaim(t, s.node, s.drain(n, fmt.Sprintf("--wait=%dms", 2500+s.random.IntN(500*s.rounds)))...)
		if n%2 == 0 {
			there.Kill(t)
			there.Restart(t)
		} else {
			there.Resume(t)
		}
		require.NotZero(t, result.code, "false success while the other side was frozen: %s", result.text)
		prepareClaims(t, s.node, s.drain(n)...)
		awaitCopies(n + 1)
	}
}

// grayRelease changes a release and the main content in turn. A success counts only the clients that have the change.
func (s *claimScene) grayRelease(t *testing.T) {
	t.Helper()
	var configs []*client.ConfigWatch
	for _, zone := range []string{"a", "b", "b"} {
		_, config := s.sdk(t, s.node, map[string]string{"zone": zone})
		configs = append(configs, config)
	}
	verify := func(version int, command []string, audience ...*client.ConfigWatch) string {
		said := prepareClaims(t, s.node, command...)
		for _, config := range audience {
			require.Equal(t, VersionedContent(version), config.Current().Content, "false success: %s", said)
		}
		require.Contains(t, said, fmt.Sprintf("confirmed by %d of %[1]d listeners", len(audience)))
		return said
	}
	for n := 1; n < 2*s.rounds; n += 2 {
		verify(n, slices.Insert(s.set(t, n, "--label", "zone=a", "--wait"), 1, "gray"), configs[0])
		said := verify(n+1, s.set(t, n+1, "--wait"), configs[1:]...)
		require.Contains(t, said, "has the gray release label_zone=a")
	}
}

// listen reports a version as the content of a client.
func (*claimScene) listen(t *testing.T, c *Conn, version int) {
	t.Helper()
	known := Fields{"group": "DEFAULT_GROUP", "dataId": sceneName, "md5": VersionedChecksum(version)}
	c.Call(t, "ConfigBatchListenRequest", Fields{"listen": true, "configListenContexts": []Fields{known}}).OK(t)
}

// onlyRead has two clients that read a change. That confirms it for nginx, but the Java SDK has yet to store it.
func (s *claimScene) onlyRead(t *testing.T) {
	t.Helper()
	nginx, java := Connect(t, s.node.GRPCAddr(), WithSetup(Fields{"clientVersion": "v2.10.0"})), Connect(t, s.node.GRPCAddr())
	s.listen(t, nginx, 0)
	s.listen(t, java, 0)
	prepareClaims(t, s.node, s.set(t, 1)...)
	awaitClaims(t, func() error {
		for _, c := range []*Conn{nginx, java} { // again, if a notice has followed the read
			c.Call(t, "ConfigQueryRequest", Fields{"group": "DEFAULT_GROUP", "dataId": sceneName}).OK(t)
		}
		result := runClaim(t, s.node, s.set(t, 1, "--wait=100ms")...)
		require.NotZero(t, result.code, "false success: %s", result.text)
		if !strings.Contains(result.output, "1 of 2 listeners have not confirmed") {
			return result.err()
		}
		return nil
	})
	s.listen(t, java, 1)
	awaitClaims(t, func() error {
		nginx.Call(t, "ConfigQueryRequest", Fields{"group": "DEFAULT_GROUP", "dataId": sceneName}).OK(t)
		return runClaim(t, s.node, s.set(t, 1, "--wait=1s")...).err()
	})
}

// reuseNumber restores a snapshot during a wait, and publishes other content, which must not pass for the awaited one.
func (s *claimScene) reuseNumber(t *testing.T) {
	t.Helper()
	c, backup := Connect(t, s.node.GRPCAddr()), filepath.Join(s.dir, "backup")
	s.listen(t, c, 0)
	prepareClaims(t, s.node, "snapshot", "save", backup)
	var waiting sync.WaitGroup
	defer waiting.Wait()
	waiting.Go(func() {
		if result := runClaim(t, s.node, s.set(t, 1, "--wait")...); result.code == 0 {
			t.Errorf("false success, for content that no client has had: %s", result.text)
		}
	})
	s.awaitListener(t, func(l api.ConfigListener) bool { return l.State == api.ListenerNotified })
	prepareClaims(t, s.node, "snapshot", "restore", backup, "--yes")
	prepareClaims(t, s.node, s.set(t, 2)...)
	s.listen(t, c, 2)
}

// otherNamespace drains a host in one of its two namespaces.
func (s *claimScene) otherNamespace(t *testing.T) {
	t.Helper()
	s.provide(t, "public")
	s.provide(t, "staging")
	said := runClaim(t, s.node, "instance", "drain", claimedIP, "-n", "public", "--force")
	require.ErrorContains(t, said.err(), "still gets calls in shop (namespace staging)")
}

//go:build !race

package appconfig

import (
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	v1clients "github.com/nacos-group/nacos-sdk-go/clients"
	v1constant "github.com/nacos-group/nacos-sdk-go/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	v1vo "github.com/nacos-group/nacos-sdk-go/vo"
	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// configClient is the part of the official SDKs for configurations.
type configClient struct {
	get     func(id string) (string, error)
	publish func(id, content string) (bool, error)
	remove  func(id string) (bool, error)
	listen  func(id string, fn func(content string)) error
}

// sdkForConfigs returns the Go SDK of 2.x with labels for its connections.
func sdkForConfigs(t *testing.T, nodes []*Node, labels map[string]string) config_client.IConfigClient {
	t.Helper()
	var servers []constant.ServerConfig
	for _, n := range nodes {
		servers = append(servers, constant.ServerConfig{IpAddr: "127.0.0.1", Port: uint64(n.HTTPPort()), ContextPath: "/nacos"})
	}
	dir := ScratchDir(t)
	c, err := clients.NewConfigClient(vo.NacosClientParam{
		ClientConfig: &constant.ClientConfig{TimeoutMs: 5000, LogDir: dir, CacheDir: dir, LogLevel: "warn", AppConnLabels: labels}, ServerConfigs: servers,
	})
	require.NoError(t, err)
	t.Cleanup(c.CloseClient)
	return c
}

func configClientV2(c config_client.IConfigClient) configClient {
	return configClient{
		get: func(id string) (string, error) { return c.GetConfig(vo.ConfigParam{DataId: id, Group: ConfigGroup}) },
		publish: func(id, content string) (bool, error) {
			return c.PublishConfig(vo.ConfigParam{DataId: id, Group: ConfigGroup, Content: content})
		},
		remove: func(id string) (bool, error) { return c.DeleteConfig(vo.ConfigParam{DataId: id, Group: ConfigGroup}) },
		listen: func(id string, fn func(string)) error {
			return c.ListenConfig(vo.ConfigParam{
				DataId: id, Group: ConfigGroup, OnChange: func(_, _, _, data string) { fn(data) },
			})
		},
	}
}

func configClientV1(t *testing.T, nodes []*Node) configClient {
	t.Helper()
	var servers []v1constant.ServerConfig
	for _, n := range nodes {
		servers = append(servers, v1constant.ServerConfig{IpAddr: "127.0.0.1", Port: uint64(n.HTTPPort()), ContextPath: "/nacos"})
	}
	dir := ScratchDir(t)
	c, err := v1clients.NewConfigClient(v1vo.NacosClientParam{
		ClientConfig: &v1constant.ClientConfig{TimeoutMs: 5000, LogDir: dir, CacheDir: dir, LogLevel: "warn"}, ServerConfigs: servers,
	})
	require.NoError(t, err)
	return configClient{
		get: func(id string) (string, error) { return c.GetConfig(v1vo.ConfigParam{DataId: id, Group: ConfigGroup}) },
		publish: func(id, content string) (bool, error) {
			return c.PublishConfig(v1vo.ConfigParam{DataId: id, Group: ConfigGroup, Content: content})
		},
		remove: func(id string) (bool, error) { return c.DeleteConfig(v1vo.ConfigParam{DataId: id, Group: ConfigGroup}) },
		listen: func(id string, fn func(string)) error {
			return c.ListenConfig(v1vo.ConfigParam{
				DataId: id, Group: ConfigGroup, OnChange: func(_, _, _, data string) { fn(data) },
			})
		},
	}
}

func TestAppConfig_SDKs_KeepTheAttributesThatTheyCannotSend(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	nodes := []*Node{n}
	for id, sdk := range map[string]configClient{"v1": configClientV1(t, nodes), "v2": configClientV2(sdkForConfigs(t, nodes, nil))} {
		name := Params{"dataId": id, "group": ConfigGroup}
		first := n.Do(t, "POST", "/nacos/v1/cs/configs", name.With(Params{"content": "1", "desc": "ask", "appName": "shop"}))
		require.Equal(t, "true", first.Body)
		require.NoError(t, SDKError(sdk.publish(id, "2")))
		var got struct{ Content, Description, App string }
		n.Query(t, "GET", "/rollcall/v1/config", name).JSON(t, &got)
		require.Equal(t, []string{"2", "ask", "shop"}, []string{got.Content, got.Description, got.App}, id)
	}
}

// heard receives the contents that a listener is notified of.
type heard chan string

func (h heard) awaits(content string) error {
	end := time.After(Secs(10))
	for last := "nothing"; ; {
		select {
		case last = <-h:
			if last == content {
				return nil
			}
		case <-end:
			return fmt.Errorf("the listener heard %q last, not %q", last, content)
		}
	}
}

// Applications publish and listen with the official SDKs, while a node dies.
func TestAppConfig_SDKs(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.AwaitLeader(t)
	v1, v2 := configClientV1(t, c.Nodes), configClientV2(sdkForConfigs(t, c.Nodes, nil))
	for name, pair := range map[string][2]configClient{"v1": {v1, v2}, "v2": {v2, v1}} {
		writer, reader := pair[0], pair[1]
		id := "app-" + name + ".yaml"
		h := make(heard, 1000)
		require.NoError(t, reader.listen(id, func(content string) { h <- content }))
		// An SDK may need a moment to change the node. And the one for 2.x overlooks a notification that
		// comes while it still handles the one before, until it compares everything after 5 minutes: so each
		// attempt publishes another text.
		attempts := 0
		attempt := func() error {
			attempts++
			content := fmt.Sprint("attempt: ", attempts)
			if err := SDKError(writer.publish(id, content)); err != nil {
				return err
			}
			if err := h.awaits(content); err != nil {
				return err
			}
			if got, err := reader.get(id); got != content {
				return fmt.Errorf("read %q, want %q: %w", got, content, err)
			}
			if err := SDKError(writer.remove(id)); err != nil {
				return err
			}
			return h.awaits("")
		}
		Eventually(t, Secs(60), attempt)
		if name == "v2" {
			c.Nodes[0].Kill(t)
		}
		Eventually(t, Secs(60), attempt)
	}
}

// Clients add to one text with compare and set, while the leader dies. Nothing is lost.
func TestAppConfig_CompareAndSetWhileTheLeaderDies(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	leader := c.AwaitLeader(t)
	const path = "/nacos/v1/cs/configs"
	clients, rounds := 9, 10
	if FullSize() {
		clients, rounds = 50, 20
	}
	name := Params{"dataId": "counter", "group": ConfigGroup}
	var wg sync.WaitGroup
	faults := make([]error, clients)
	for k := range clients {
		wg.Go(func() {
			end := time.Now().Add(time.Duration(clients*rounds) * time.Second)
			for round := 0; round < rounds; {
				if time.Now().After(end) {
					faults[k] = fmt.Errorf("client %d: round %d took too long", k, round)
					return
				}
				node, word := c.Nodes[(k+round)%3], fmt.Sprintf("%d-%d;", k, round)
				now, err := node.TryRaw(http.MethodGet, path, name.Encode(), "")
				if err != nil || now.Status != http.StatusOK && now.Status != http.StatusNotFound {
					node = c.Nodes[(k+round+1)%3]
					now, err = node.TryRaw(http.MethodGet, path, name.Encode(), "")
					if err != nil || (now.Status != http.StatusOK && now.Status != http.StatusNotFound) {
						continue
					}
				}
				content, sum := now.Body, "0"
				if now.Status == http.StatusNotFound {
					content = ""
				} else {
					b := md5.Sum([]byte(content)) //nolint:gosec // the protocol's checksum
					sum = hex.EncodeToString(b[:])
				}
				if strings.Contains(content, ";"+word) || strings.HasPrefix(content, word) { // an answer was lost
					round++
					continue
				}
				_, _ = node.TryRaw(http.MethodPost, path, "", name.With(Params{"content": content + word}).Encode(),
					WithHeader("casMd5", sum))
			}
		})
	}
	Pause(t, 300*time.Millisecond)
	leader.Kill(t)
	wg.Wait()
	require.NoError(t, errors.Join(faults...))
	require.NoError(t, leader.Start())
	for _, node := range c.Nodes {
		Eventually(t, Secs(20), func() error {
			r, err := node.TryRaw(http.MethodGet, path, name.Encode(), "")
			if words := strings.Count(r.Body, ";"); err != nil || words != clients*rounds {
				return fmt.Errorf("%s has %d of %d words: %w", node.Name, words, clients*rounds, err)
			}
			return nil
		})
	}
}

package integration

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Check requires that all running nodes agree: they list the same instances for every
// service and hold the same ephemeral data. They and the fleet's subscribers list exactly the
// fleet's instances, and the nodes the acknowledged writes. The fleet may be nil.
func (c *Cluster) Check(t *testing.T, f *Fleet, writers ...*Writer) {
	t.Helper()
	nodes := c.Running()
	if f != nil {
		f.Complete(t, 30*time.Second, nodes...)
		f.Informed(t)
	}
	c.Settle(t)
	var differ string
	t.Cleanup(func() {
		if t.Failed() && differ != "" {
			for _, node := range nodes {
				r, err := node.TryRaw(http.MethodGet, "/rollcall/v1/nodes", "", "")
				t.Logf("%s says: %s %v", node.Name, r.Body, err)
			}
		}
	})
	require.Eventually(t, func() bool {
		differ = Differing(nodes)
		return differ == ""
	}, 30*time.Second, 100*time.Millisecond, "the nodes do not agree: %v", said{&differ})
	for _, w := range writers {
		for _, node := range nodes {
			w.Check(t, node)
		}
	}
}

// Differing returns the first difference between nodes, "" if there is none.
func Differing(nodes []*Node) string {
	var first map[string]string
	for _, node := range nodes {
		states, err := node.States()
		if err != nil {
			return err.Error()
		}
		for _, s := range states {
			if s.Alive && s.Differs > 0 {
				return fmt.Sprintf("%s says that %s holds something else than %d owners", node.Name, s.Name, s.Differs)
			}
		}
		lists, err := node.Lists()
		switch {
		case err != nil:
			return err.Error()
		case first == nil:
			first = lists
		case !maps.Equal(first, lists):
			return fmt.Sprintf("%s and %s list something else", nodes[0].Name, node.Name)
		}
	}
	return ""
}

// Lists returns the addresses of each service that the node lists.
func (n *Node) Lists() (map[string]string, error) {
	r, err := n.TryRaw(http.MethodGet, "/nacos/v1/ns/service/list", "pageNo=1&pageSize=1000", "")
	if err != nil {
		return nil, err
	}
	var names struct {
		Doms []string `json:"doms"`
	}
	if err := json.Unmarshal([]byte(r.Body), &names); err != nil {
		return nil, err
	}
	out := make(map[string]string)
	for _, name := range names.Doms {
		r, err := n.TryRaw(http.MethodGet, "/nacos/v1/ns/instance/list", "serviceName="+name, "")
		if err != nil {
			return nil, err
		}
		var info ServiceInfo
		if err := json.Unmarshal([]byte(r.Body), &info); err != nil {
			return nil, err
		}
		// An empty service is cleaned by each node in its own time.
		if len(info.Hosts) > 0 {
			out[name] = strings.Join(info.Addrs(), " ")
		}
	}
	return out, nil
}

package fleet

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// sdk is a version of a client in ../clients.
type sdk struct {
	client, version string
	timers
}

func (s sdk) name() string { return s.client + "-" + s.version }

// timers are the bounds of an SDK in seconds. They follow from its own timers, with allowance for a busy machine.
type timers struct {
	lists, configs int // until a listener is current after an event
	paused         int // more to notice a paused node
	backoff        int // more after all nodes were down: the longest pause between attempts
	polls          int // the interval of a client that does not subscribe, and so acknowledges no drain
	http           bool
}

func allSDKs() []sdk {
	java := timers{lists: 10, configs: 10, paused: 25, backoff: 5}
	golang := timers{lists: 10, configs: 10, paused: 15, backoff: 5}
	// These query a list every 10 s, and renew a long poll every 30 s.
	http := timers{lists: 15, configs: 35, paused: 15, backoff: 5, http: true}
	return []sdk{
		{"java", "1.4.7", http},
		{"java", "2.0.4", java},
		{"java", "2.2.3", java},
		{"java", "2.3.2", java},
		{"java", "2.5.1", java},
		{"java", "3.1.1", java},
		{"java", "3.2.1", java},
		{"go-v1", "1.0.8", http},
		{"go-v2", "2.2.7", golang},
		{"go-v2", "2.3.2", golang},
		{"python", "0.1.17", timers{lists: 6, configs: 35, paused: 15, backoff: 5, polls: 1, http: true}},
		{"python", "2.0.11", timers{lists: 50, configs: 20, paused: 15, backoff: 5}},
		{"python", "3.2.0", timers{lists: 40, configs: 10, paused: 15, backoff: 5}},
		{"node", "2.6.3", http},
		{"rust", "0.8.3", timers{lists: 30, configs: 75, paused: 20, backoff: 64}},
		{"rollcall", "dev", golang},
	}
}

// condition is what clients have to recover from.
type condition int

const (
	calm     condition = iota
	returned           // a node is back; only HTTP clients notice that
	moved
	crashed
	paused
	allDown
)

// bound returns the time within which the listener of a key must be current.
func (t timers) bound(key string, after condition) time.Duration {
	n := t.configs
	if key == listKey {
		n = t.lists
	}
	switch {
	case after == calm, after == returned && !t.http:
		n = 5
	case after == paused:
		n += t.paused
	case after == allDown:
		n += t.backoff
	}
	return seconds(n)
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }

func TestSDKs_IncludeAllListedVersions(t *testing.T) {
	for _, client := range []string{"java", "go-v1", "go-v2", "python", "node", "rust"} {
		versions, err := os.ReadFile(filepath.Join("../clients", client, "versions"))
		require.NoError(t, err)
		for version := range strings.FieldsSeq(string(versions)) {
			name := client + "-" + version
			require.True(t, slices.ContainsFunc(allSDKs(), func(s sdk) bool { return s.name() == name }), name)
		}
	}
}

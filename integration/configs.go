package integration

import (
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// PublishConfig publishes a configuration in [ConfigGroup] over HTTP v1.
func PublishConfig(t *testing.T, n *Node, id, content string) {
	t.Helper()
	r := n.Do(t, http.MethodPost, "/nacos/v1/cs/configs", Params{"dataId": id, "group": ConfigGroup, "content": content})
	require.Equal(t, http.StatusOK, r.Status, r.Body)
}

// AwaitConfigListeners waits until the running nodes have at least so many listeners together, and
// returns a node that has one.
func (c *Cluster) AwaitConfigListeners(t *testing.T, want int) (used *Node) {
	t.Helper()
	Eventually(t, time.Minute, func() error {
		got := 0
		for _, n := range c.Running() {
			if count := int(n.Metric(t, "rollcall_appconfig_listeners")); count > 0 {
				got, used = got+count, n
			}
		}
		if got < want {
			return fmt.Errorf("%d of %d listeners", got, want)
		}
		return nil
	})
	return used
}

// ConfigGroup is the group of the tests' configurations.
const ConfigGroup = "DEFAULT_GROUP"

// ReadConfig reads a configuration in [ConfigGroup] over HTTP v1.
func ReadConfig(t *testing.T, n *Node, id string, options ...HTTPOption) Response {
	t.Helper()
	return n.Do(t, http.MethodGet, "/nacos/v1/cs/configs", Params{"dataId": id, "group": ConfigGroup}, options...)
}

// VersionedContent returns content from which a reader can tell its version.
func VersionedContent(version int) string { return fmt.Sprintf("version: %d\n", version) }

// VersionedChecksum returns the MD5 of a [VersionedContent].
func VersionedChecksum(version int) string {
	return fmt.Sprintf("%x", md5.Sum([]byte(VersionedContent(version)))) //nolint:gosec // the protocol's checksum
}

// Consistent are the parameters of a read that shows all acknowledged writes.
func Consistent(p Params) Params { return p.With(Params{"consistent": "true"}) }

// The paths of configurations in the API of Nacos and in that of Rollcall.
const (
	V1Configs = "/nacos/v1/cs/configs"
	OwnConfig = "/rollcall/v1/config"
)

// RandomText returns text that hardly compresses.
func RandomText(seed, size int) string {
	b := make([]byte, size/4*3)
	_, _ = rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8)}).Read(b)
	return base64.StdEncoding.EncodeToString(b)
}

// ConfigAt returns the content of a configuration from a consistent read, or "" if there is none.
func ConfigAt(t *testing.T, n *Node, id string) (content string) {
	t.Helper()
	Eventually(t, Secs(60), func() error {
		r, err := n.TryRaw(http.MethodGet, "/nacos/v1/cs/configs",
			Params{"dataId": id, "group": ConfigGroup, "consistent": "true"}.Encode(), "")
		if err == nil && r.Status != http.StatusOK && r.Status != http.StatusNotFound {
			err = fmt.Errorf("%d: %s", r.Status, r.Body)
		}
		if r.Status == http.StatusOK {
			content = r.Body
		}
		return err
	})
	return content
}

// PublishSoon publishes a configuration, again while there is no leader.
func PublishSoon(t *testing.T, n *Node, id, content string) {
	t.Helper()
	Eventually(t, Secs(60), func() error {
		r, err := n.TryRaw(http.MethodPost, "/nacos/v1/cs/configs", "",
			Params{"dataId": id, "group": ConfigGroup, "content": content}.Encode())
		if err == nil && r.Status != http.StatusOK {
			err = fmt.Errorf("%d: %s", r.Status, r.Body)
		}
		return err
	})
}

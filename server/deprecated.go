package server

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"rollcall/server/registry"
)

// Registry has one method for each request of clients and operators.
//
// Deprecated: A node does not hand out its registry; use package client.
type Registry = registry.Registry

// IP returns the address at which clients and other nodes reach this one.
//
// Deprecated: Set [Config].Advertise, or use [Node.HTTPAddr].
func (n *Node) IP() string { return n.cfg.ip() }

// maxGraceSilent is the upper limit of Config.GraceSilent.
const maxGraceSilent = 10 * time.Minute

// validateDeprecated returns an error for each invalid value of a deprecated setting.
func (c Config) validateDeprecated() (errs []error) {
	if _, err := c.gossipSecrets(); err != nil {
		errs = append(errs, err)
	}
	if c.GraceSilent != 0 && (c.GraceSilent < c.graceUnit() || c.GraceSilent > maxGraceSilent) {
		errs = append(errs, fmt.Errorf("grace-silent is %v: it must be from grace (%v) to %v; without it, it is six times grace", c.GraceSilent, c.graceUnit(), maxGraceSilent))
	}
	if quiet, most := c.Push.Quiet, c.Push.Max; quiet < 0 || most < 0 {
		errs = append(errs, fmt.Errorf("push.quiet is %v and push.max is %v: they must not be negative; remove them and set push.cpu", quiet, most))
	}
	return errs
}

// gossipSecrets returns the keys of GossipKey as the content of a secret file; nil: there are none.
// A key of 32 bytes is a secret as it is, and a shorter one stands for its SHA-256, so that nodes
// can change to a file one by one. Stored data is sealed with these secrets: never change the rule.
func (c Config) gossipSecrets() (file []byte, err error) {
	if c.GossipKey == "" {
		return nil, nil
	}
	for n, text := range strings.Split(c.GossipKey, ",") {
		key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
		if err != nil || len(key) != 16 && len(key) != 24 && len(key) != sha256.Size {
			return nil, fmt.Errorf("gossip-key: key %d must be 16, 24 or 32 bytes in base64; `rollcall secret new` prints one", n+1)
		}
		if len(key) < sha256.Size {
			sum := sha256.Sum256(key)
			key = sum[:]
		}
		file = append(base64.StdEncoding.AppendEncode(file, key), '\n')
	}
	return file, nil
}

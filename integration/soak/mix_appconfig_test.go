package soak

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"

	"rollcall/api"
	"rollcall/client"
)

// randomText returns a content that needs so many bytes after compression.
func randomText(bytes int) string {
	b := make([]byte, bytes)
	_, _ = rand.Read(b) // never fails
	return base64.StdEncoding.EncodeToString(b)
}

// published runs fn while a new configuration exists.
func (c *cluster) published(ctx context.Context, key client.ConfigKey, content string, fn func() error) error {
	defer cleanUp(func(ctx context.Context) error { return c.any().resident.RemoveConfig(ctx, key) })
	return steps(func() error { return c.any().resident.PublishConfig(ctx, client.AppConfig{Key: key, Content: content}) }, fn)
}

// listen has a new client follow a configuration through its publication, a gray release and its removal.
func (c *cluster) listen(mode client.Mode) round {
	return func(ctx context.Context) error {
		k, admin := c.service("heard"), c.any().admin
		key := client.ConfigKey{Group: k.Group, DataID: k.Name}
		sdk, err := c.connect(ctx, c.any(), mode, k.Name)
		if err != nil {
			return err
		}
		defer func() { _ = sdk.Close() }() // it has registered nothing
		var content seen[string]
		gray := api.ConfigReleaseChange{Rule: api.ConfigRule{Tag: k.Name}, Content: "gray"}
		return steps(
			func() error {
				return errorOf(sdk.WatchConfig(ctx, key, func(a client.AppConfig) { content.set(a.Content) }))
			},
			func() error {
				return c.published(ctx, key, "main", func() error {
					return steps(
						content.becomes(ctx, "main"),
						func() error { return errorOf(admin.SetRelease(ctx, k, gray)) },
						content.becomes(ctx, "gray"))
				})
			},
			content.becomes(ctx, ""))
	}
}

// publishSmall has a client that stays listen to a new configuration.
func (c *cluster) publishSmall(ctx context.Context) error {
	k := c.service("small")
	key := client.ConfigKey{Group: k.Group, DataID: k.Name}
	var content seen[string]
	watch, err := c.any().resident.WatchConfig(ctx, key, func(a client.AppConfig) { content.set(a.Content) })
	if err != nil {
		return err
	}
	defer watch.Close()
	return c.published(ctx, key, k.Name, content.becomes(ctx, k.Name))
}

// publishLarge makes most bytes of the Raft log, so that a snapshot is due every few minutes.
func (c *cluster) publishLarge(ctx context.Context) error {
	return c.any().resident.PublishConfig(ctx, client.AppConfig{Key: client.ConfigKey{DataID: "large"}, Content: randomText(64 << 10)})
}

// firstRemoved is the configuration that has the oldest mark of a removal.
const firstRemoved = "first-removed"

func (c *cluster) removeFirst(ctx context.Context) error {
	return c.published(ctx, client.ConfigKey{DataID: firstRemoved}, "gone", func() error { return nil })
}

// publishBallast uses most of --appconfig-limit, which has no lower value. The marks of removed
// configurations then reach the limit soon.
func (c *cluster) publishBallast(ctx context.Context) error {
	err := c.any().resident.PublishConfig(ctx, client.AppConfig{Key: client.ConfigKey{DataID: "ballast"}, Content: randomText(700 << 10)})
	if err != nil {
		return fmt.Errorf("publish the ballast: %w", err)
	}
	return nil
}

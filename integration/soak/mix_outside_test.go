package soak

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/integration"
	"rollcall/internal/testing/providertest"
)

// workloads is the provider of the tokens of workloads.
const workloads = "ci"

// startLink starts a node of another site, and a link that copies all instances between it and n1. It
// returns a client of that site.
func (c *cluster) startLink(t *testing.T, token string) *client.Client {
	t.Helper()
	site := integration.StartNode(t)
	link := exec.CommandContext(t.Context(), os.Getenv("ROLLCALL_BINARY"), "link", site.Addr(), "--server", c.nodes[0].Addr())
	link.Env, link.Stderr = []string{"ROLLCALL_TOKEN=" + token, "HOME=" + t.TempDir()}, t.Output()
	require.NoError(t, link.Start())
	t.Cleanup(func() { _ = link.Wait() }) // the end of the context has killed it
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.CallTimeout, cfg.HealthTimeout = []string{site.Addr()}, patience, patience
	sdk, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = sdk.Close() })
	return sdk
}

// crossLink has an instance appear at the other end of the link and disappear, in both directions.
func (c *cluster) crossLink(ctx context.Context) error {
	cross := func(from, to *client.Client) error {
		svc, i := c.service("linked"), c.instance()
		defer cleanUp(func(ctx context.Context) error { return from.Deregister(ctx, svc, i) })
		return subscribed(ctx, to, svc, func(count *seen[int]) error {
			return steps(
				func() error { return from.Register(ctx, svc, i) }, count.becomes(ctx, 1),
				func() error { return from.Deregister(ctx, svc, i) }, count.becomes(ctx, 0))
		})
	}
	return errors.Join(cross(c.site, c.any().resident), cross(c.any().resident, c.site))
}

// runWorkload registers an instance with the short-lived token of a new subject.
func (c *cluster) runWorkload(ctx context.Context) error {
	svc, i := c.service("job"), c.instance()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.CallTimeout = []string{c.any().Addr()}, patience
	cfg.Token = c.issuer.Token(providertest.Claims{"sub": svc.Name, "exp": time.Now().Add(time.Minute).Unix()})
	sdk, err := client.New(ctx, cfg)
	if err != nil {
		return err
	}
	err = subscribed(ctx, c.any().resident, svc, func(count *seen[int]) error {
		return steps(func() error { return sdk.Register(ctx, svc, i) }, count.becomes(ctx, 1))
	})
	return errors.Join(err, sdk.Close())
}

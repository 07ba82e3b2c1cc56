package server

import (
	"context"
	"net/netip"
	"slices"

	"rollcall/distro"
	"rollcall/naming"
	"rollcall/server/internal/service/probe"
	"rollcall/server/internal/service/reach"
)

// probeEphemeral probes ephemeral instances until ctx ends.
func (n *Node) probeEphemeral(ctx context.Context, s *stores) {
	limits := n.cfg.checks(s.members)
	guard := probe.Guard{Allow: limits.Allow, Deny: append(limits.Deny, n.cfg.proxies()...), Loopback: limits.Loopback}
	guard.NodePort = func(a netip.AddrPort) bool {
		return limits.NodePort(a) || slices.ContainsFunc(s.members.Alive(), func(m distro.Member) bool {
			return m.IP == a.Addr().String() && (m.HTTPPort == int(a.Port()) || m.GRPCPort == int(a.Port()))
		})
	}
	sockets, tcp := probe.New(guard.Permit, 0), probe.SettingsOf(naming.Checker{Type: naming.CheckTCP, Timeout: reach.Timeout})
	prober := reach.New(reach.Config{
		Rate: limits.Rate, InFlight: limits.InFlight / 2, Overloaded: n.admission.Overloaded,
		Enabled: func() bool { return n.registry.Switches().HealthCheckEnabled },
		Connect: func(a netip.AddrPort) probe.Class {
			return sockets.Probe(probe.Endpoint{Host: a.Addr().String(), Port: a.Port(), Settings: tcp}).Class
		},
	}, s.ephemeral)
	context.AfterFunc(ctx, sockets.Close) // ends the probes in progress
	prober.Run(ctx)
}

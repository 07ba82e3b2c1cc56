package grpcapi

import (
	"maps"
	"net"
	"strconv"

	"rollcall/api"
)

// ConnectionList returns all connections after their setup, in no particular order.
func (s *Server) ConnectionList() []api.Connection {
	_, localPort, _ := net.SplitHostPort(s.listener.Addr().String())
	local, _ := strconv.Atoi(localPort)
	var out []api.Connection
	for _, c := range s.all() {
		c.mu.Lock()
		if c.registered && !c.closed {
			ip, port, _ := net.SplitHostPort(c.from)
			remote, _ := strconv.Atoi(port)
			x := api.Connection{
				ID: c.id, ClientIP: c.client.IP, RemoteIP: ip, RemotePort: remote, LocalPort: local,
				Version: c.client.Agent, App: c.client.App, Tenant: string(c.setup.Tenant),
				Labels: make(map[string]string, len(c.setup.Labels)), Created: c.opened, Active: c.lastActive(),
			}
			for k, v := range c.setup.Labels {
				x.Labels[k] = string(v)
			}
			if c.setup.AbilityTable != nil {
				x.Abilities = make(map[string]bool, len(c.setup.AbilityTable))
				for k, v := range maps.All(c.setup.AbilityTable) {
					x.Abilities[k] = v.Value
				}
			}
			out = append(out, x)
		}
		c.mu.Unlock()
	}
	return out
}

// Shed asks clients to move to the server at ip and main port until at most keep clients
// remain. It returns the number of clients that it asked.
func (s *Server) Shed(keep int, ip string, port int) int {
	return s.Move(s.Staying()-keep, func() (string, int) { return ip, port })
}

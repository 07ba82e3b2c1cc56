package grpcapi

import (
	"encoding/json"
	"net"

	"rollcall/internal/protocol/applied"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/text/entries"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
)

// abilityFuzzyWatch covers services and configurations. Every SDK for Nacos 3 lists it.
const abilityFuzzyWatch = "fuzzyWatch"

// abilityMCP is listed by every SDK that knows MCP servers or agents.
const abilityMCP = "mcp"

// maxLabels bounds the labels of a connection. Lists and waits read them again for each of its listeners.
const maxLabels = 1000

func (c *conn) handleSetup(p *wire.Payload) {
	var setup wire.ConnectionSetupRequest
	err := entries.Check(p.JSON())
	if err == nil {
		err = json.Unmarshal(p.JSON(), &setup)
	}
	if err != nil {
		c.server.log.Debug("unreadable connection setup", "conn", c.id, "err", err)
		return
	}
	if len(setup.Labels) > maxLabels {
		c.mu.Lock()
		c.closeLocked(naming.TooMany("labels", len(setup.Labels), "entries", maxLabels).Error())
		c.mu.Unlock()
		return
	}
	c.mu.Lock()
	c.reportedIP = p.ClientIP
	c.mu.Unlock()
	ip := p.ClientIP
	if ip == "" {
		ip, _, _ = net.SplitHostPort(c.from)
	}
	if !c.server.admit(c, &setup, ip) {
		return
	}
	c.register(&setup, push.Client{
		ID: c.id, IP: ip, Agent: string(setup.ClientVersion), App: string(setup.Labels["AppName"]),
		Self: string(setup.Labels[applied.SelfLabel]),
	})
	c.reportUnservedModule()
	if setup.AbilityTable != nil {
		present, lacking := abilitiesFor(setup.AbilityTable, c.tested.Load())
		c.mu.Lock()
		c.sendLocked(wire.SetupAck(c.server.cfg.IP, present, lacking))
		c.mu.Unlock()
	}
}

// abilitiesFor returns what the server announces to a client with these abilities. A tested SDK for Nacos 3 also learns
// what the server lacks, because it tries a feature unless its ability is explicitly false.
func abilitiesFor(client map[string]wire.Bool, tested bool) (present, lacking []string) {
	if _, nacos3 := client[abilityFuzzyWatch]; nacos3 && tested {
		present = []string{abilityFuzzyWatch}
		lacking = []string{"lock", "mcpDraftRelease", "radV1", "radWatchV1"}
	}
	if client[abilityMCP].Value { // an SDK refuses every call about them unless it learns this
		present = append(present, abilityMCP, "agent", "agentCardV1")
	}
	for _, name := range []string{
		naming.MetaStart, applied.Name, copies.ReportAbility, clienthook.TokenRequest, clienthook.RenderRequest, copies.Ability,
	} {
		if client[name].Value {
			present = append(present, name)
		}
	}
	return present, lacking
}

package published

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"rollcall/internal/admin"
	"rollcall/internal/ai/layout"
	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

// agentPart is a configuration that is made from an answer of the A2A API.
type agentPart struct {
	name    string
	version string // empty: the index
}

func agentName(name string) string { return "agent " + name }

// AgentOf returns the name for people of the agent of Nacos 3.3 that has a listed configuration, or "".
func (r *Reader) AgentOf(k naming.ServiceKey) string {
	if part, made := r.last.agents[k]; made {
		return agentName(part.name)
	}
	return ""
}

func (s *selection) hasConvertedAgents() bool {
	for k := range s.parts {
		if isConvertedAgent(k) {
			return true
		}
	}
	return false
}

// listAgents lists the agents that Nacos 3.3 serves to all. Its mode selects one of two stores, and an upgrade leaves
// data in both. So each name of either store is looked up in the A2A API.
func (r *Reader) listAgents(ctx context.Context, s *selection, agents []nacos.Agent) error {
	legacy, err := r.describe(ctx, s, layout.AgentIndexes)
	if err != nil {
		return err
	}
	s.agents = make(map[naming.ServiceKey]agentPart)
	skip := func(name string, err error) error {
		k := layout.AgentIndex(r.namespace, name)
		return s.skip(k, agentName(name), k.Name, err)
	}
	converted := make(map[string]bool)
	for _, a := range agents {
		converted[a.Name] = true
		versions, err := r.api.AgentVersions(ctx, r.namespace, a.Name)
		if err == nil {
			err = r.listAgent(ctx, s, a, versions)
		}
		if err := skip(a.Name, err); err != nil {
			return err
		}
	}
	for _, d := range legacy {
		if converted[d.Name] {
			continue
		}
		if err := skip(d.Name, r.listAgent(ctx, s, nacos.Agent{Name: d.Name}, nil)); err != nil {
			return err
		}
	}
	return nil
}

// listAgent lists the index and the online cards of an agent, and withholds its other versions.
func (r *Reader) listAgent(ctx context.Context, s *selection, a nacos.Agent, versions []string) error {
	k := layout.AgentIndex(r.namespace, a.Name)
	s.parts[k] = true
	for _, version := range versions {
		s.parts[layout.AgentCard(r.namespace, a.Name, version)] = true
	}
	if !s.admit(k, agentName(a.Name), a.Visibility) {
		return nil
	}
	index, err := r.api.AgentIndex(ctx, r.namespace, a.Name)
	if errors.Is(err, nacos.ErrHidden) {
		s.omit(Omission{Key: k, Name: agentName(a.Name), Text: "the A2A API of Nacos has no online version of it"})
		return nil
	}
	if err != nil {
		return err
	}
	// The index has the time at which each card was changed, so its checksum serves for the cards too.
	stamp := admin.NacosConfig{Content: string(index)}.Checksum()
	s.listed[k] = stamp
	s.agents[k] = agentPart{name: a.Name}
	online := parse(index).versions()
	for _, version := range online {
		card := layout.AgentCard(r.namespace, a.Name, version)
		s.parts[card] = true
		s.listed[card] = stamp + s.stored[card] // the mode LEGACY can replace a card and keep that time
		s.agents[card] = agentPart{name: a.Name, version: version}
	}
	for _, version := range versions {
		if !slices.Contains(online, version) {
			s.omit(unpublished(layout.AgentCard(r.namespace, a.Name, version), agentName(a.Name), version))
		}
	}
	return nil
}

// readAgent asks Nacos again, so that an older list never replaces the newer copy of another import.
func (r *Reader) readAgent(ctx context.Context, k naming.ServiceKey, part agentPart) (admin.NacosConfig, error) {
	var content json.RawMessage
	var err error
	if part.version == "" {
		content, err = r.api.AgentIndex(ctx, r.namespace, part.name)
	} else {
		content, err = r.api.AgentCard(ctx, r.namespace, part.name, part.version)
	}
	if errors.Is(err, nacos.ErrHidden) {
		return admin.NacosConfig{}, nil
	}
	if err != nil {
		return admin.NacosConfig{}, nacos.ResourceFault(err)
	}
	return admin.NacosConfig{
		DataID: k.Name, Group: k.Group, Content: string(content), Type: "json", Stamp: r.last.listed[k],
	}, nil
}

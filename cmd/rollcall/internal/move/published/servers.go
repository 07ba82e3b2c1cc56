package published

import (
	"context"
	"errors"

	"rollcall/internal/ai/layout"
	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

func serverName(name string) string { return "MCP server " + name }

// listServers lists the MCP servers that Nacos 3.3 serves to all. An index has only the online versions.
func (r *Reader) listServers(ctx context.Context, s *selection) error {
	indexes, err := r.describe(ctx, s, layout.ServerIndexes)
	if err != nil {
		return err
	}
	omitted := make(map[string]bool) // by ID
	for _, index := range indexes {
		isListed, err := r.listServer(ctx, s, index)
		if err := s.skip(layout.ServerIndex(r.namespace, index.ID), serverName(index.Name), index.ID, err); err != nil {
			return err
		}
		omitted[index.ID] = !isListed
	}
	versions, err := r.describe(ctx, s, layout.Servers)
	s.services = make(map[naming.ServiceKey]bool)
	for _, d := range versions {
		version := d.VersionDetail.Version
		k := layout.ServerPart(r.namespace, layout.Servers, d.ID, version)
		if _, listed := s.listed[k]; listed {
			continue
		}
		s.services[layout.ServerService(r.namespace, d.Name, version)] = true
		if !omitted[d.ID] {
			s.omit(unpublished(k, serverName(d.Name), version))
		}
	}
	return err
}

// listServer lists the index and the online versions of a server, and reports whether it is published.
func (r *Reader) listServer(ctx context.Context, s *selection, index description) (bool, error) {
	versions := index.versions()
	if len(versions) == 0 {
		return false, nil
	}
	k := layout.ServerIndex(r.namespace, index.ID)
	visibility, err := r.api.MCPVisibility(ctx, r.namespace, index.Name, versions[0])
	if errors.Is(err, nacos.ErrHidden) {
		s.omit(hidden(k, serverName(index.Name)))
		return false, nil
	}
	if err != nil || !s.admit(k, serverName(index.Name), visibility) {
		return false, err
	}
	s.listStored(k)
	for _, version := range versions {
		for _, group := range []string{layout.Servers, layout.ServerTools, layout.ServerResources} {
			s.listStored(layout.ServerPart(r.namespace, group, index.ID, version))
		}
	}
	return true, nil
}

func (s *selection) listStored(k naming.ServiceKey) {
	if stamp, stored := s.stored[k]; stored {
		s.listed[k] = stamp
	}
}

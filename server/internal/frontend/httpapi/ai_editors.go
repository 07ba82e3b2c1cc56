package httpapi

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/frontend/web"
)

// Sizes of a page in the API of the official MCP registry, which editors read.
const (
	defaultListed = 30
	maxListed     = 100
)

// editor returns the client of that API. It keeps the URL that it has chosen, so a drain gains nothing by waiting.
func (q *request) editor() ai.Caller { return ai.Caller{Pass: q.pass} }

func (s *Server) listedServers(q *request) (any, error) {
	limit, err := q.Integer("limit", defaultListed)
	if err != nil {
		return nil, err
	}
	if limit < 1 {
		return nil, web.BadValue("limit", q.Word("limit"), "a number from 1")
	}
	offset, err := q.Integer("cursor", 0)
	if err != nil || offset < 0 {
		return nil, web.BadValue("cursor", q.Word("cursor"), "the nextCursor of the previous page")
	}
	query := ai.Query{Namespace: q.Word("namespaceId"), Name: q.Word("search"), Partial: true}
	entries, err := q.pass.Backend.AI.Servers(q.Context(), q.editor(), query)
	if err != nil {
		return nil, err
	}
	all := entries
	entries = entries[min(offset, int64(len(entries))):]
	page := entries[:min(limit, maxListed, int64(len(entries)))]
	refs := make([]ai.ServerRef, len(page))
	for n, e := range page {
		refs[n] = ai.ServerRef{Namespace: e.Namespace, Name: e.Name}
	}
	refs = slices.Compact(refs) // after an import, several entries can have one name
	var next string
	if len(page) < len(entries) { // editors read on for as long as there is one
		next = strconv.FormatInt(offset+int64(len(page)), 10)
	}
	return q.listings(refs, next, sharedNames(all, page))
}

// sharedNames returns the names of a page that are in several namespaces.
func sharedNames(all, page []*ai.Entry) map[string]bool {
	namespaces := make(map[string]string, len(page))
	for _, e := range page {
		namespaces[e.Name] = e.Namespace
	}
	shared := make(map[string]bool)
	for _, e := range all {
		if namespace, shown := namespaces[e.Name]; shown && namespace != e.Namespace {
			shared[e.Name] = true
		}
	}
	return shared
}

func (s *Server) listedVersions(q *request) (any, error) {
	e, err := q.listedEntry()
	if err != nil {
		return nil, err
	}
	refs := make([]ai.ServerRef, len(e.Versions))
	for n, v := range e.Versions {
		refs[n] = ai.ServerRef{Namespace: e.Namespace, Name: e.Name, Version: v.Text("version")}
	}
	return q.listings(refs, "", nil)
}

func (s *Server) listedVersion(q *request) (any, error) {
	e, err := q.listedEntry()
	if err != nil {
		return nil, err
	}
	ref := ai.ServerRef{Namespace: e.Namespace, Name: e.Name, Version: q.params["version"]}
	if ref.Version == "latest" {
		ref.Version = ""
	}
	server, err := q.pass.Backend.AI.Server(q.Context(), q.editor(), ref)
	if _, gone := errors.AsType[*ai.Error](err); gone {
		return nil, notListed(err.Error())
	}
	if err != nil {
		return nil, err
	}
	if !server.Enabled() {
		return nil, notListed("this version of the MCP server " + strconv.Quote(e.Name) + " is disabled")
	}
	return q.listing(server, false), nil
}

// listedEntry finds the server of the path. An editor knows no namespaces, so without one it may be in any.
func (q *request) listedEntry() (*ai.Entry, error) {
	query := ai.Query{Namespace: q.Word("namespaceId"), Name: q.params["serverName"]}
	entries, err := q.pass.Backend.AI.Servers(q.Context(), q.editor(), query)
	if err != nil {
		return nil, err
	}
	if len(entries) == 0 {
		return nil, notListed("MCP server " + strconv.Quote(naming.Clip(query.Name)) + " not found: see /v0.1/servers")
	}
	first := entries[0]
	last := entries[len(entries)-1]
	if first.Namespace != last.Namespace { // a guess could send the users of production to a test server
		text := fmt.Sprintf("the namespaces %s and %s both have an MCP server %q: add namespaceId, "+
			"or use credentials that can read only one of them", first.Namespace, last.Namespace, first.Name)
		return nil, &answerError{answer{http.StatusConflict, jsonType, object("error", text)}, text}
	}
	return first, nil
}

func notListed(text string) error {
	return &answerError{answer{http.StatusNotFound, jsonType, object("error", text)}, text}
}

// listings encodes a page. It leaves out a version that is disabled or damaged, or whose service the caller may not
// read.
func (q *request) listings(refs []ai.ServerRef, next string, sharedNames map[string]bool) (raw, error) {
	var servers []*ai.Server
	for _, ref := range refs {
		server, err := q.pass.Backend.AI.Server(q.Context(), q.editor(), ref)
		_, gone := errors.AsType[*ai.Error](err)
		_, refused := access.Refused(err)
		switch {
		case err == nil && server.Enabled():
			servers = append(servers, server)
		case err != nil && !gone && !refused:
			return nil, err
		}
	}
	metadata := object("count", len(servers))
	if next != "" {
		metadata = object("nextCursor", next, "count", len(servers))
	}
	listing := func(s *ai.Server) raw { return q.listing(s, sharedNames[s.Name]) }
	return object("servers", array(servers, listing), "metadata", metadata), nil
}

// listing encodes a version. With hasNamesake, its title has its namespace.
func (q *request) listing(s *ai.Server, hasNamesake bool) raw {
	catalog := q.pass.Backend.AI
	version := s.Detail.Text("version")
	fields := []any{"name", s.Name, "version", version, "description", s.Description.Text("description")}
	if hasNamesake {
		fields = append(fields, "title", s.Name+" ("+s.Namespace+")")
	}
	for _, name := range []string{"repository", "packages", "icons", "websiteUrl"} {
		if value, ok := s.Description[name]; ok {
			fields = append(fields, name, raw(catalog.ForEditors(s, value)))
		}
	}
	if endpoints, transport := s.Callable(); len(endpoints) > 0 {
		fields = append(fields, "remotes", array(endpoints, func(e ai.Endpoint) raw {
			if e.Headers == nil {
				return object("type", transport, "url", e.URL())
			}
			return object("type", transport, "url", e.URL(), "headers", raw(catalog.ForEditors(s, e.Headers)))
		}))
	}
	official := []any{"isLatest", version == s.Latest, "status", cmp.Or(s.Description.Text("status"), "active")}
	if released := s.Detail.Text("release_date"); released != "" {
		official = append(official, "publishedAt", released, "updatedAt", released)
	}
	meta := object("io.modelcontextprotocol.registry/official", object(official...))
	return object("server", object(fields...), "_meta", meta)
}

package httpapi

import (
	"cmp"
	"errors"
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
	entries = entries[min(offset, int64(len(entries))):]
	page := entries[:min(limit, maxListed, int64(len(entries)))]
	refs := make([]ai.ServerRef, len(page))
	for n, e := range page {
		refs[n] = ai.ServerRef{Namespace: e.Namespace, Name: e.Name}
	}
	var next string
	if len(page) < len(entries) { // editors read on for as long as there is one
		next = strconv.FormatInt(offset+int64(len(page)), 10)
	}
	return q.listings(refs, next)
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
	return q.listings(refs, "")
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
	return listing(server), nil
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
	public := slices.IndexFunc(entries, func(e *ai.Entry) bool { return e.Namespace == naming.DefaultNamespace })
	return entries[max(public, 0)], nil
}

func notListed(text string) error {
	return &answerError{answer{http.StatusNotFound, jsonType, object("error", text)}, text}
}

// listings encodes a page. It leaves out a version that is damaged, or whose service the caller may not read.
func (q *request) listings(refs []ai.ServerRef, next string) (raw, error) {
	var servers []*ai.Server
	for _, ref := range refs {
		server, err := q.pass.Backend.AI.Server(q.Context(), q.editor(), ref)
		_, gone := errors.AsType[*ai.Error](err)
		_, refused := access.Refused(err)
		switch {
		case err == nil:
			servers = append(servers, server)
		case !gone && !refused:
			return nil, err
		}
	}
	metadata := object("count", len(servers))
	if next != "" {
		metadata = object("nextCursor", next, "count", len(servers))
	}
	return object("servers", array(servers, listing), "metadata", metadata), nil
}

// listing encodes a version.
func listing(s *ai.Server) raw {
	version := s.Detail.Text("version")
	fields := []any{"name", s.Name, "version", version, "description", s.Description.Text("description")}
	for _, name := range []string{"repository", "packages", "icons", "websiteUrl"} {
		if value, ok := s.Description[name]; ok {
			fields = append(fields, name, raw(value))
		}
	}
	if endpoints, transport := s.Callable(); len(endpoints) > 0 {
		fields = append(fields, "remotes", array(endpoints, func(e ai.Endpoint) raw {
			if e.Headers == nil {
				return object("type", transport, "url", e.URL())
			}
			return object("type", transport, "url", e.URL(), "headers", raw(e.Headers))
		}))
	}
	official := []any{"isLatest", version == s.Latest, "status", cmp.Or(s.Description.Text("status"), "active")}
	if released := s.Detail.Text("release_date"); released != "" {
		official = append(official, "publishedAt", released, "updatedAt", released)
	}
	meta := object("io.modelcontextprotocol.registry/official", object(official...))
	return object("server", object(fields...), "_meta", meta)
}

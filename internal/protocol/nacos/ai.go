package nacos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
)

const (
	agentsPath = "/v3/admin/ai/agents"
	a2aPath    = "/v3/admin/ai/a2a"
	aiPageSize = 100
	unusedName = "rollcall-probe"
)

// ErrHidden means that Nacos lacks an MCP server or an agent, or does not show it to the user.
var ErrHidden = errors.New("it is not shown to this user")

// Visibility tells which clients get an MCP server or an agent from Nacos 3.3. The zero value means all.
type Visibility struct {
	Scope  string
	Status string
}

// Private reports whether only the owner, administrators and the users with a grant get the resource.
func (v Visibility) Private() bool { return v.Scope != "" && v.Scope != "PUBLIC" }

// Disabled reports whether no client gets the resource.
func (v Visibility) Disabled() bool { return v.Status != "" && v.Status != "enable" }

// Agent is an agent in the store of Nacos 3.3.
type Agent struct {
	Visibility
	Name string `json:"agentName"`
}

// MCPVisibility returns the visibility of an MCP server, which must have the version. It needs Nacos 3.3.
func (c *Client) MCPVisibility(ctx context.Context, namespace, name, version string) (Visibility, error) {
	var answer struct {
		Data *struct{ Scope, ResourceStatus string }
	}
	read := func(name string) error {
		query := url.Values{"namespaceId": {namespace}, "mcpName": {name}, "version": {version}}
		return c.get(ctx, "/v3/admin/ai/mcp/version", query, &answer)
	}
	// For some minutes after its first start, Nacos has no scopes, and reports a conflict for any name. Later a conflict
	// means that the records of this server are damaged.
	switch err := read(name); {
	case conflicts(err) && conflicts(read(unusedName)):
		return Visibility{}, nil
	case err != nil:
		return Visibility{}, hidden(err)
	case answer.Data == nil:
		return Visibility{}, errors.New("the answer is no MCP server: check the address and its context path")
	}
	return Visibility{Scope: answer.Data.Scope, Status: answer.Data.ResourceStatus}, nil
}

// Agents returns the agents that the user may see, of all protocols. In the compatibility mode LEGACY, it lacks those
// of [Client.AgentIndex]. The error is [errors.ErrUnsupported] before Nacos 3.3.
func (c *Client) Agents(ctx context.Context, namespace string) ([]Agent, error) {
	query := url.Values{"namespaceId": {namespace}}
	return list[Agent]{c, agentsPath + "/list", query, aiPageSize}.all(ctx, func(a Agent) any { return a.Name })
}

// AgentVersions returns all versions of an [Agent], including drafts.
func (c *Client) AgentVersions(ctx context.Context, namespace, name string) (versions []string, err error) {
	type row struct{ Version string }
	query := url.Values{"namespaceId": {namespace}, "agentName": {name}}
	rows, err := list[row]{c, agentsPath + "/versions", query, aiPageSize}.all(ctx, itself)
	for _, r := range rows {
		versions = append(versions, r.Version)
	}
	return versions, err
}

// AgentIndex returns the list of the online versions of an A2A agent, in the form that Nacos 3.1 stores.
func (c *Client) AgentIndex(ctx context.Context, namespace, name string) (json.RawMessage, error) {
	query := url.Values{"namespaceId": {namespace}, "agentName": {name}, "search": {"accurate"}}
	indexes, _, err := list[json.RawMessage]{c, a2aPath + "/list", query, aiPageSize}.page(ctx, 1)
	if err != nil {
		return nil, hidden(err)
	}
	if len(indexes) == 0 {
		return nil, ErrHidden
	}
	return indexes[0], nil
}

// AgentCard returns the card of an online version, in the form that Nacos 3.1 stores.
func (c *Client) AgentCard(ctx context.Context, namespace, name, version string) (json.RawMessage, error) {
	var answer struct{ Data map[string]json.RawMessage }
	// The type URL keeps the running endpoints out of the card. The answer still has the stored type.
	query := url.Values{"namespaceId": {namespace}, "agentName": {name}, "version": {version}}
	query.Set("registrationType", "URL")
	if err := c.get(ctx, a2aPath, query, &answer); err != nil {
		return nil, hidden(err)
	}
	if answer.Data == nil {
		return nil, errors.New("the answer is no agent card: check the address and its context path")
	}
	delete(answer.Data, "latestVersion") // follows from the index
	return json.Marshal(answer.Data)
}

// ResourceFault marks the failure to read one MCP server or agent as [ErrRefused]. Nacos can send a code of its own as
// the HTTP status: 101 for a stored version that it takes as an invalid parameter.
func ResourceFault(err error) error {
	switch status, _ := refusal(err); status {
	case http.StatusSwitchingProtocols, http.StatusConflict, http.StatusInternalServerError:
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return ConfigFault(err)
}

// hidden replaces the 404 of Nacos for a resource with [ErrHidden]. The 404 of a proxy has no code.
func hidden(err error) error {
	if status, code := refusal(err); status == http.StatusNotFound && code != 0 {
		return ErrHidden
	}
	return err
}

func conflicts(err error) bool {
	status, _ := refusal(err)
	return status == http.StatusConflict
}

package client

import (
	"context"
	"net"
	"net/http"

	"rollcall/api"
)

// ConsoleLink returns a URL that logs one browser in to the web console as the operator. It needs the
// operator's token of the server.
func (c *Admin) ConsoleLink(ctx context.Context) (string, error) {
	link, err := callAPI[api.ConsoleLink](ctx, c, http.MethodPost, "console/link", nil, nil)
	if err != nil {
		return "", err
	}
	console := *c.base
	console.Path = c.at.Root() + "/console/"
	if host, port, err := net.SplitHostPort(link.Address); err == nil {
		if net.ParseIP(host).IsUnspecified() {
			host = c.at.Host
		}
		console.Host, console.Path = net.JoinHostPort(host, port), "/console/"
	}
	return link.URL(console.String()), nil
}

package api

import "time"

// ConsoleLink is the answer to POST /rollcall/v1/console/link. Its token logs one browser in as the operator.
type ConsoleLink struct {
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
	Address string    `json:"address,omitempty"` // at which the console listens; empty: the main port
}

// URL returns the link to the console at a URL. The token is in the fragment, which no proxy sees.
func (l ConsoleLink) URL(console string) string { return console + "#/?login=" + l.Token }

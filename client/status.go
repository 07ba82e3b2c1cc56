package client

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"html/template"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"rollcall/internal/protocol/namingform"
	"rollcall/naming"
)

//go:embed status.html
var statusHTML string

// Handler returns a read-only page with what the client holds: its connection, registrations,
// subscriptions with their lists, watches and watched configurations. It answers with JSON for ?format=json or
// Accept: application/json, and works under any path. The page has no credentials, but it has
// addresses and metadata and asks for no login: serve it on an internal port.
func (c *Client) Handler() http.Handler {
	page := template.Must(template.New("status").Parse(statusHTML))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		switch {
		case r.Method != http.MethodGet && r.Method != http.MethodHead:
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, "the status page is read-only: use GET", http.StatusMethodNotAllowed)
		case r.URL.Query().Get("format") == "json", strings.Contains(r.Header.Get("Accept"), "application/json"):
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(c.report()) // fails only if the caller is gone
		default:
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
			_ = page.Execute(w, c.report())
		}
	})
}

// report is the content of the status page.
type report struct {
	Namespace  string `json:"namespace"`
	Server     string `json:"server"`
	Connection struct {
		State     State     `json:"state"`
		ID        string    `json:"id,omitempty"`
		Since     time.Time `json:"since"`
		LastError string    `json:"lastError,omitempty"`
	} `json:"connection"`
	Failover       bool        `json:"failover"`
	Registrations  []reportRow `json:"registrations"`
	Subscriptions  []reportRow `json:"subscriptions"`
	Watches        []reportRow `json:"watches"`
	Configurations []reportRow `json:"configurations"`
}

// reportRow is one item of the redoService.
type reportRow struct {
	Group      string           `json:"group"`
	Name       string           `json:"name"`
	State      string           `json:"state"` // accepted, pending or removing
	LastError  string           `json:"lastError,omitempty"`
	Source     string           `json:"source,omitempty"`
	AgeSeconds *int64           `json:"ageSeconds,omitempty"` // nil: unknown
	Instances  []reportInstance `json:"instances,omitempty"`
	Services   []string         `json:"services,omitempty"`
	MD5        string           `json:"md5,omitempty"` // of a configuration; its content may be a secret
}

type reportInstance struct {
	namingform.ListedInstance
	Weight any `json:"weight"` // a text for NaN and infinity, which JSON does not have
}

func (c *Client) report() report {
	now := c.connector.now.Load()
	out := report{
		Namespace: c.cfg.Namespace, Failover: c.failover != nil && c.failover.on.Load(),
		Registrations: c.rows(kindRegistration), Subscriptions: c.rows(kindSubscription), Watches: c.rows(kindWatch),
		Configurations: c.rows(kindConfig),
	}
	out.Connection.State, out.Connection.Since = Down, now.since
	if now.conn != nil {
		out.Server, out.Connection.State, out.Connection.ID = now.conn.state().server.String(), Up, now.conn.state().id
	}
	if err := c.connector.lastErr.Load(); err != nil {
		out.Connection.LastError = c.redacted(*err)
	}
	return out
}

// rows returns the items of a kind, sorted by group and name.
func (c *Client) rows(k kind) []reportRow {
	c.redo.mu.Lock()
	defer c.redo.mu.Unlock()
	rows := []reportRow{}
	for _, svc := range slices.SortedFunc(maps.Keys(c.redo.items[k]), naming.ServiceKey.Compare) {
		rows = append(rows, c.rowLocked(c.redo.items[k][svc]))
	}
	return rows
}

func (c *Client) rowLocked(x *redoItem) reportRow {
	row := reportRow{Group: x.key.svc.Group, Name: x.key.svc.Name, State: "pending", LastError: c.redacted(x.lastErr)}
	if !x.want {
		row.State = "removing"
	} else if x.synced(x.rev) {
		row.State = "accepted"
	}
	for _, i := range x.instances {
		row.add(i)
	}
	if x.entry != nil {
		list, source, at := x.entry.current()
		for _, i := range list {
			row.add(*i)
		}
		if row.Source = source; at.UnixMilli() > 0 {
			row.AgeSeconds = new(max(int64(time.Since(at).Seconds()), 0))
		}
	}
	if a := x.config.current(); a != nil {
		if row.MD5, row.Source = a.MD5(), sourceServer; a.Cached {
			row.Source = "cache"
		}
	}
	if x.pattern != nil {
		services, _ := x.pattern.list()
		for _, svc := range services {
			row.Services = append(row.Services, svc.Grouped())
		}
	}
	return row
}

func (r *reportRow) add(i naming.Instance) {
	out := reportInstance{namingform.Listed(i), i.Weight}
	if math.IsNaN(i.Weight) || math.IsInf(i.Weight, 0) {
		out.Weight = fmt.Sprint(i.Weight)
	}
	r.Instances = append(r.Instances, out)
}

// redacted returns the text of an error without credentials, which a server or a proxy may quote.
func (c *Client) redacted(err error) string {
	if err == nil {
		return ""
	}
	text := err.Error()
	for _, secret := range []string{c.auth.current(), c.cfg.Password, url.QueryEscape(c.cfg.Password)} {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	return text
}

package grpcapi

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/monitor/links"
)

const (
	// maxReports is the number of namespaces for which a connection may report.
	maxReports = 1000
	// linkPause is how long the connection with the reports of a paused link stays open, so that the link is shown as
	// silent. The copies use other connections, which end as usual.
	linkPause = 15 * time.Minute
)

// linkReport keeps the report of a link with its connection.
func (s *Server) linkReport(_ context.Context, c *call, body []byte) *wire.Payload {
	report, err := links.ReadReport(body)
	if err == nil {
		if refusal := c.deny(naming.ServiceKey{Namespace: report.Namespace}); refusal != nil {
			return refusal
		}
		err = c.keepReport(report)
	}
	c.outcome = err
	if err != nil {
		return wire.ErrorAnswer(400, 400, "Invalid request: "+err.Error())
	}
	return wire.ConfigDone(c.answer)
}

func (c *conn) keepReport(r copies.Report) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client.App != copies.App || !c.setup.AbilityTable[copies.ReportAbility].Value {
		return fmt.Errorf("only a link that announces %s may report", copies.ReportAbility)
	}
	if _, known := c.reports[r.Namespace]; !known && len(c.reports) == maxReports {
		return fmt.Errorf("a link may report for %d namespaces: divide them among several links", maxReports)
	}
	if c.reports == nil {
		c.reports = make(map[string]copies.Report)
	}
	c.reports[r.Namespace] = r
	return nil
}

// reporterLocked returns nil for the connection of a link that reports on another one.
func (c *conn) reporterLocked() *copies.Reporter {
	if !c.setup.AbilityTable[copies.ReportAbility].Value {
		return nil
	}
	return &copies.Reporter{Reports: slices.Collect(maps.Values(c.reports))}
}

// linkCoverage stores the coverage of a link, and responds with that of the other links.
func (s *Server) linkCoverage(ctx context.Context, c *call, body []byte) *wire.Payload {
	coverage, err := links.ReadCoverage(body)
	c.outcome = err
	if err != nil {
		return wire.ErrorAnswer(400, 400, "Invalid request: "+err.Error())
	}
	if refusal := c.deny(naming.ServiceKey{Namespace: coverage.Namespace}); refusal != nil {
		return refusal
	}
	// The services are hashes, so their permissions cannot be checked one by one.
	if !c.pass.Caller().May(access.Publish, naming.ServiceKey{Namespace: coverage.Namespace, Group: "*", Name: "*"}) {
		coverage.Others, coverage.Current = slices.AppendSeq(coverage.Others, maps.Keys(coverage.Current)), nil
	}
	answer := struct {
		ResultCode int `json:"resultCode"`
		copies.Covered
	}{ResultCode: 200}
	if s.cfg.Links != nil {
		answer.Covered = s.cfg.Links.Exchange(ctx, c.id, coverage)
	}
	encoded, _ := json.Marshal(answer) // it has only texts and integers
	return &wire.Payload{Type: c.answer, Body: [][]byte{encoded}}
}

// linkArrivals ends the grace period of clients that have moved to the other registry of a link. The request is a
// [copies.Arrivals], which has the fields of a batch.
func (s *Server) linkArrivals(ctx context.Context, c *call, body []byte) *wire.Payload {
	var q wire.BatchInstanceRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	if q.Instances == nil || slices.Contains(*q.Instances, nil) {
		return wire.ErrorAnswer(400, 400, "Param 'instances' is required: a list of addresses, without null.")
	}
	moved := make([]*naming.Registration, len(*q.Instances))
	for n, i := range *q.Instances {
		moved[n] = i.Naming(true).Pack()
	}
	c.outcome = c.registry.Supersede(ctx, q.Key(), moved)
	if c.outcome != nil {
		return s.refuseOwn(c, c.answer, c.outcome)
	}
	return wire.ConfigDone(c.answer)
}

// withdrawReplaced withdraws the copies that a link has left in a service on its earlier connections. They would
// otherwise stay listed for the grace period, even those whose instances have stopped since. Only their user may do so.
func (s *Server) withdrawReplaced(ctx context.Context, c *call, svc naming.ServiceKey) error {
	header := c.payload.Header(copies.ReplacesHeader)
	if header == "" || s.cfg.Published == nil {
		return nil
	}
	isForeign := func(i *naming.Registration) bool { return !mayReplace(c.pass.Caller(), i) }
	for _, id := range strings.SplitN(header, ",", copies.MaxReplaced) {
		left := s.cfg.Published(svc, id)
		if id == c.id || len(left) == 0 || slices.ContainsFunc(left, isForeign) {
			continue
		}
		if err := c.registry.RegisterBatch(ctx, svc, id, nil); err != nil {
			return err
		}
	}
	return nil
}

// writeWithheld tells a link that its list of a service is outdated. It would otherwise go on copying that list.
func (c *conn) writeWithheld(ss grpc.ServerStream, svc naming.ServiceKey) error {
	if !c.isLink() {
		return nil
	}
	body, _ := json.Marshal(svc) // it has only texts
	return c.write(ss, &wire.Payload{Type: clienthook.Withheld, Body: [][]byte{body}})
}

package audit

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/raftstore" //nolint:depguard // only this store has an audit
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/proposal"
)

// kinds has the kind of each collection. Any other collection is its own kind.
var kinds = map[string]string{ //nolint:gochecknoglobals // a constant table
	consistency.CollectionSettings:  api.AuditService,
	consistency.CollectionClusters:  api.AuditCluster,
	consistency.CollectionOverrides: api.AuditOverride,
	consistency.CollectionVerdicts:  api.AuditHealth,
	consistency.CollectionInstances: api.AuditInstance,
	consistency.CollectionNodes:     api.AuditNode,
	consistency.CollectionBackups:   api.AuditRestore,
	consistency.CollectionRequests:  api.AuditRequest,
	consistency.CollectionDataKey:   api.AuditKey,
	"switches":                      api.AuditSwitch,
	"namespaces":                    api.AuditNamespace,
	"users":                         api.AuditUser,
	"roles":                         api.AuditRole,
	"secrets":                       api.AuditToken,
	"keys":                          api.AuditKey,
	appconfig.CollectionSettings:    api.AuditNamespace,
	appconfig.Collection:            api.AuditConfiguration,
	consistency.CollectionApproval:  api.AuditNamespace,
	proposal.Collection:             api.AuditProposal,
}

// KindOf returns the kind of the items in a collection.
func KindOf(collection string) string { return cmp.Or(kinds[collection], collection) }

// Reader reads the audit of this node.
type Reader struct {
	Store         *raftstore.Store
	SwitchDefault func(name string) string
}

// Lines returns the lines that match a query, oldest first. It ignores the page. Pass those that
// are shown to [Reader.Reword].
func (r Reader) Lines(q api.AuditQuery) []api.AuditLine {
	var out []api.AuditLine
	for _, stored := range r.Store.Audit() {
		if l := lineOf(stored); matches(q, &l) {
			out = append(out, l)
		}
	}
	return out
}

func matches(q api.AuditQuery, l *api.AuditLine) bool {
	is := func(wanted, have string) bool { return wanted == "" || wanted == have }
	if q.Service != "" || q.DataID != "" {
		q.Namespace, q.Group = cmp.Or(q.Namespace, naming.DefaultNamespace), cmp.Or(q.Group, naming.DefaultGroup)
	}
	provider, _, _ := strings.Cut(l.Actor, "/")
	byID := l.ActorID != "" && q.Actor == provider+"/"+l.ActorID
	inPeriod := !l.Time.Before(q.Since) && (q.Until.IsZero() || l.Time.Before(q.Until))
	if !inPeriod {
		return false
	}
	byActor := is(q.Actor, l.Actor) || byID || q.Actor == l.From || q.Actor == l.Actor+"@"+l.From
	return byActor && is(q.Kind, l.Kind) &&
		is(q.Namespace, l.Namespace) && is(q.Group, l.Group) && is(q.Service, l.Service) && (q.Routine == nil || *q.Routine == l.Routine) &&
		(q.DataID == "" || l.Kind == api.AuditConfiguration && l.Name == q.DataID)
}

func lineOf(s *raftstore.AuditLine) api.AuditLine {
	svc := s.GetService().Key()
	l := api.AuditLine{
		ID: idOf(s), Time: time.UnixMilli(int64(s.GetTimeMs())).UTC(), //nolint:gosec // a time
		Actor: cmp.Or(s.GetUser(), s.GetAddress()), Verified: s.GetUser() != "", From: s.GetAddress(), Agent: s.GetAgent(), Node: s.GetNode(),
		Kind: KindOf(s.GetCollection()), Action: s.GetAction(), Routine: s.GetRoutine(),
		Namespace: svc.Namespace, Group: svc.Group, Service: svc.Name, Name: s.GetName(), Before: validJSON(s.GetBefore()), After: validJSON(s.GetAfter()),
		ActorID: s.GetUserId(),
	}
	switch l.Kind {
	case api.AuditNode:
		l.Name = cmp.Or(l.Name, l.Node)
	case api.AuditNamespace:
		l.Namespace = l.Name
		if s.GetCollection() == appconfig.CollectionSettings && l.Before == nil { // the first mode replaces the default
			l.Action, l.Before = "changed", fmt.Appendf(nil, `{"syntax":%q}`, appconfig.SyntaxWarn)
		}
	case api.AuditConfiguration:
		if parts := strings.SplitN(l.Name, "/", 3); len(parts) == 3 {
			l.Namespace, l.Group, l.Name = parts[0], parts[1], parts[2]
		}
	case api.AuditProposal:
		l.Namespace, l.Name, _ = strings.Cut(l.Name, "/")
	case api.AuditOverride, api.AuditHealth:
		if k, err := naming.ParseInstanceKey(l.Name); err == nil {
			l.Name, l.Cluster = k.Address(), k.Cluster
		}
		switch {
		case gjson.GetBytes(l.After, "drained").Exists():
			l.Kind, l.Action = api.AuditDrain, "drained"
		case gjson.GetBytes(l.Before, "drained").Exists():
			l.Kind, l.Action = api.AuditDrain, "undrained"
		}
	}
	return l
}

// validJSON drops a value that would make the whole page invalid. Only a forged backup has one.
func validJSON(b []byte) json.RawMessage {
	if !gjson.ValidBytes(b) {
		return nil
	}
	return b
}

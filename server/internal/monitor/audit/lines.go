package audit

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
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
	q.Text = strings.ToLower(strings.TrimSpace(q.Text))
	var out []api.AuditLine
	replaced := false
	for _, stored := range slices.Backward(r.Store.Audit()) {
		l := lineOf(stored)
		if l.Kind == api.AuditRestore && !gjson.GetBytes(l.After, KeepsHistory).Bool() {
			replaced = true
		}
		l.HistoryReplaced = replaced && l.Kind == api.AuditConfiguration
		if matches(q, &l) {
			out = append(out, l)
		}
	}
	slices.Reverse(out)
	return out
}

// KeepsHistory is the field of a restore's line that is true if the versions of configurations keep their numbers.
const KeepsHistory = "keepsHistory"

// namesOf returns the names under which a search finds a line, in lower case.
func namesOf(l *api.AuditLine) string {
	names := l.Service + " " + l.Name
	if l.Kind == api.AuditToken {
		names += " " + OwnerOf(l)
	}
	return strings.ToLower(names)
}

// OwnerOf returns the application of a line about a token.
func OwnerOf(l *api.AuditLine) string {
	return gjson.GetBytes(slices.Concat(l.After, l.Before), "user").String()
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
	if q.Text != "" && !strings.Contains(namesOf(l), q.Text) {
		return false
	}
	anonymous := !l.Verified && strings.EqualFold(strings.Trim(q.Actor, "()"), "anonymous")
	byActor := is(q.Actor, l.Actor) || byID || anonymous || q.Actor == l.From || q.Actor == l.Actor+"@"+l.From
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

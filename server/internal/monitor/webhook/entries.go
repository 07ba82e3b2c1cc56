package webhook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rollcall/internal/account"

	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/history"
)

// selectsEntry reports whether the webhook sends an entry of the audit.
func (c *Config) selectsEntry(l *api.AuditLine) bool {
	switch l.Kind {
	case api.AuditConfiguration:
		k := naming.ServiceKey{Namespace: l.Namespace, Group: l.Group, Name: l.Name}
		return c.selects(eventConfig, l.Namespace) && !quirks.WrittenByDubbo(k)
	case api.AuditProposal:
		return c.selects(eventProposal, l.Namespace)
	}
	return !l.Routine && c.selects(eventOperator, l.Namespace)
}

// noticeOf returns the notice of an entry.
func noticeOf(l *api.AuditLine) notice {
	n := notice{ID: l.ID, Type: typeOperator, Time: l.Time}
	d := &n.Data
	d.Actor, d.Action, d.Namespace, d.Group = l.Actor, audit.ActionOf(l), l.Namespace, l.Group
	if l.Kind == api.AuditProposal {
		describeProposal(&n, l)
		return n
	}
	if l.Kind != api.AuditConfiguration {
		d.Kind, d.Service, d.Name = l.Kind, l.Service, l.Name
		if l.Kind == api.AuditToken { // its ID is a part of its hash
			d.Name = audit.OwnerOf(l)
		}
		d.Text = actorText(l) + " " + operatorText(l, d.Action, d.Name)
		return n
	}
	after := gjson.ParseBytes(l.After)
	n.Type, d.DataID = typeConfig, l.Name
	d.Version, d.Release, d.Note = after.Get("version").Int(), after.Get("release").String(), after.Get("note").String()
	d.Proposal, d.Author, d.Emergency = after.Get("proposal").String(), after.Get("author").String(), after.Get("emergency").Bool()
	d.Rollout = after.Get("rollout").String()
	d.Text = cmp.Or(d.Author, actorText(l)) + " " + configText(d, after.Get("origin").Int())
	if d.Proposal != "" {
		d.Text += ", approved by " + actorText(l)
	}
	if d.Emergency {
		d.Text += " in an EMERGENCY"
	}
	if after.Get("broken").Bool() {
		d.Text += ", with a syntax error"
	}
	if d.Note != "" {
		d.Text += ": " + d.Note
	}
	return n
}

func actorText(l *api.AuditLine) string {
	if l.Actor == account.OperatorName {
		return account.OperatorName + " on " + l.Node
	}
	return cmp.Or(l.Actor, "somebody")
}

func configText(d *data, origin int64) string {
	name := d.DataID + placeText(d.Namespace, d.Group)
	if d.Version == 0 && d.Action != "deleted" { // the audit has cut off a long value
		return "changed " + name
	}
	if d.Rollout != "" {
		verb := strings.Replace(d.Rollout, "withdrawn", "withdrew", 1)
		return fmt.Sprintf("%s the rollout of %s, version %d", verb, name, d.Version)
	}
	switch d.Action {
	case "deleted":
		return "removed " + name
	case "gray-stopped":
		return fmt.Sprintf("stopped the gray release %s of %s", d.Release, name)
	case "restored":
		return fmt.Sprintf("rolled back %s to version %d, as version %d", name, origin, d.Version)
	case "gray-promoted":
		return fmt.Sprintf("promoted a gray release of %s to all clients, as version %d", name, d.Version)
	case "gray-published":
		name = fmt.Sprintf("the gray release %s of %s", d.Release, name)
	}
	return fmt.Sprintf("published %s, version %d", name, d.Version)
}

func operatorText(l *api.AuditLine, action, name string) string {
	service := l.Service + placeText(l.Namespace, l.Group)
	switch {
	case action == history.ActionDismissed:
		return "dismissed the outage of " + service
	case l.Kind == api.AuditRequest:
		return fmt.Sprintf("requested %s at %s", name, l.Node)
	case l.Kind == api.AuditMute && l.After == nil:
		return "unmuted the warning " + name
	case l.Kind == api.AuditMute:
		return "muted the warning " + name
	case l.Kind == api.AuditToken:
		return fmt.Sprintf("%s a token of %s", action, name)
	case l.Kind == api.AuditSwitch && action == "changed" && gjson.ParseBytes(l.After).Type == gjson.String:
		return fmt.Sprintf("set the switch %s to %s", name, gjson.ParseBytes(l.After).String())
	case l.Kind == api.AuditDrain || l.Kind == api.AuditInstance:
		return fmt.Sprintf("%s the instance %s of %s", action, name, service)
	case l.Service != "" && name != "":
		return fmt.Sprintf("%s the %s %s of %s", action, l.Kind, name, service) + fieldsText(l)
	}
	return strings.TrimSpace(fmt.Sprintf("%s the %s %s", action, l.Kind, cmp.Or(name, service))) + fieldsText(l)
}

// fieldsText lists the fields that an entry has changed. It shows numbers, booleans and roles, but no other value,
// because a text can be a credential.
func fieldsText(l *api.AuditLine) string {
	before, after := gjson.ParseBytes(l.Before).Map(), gjson.ParseBytes(l.After).Map()
	var fields []string
	for _, side := range []map[string]gjson.Result{before, after} {
		for name := range side {
			switch value := after[name]; {
			case side[name].Type == gjson.Null, slices.Contains([]string{"at", "by", "kind"}, name): // nobody has set them
			case l.Kind == api.AuditUser && name == "roles":
				for role := range side[name].Map() {
					fields = append(fields, map[bool]string{true: "gets", false: "loses"}[value.Map()[role].Bool()]+" the role "+role)
				}
			case l.Kind == api.AuditNamespace && name == "approvers":
				fields = append(fields, name+"="+cmp.Or(value.String(), "none"))
			case value.IsBool() || value.Type == gjson.Number:
				fields = append(fields, name+"="+value.Raw)
			default:
				fields = append(fields, name)
			}
		}
	}
	slices.Sort(fields)
	if len(fields) == 0 || l.Action == "deleted" {
		return ""
	}
	return " (" + strings.Join(slices.Compact(fields), ", ") + ")"
}

// placeText returns the words that follow the name of a service or configuration, unless it is in the default place.
func placeText(namespace, group string) (text string) {
	if group != "" && group != naming.DefaultGroup {
		text = " (group " + group + ")"
	}
	if namespace != "" && namespace != naming.DefaultNamespace {
		text += " in namespace " + namespace
	}
	return text
}

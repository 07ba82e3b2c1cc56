package appconfig

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// subjectOf begins a sentence about some configurations.
func subjectOf(versions []api.ConfigVersion) string {
	if len(versions) == 1 {
		return versions[0].DataID + " is"
	}
	return countConfigs(len(versions)) + " are"
}

// printConfirmed counts the listeners that have confirmed some versions, and those that get another content.
func printConfirmed(w io.Writer, items []api.ConfigDelivery) {
	var versions []api.ConfigVersion
	own, others := 0, make(map[string]int)
	for _, item := range items {
		versions = append(versions, item.ConfigVersion)
		if item.Own != nil {
			own += item.Own.Current
		}
		for _, a := range item.Others {
			others[a.Release] += a.Current
		}
	}
	name := "these configurations"
	if len(items) == 1 {
		name = items[0].DataID
	}
	switch {
	case own > 0:
		cli.Printf(w, "%s confirmed by %d of %[2]d listeners", subjectOf(versions), own)
	case len(others) > 0:
		cli.Printf(w, "note: no listener gets this content of %s, so no client has confirmed it", name)
	case len(items) == 1:
		cli.Printf(w, "note: %s has no listeners on any node, so no client has confirmed it", name)
	default:
		cli.Printf(w, "note: these configurations have no listeners on any node, so no client has confirmed them")
	}
	for _, release := range slices.Sorted(maps.Keys(others)) {
		cli.Printf(w, "; %s", stayingText(others[release], release))
	}
	cli.Printf(w, "\n")
}

// stayingText describes listeners that a change does not reach. An empty release is the main content.
func stayingText(listeners int, release string) string {
	verb, content := "stay", "the gray release "+release
	if listeners == 1 {
		verb = "stays"
	}
	if release == "" {
		content = "the main content"
	}
	return fmt.Sprintf("%s %s on %s", cli.Counted(listeners, "listener"), verb, content)
}

// pendingSummary says why a wait is not complete.
func pendingSummary(p *api.ConfigProgress) string {
	var parts []string
	pending, current := 0, 0
	for _, item := range p.Items {
		pending, current = pending+item.Pending, current+item.Current
	}
	if pending > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d listeners have not confirmed", pending, pending+current))
	}
	if p.LostMs > 0 { // whole minutes, because each new text is printed
		left := (time.Duration(p.LostMs)*time.Millisecond + time.Minute - 1).Truncate(time.Minute)
		parts = append(parts, "those that have left may return for up to "+cli.ShortDuration(left))
	}
	var silent []string
	for _, n := range p.UnknownNodes {
		if n.Reason == api.UnknownSilent {
			silent = append(silent, n.Node)
		} else {
			parts = append(parts, n.Text)
		}
	}
	if err := listenersUnknown(silent, p.Uncertain, p.UnknownNodes); err != nil {
		parts = append(parts, err.Error())
	}
	if len(parts) == 0 {
		return "the node has not read the newest change yet"
	}
	return strings.Join(parts, "; ")
}

// pendingLines names the first pending listeners, each on a new line.
func pendingLines(items ...api.ConfigDelivery) string {
	reasons := map[api.ListenerState]string{
		api.ListenerOutdated: "it reports another content", api.ListenerNotified: "it has not confirmed since its notice",
		api.ListenerDenied: "it may not read the configuration", api.ListenerAway: "it has not polled again",
		api.ListenerDisconnected: "its connection has ended",
	}
	var text strings.Builder
	var cut naming.ServiceKey // a configuration with listeners that are not named
	named, pending := 0, 0
	for _, item := range items {
		prefix := ""
		if len(items) > 1 {
			prefix = item.Group + "/" + item.DataID + ": "
		}
		shown := item.Listeners[:min(len(item.Listeners), namedListeners-named)]
		for _, l := range shown {
			client := strings.Join(strings.Fields(l.Transport+" "+l.Agent+" "+l.App), " ")
			cli.Printf(&text, "\n  %s%s at node %s (%s), %s: %s", prefix, l.Address, l.Node, client, l.State, reasons[l.State])
			if l.LostMs > 0 {
				cli.Printf(&text, "; pending for %s, unless it returns", cli.Remaining(l.LostMs))
			}
		}
		if item.Pending > len(shown) {
			cut = item.ConfigKey()
		}
		named, pending = named+len(shown), pending+item.Pending
	}
	if pending > named {
		cli.Printf(&text, "\n  and %d more: see %s", pending-named, hint.Config("listeners --pending", cut))
	}
	return text.String()
}

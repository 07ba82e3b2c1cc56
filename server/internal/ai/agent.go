package ai

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"rollcall/internal/ai/layout"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

// Where the addresses of an agent come from.
const (
	FromCard    = "URL"     // its card has them
	FromService = "SERVICE" // its endpoints replace those of the card
)

var agentName = textRule{ //nolint:gochecknoglobals // a constant
	regexp.MustCompile(`^[ -~]{1,64}$`), "at most 64 printable ASCII characters", naming.FaultParam,
}

// checkNewAgentName also refuses a name whose service NAME::VERSION the rule for a shorter name would cover.
func checkNewAgentName(field, name string) error {
	if strings.Contains(name+":", "::") {
		return invalid(field, "is %q: it must not contain :: or end with a colon", naming.Clip(name))
	}
	return agentName.check(field, name)
}

// agentKind is the [kind] of A2A agents.
type agentKind struct{}

func (agentKind) group() string { return layout.AgentIndexes }

func (agentKind) indexKey(namespace string, index Object) naming.ServiceKey {
	return layout.AgentIndex(namespace, index.Text("name"))
}

func (agentKind) defaultKey(namespace, name string) naming.ServiceKey {
	return layout.AgentIndex(namespace, name)
}

func (agentKind) withVersions(_ string, index Object, versions []Object, latest string) Object {
	index = index.with("versionDetails", marked(versions, "latest", latest))
	index.set("latestPublishedVersion", latest)
	return index
}

func (agentKind) dependent(k naming.ServiceKey) (naming.ServiceKey, bool) {
	return k, k.Group == layout.AgentIndexes
}

func (agentKind) row(e *Entry, _ func(naming.ServiceKey) Object) Object { return e.Index }

func (agentKind) notFound(namespace, name, version string) error {
	if version == "" {
		return refuse(NoAgent, "agent %q not found in namespace %s: release its card first", name, namespace)
	}
	return refuse(NoAgentVersion, "agent %q in namespace %s has no version %q: release it, or ask for the latest one",
		name, namespace, naming.Clip(version))
}

// AgentRef names an agent.
type AgentRef struct {
	Namespace, Name string
	Version         string // empty: the latest one, or in a removal all
}

// Agent returns an agent with its versions.
func (c *Catalog) Agent(ctx context.Context, who Caller, namespace, name string) (*Entry, error) {
	if err := agentName.check("agentName", name); err != nil {
		return nil, err
	}
	e, _, err := c.agents.find(ctx, who, namespace, name, "")
	return e, err
}

// Card returns the card of a version. The source is [FromCard] or [FromService]; empty: that of its release.
func (c *Catalog) Card(ctx context.Context, who Caller, ref AgentRef, source string) (Object, error) {
	if err := agentName.check("agentName", ref.Name); err != nil {
		return nil, err
	}
	e, version, err := c.agents.find(ctx, who, ref.Namespace, ref.Name, ref.Version)
	if err != nil {
		return nil, err
	}
	k := layout.AgentCard(e.Namespace, e.Name, version)
	card, err := c.read(ctx, who, e, k)
	if err != nil {
		return nil, err
	}
	if card.Text("name") != e.Name {
		return nil, refuse(NoAgentVersion, "the configuration %s is missing, or is not the card of the agent %q: "+
			"roll it back, or release the version again", k, e.Name)
	}
	normalizeInterfaces(card) // a card of Nacos 3.1, or an edited one
	if version == e.Latest {
		card.set("latestVersion", true)
	}
	if !strings.EqualFold(cmp.Or(source, card.Text("registrationType")), FromService) {
		return card, nil
	}
	instances, err := c.inTraffic(who, layout.AgentService(e.Namespace, e.Name, version))
	useEndpoints(card, instances)
	return card, err
}

// AgentWrite is a version of an agent as its author sends it.
type AgentWrite struct {
	Mode      Mode
	Namespace string
	Card      Object
	Source    string // [FromCard] or [FromService]; empty: that of the version or the agent, or else FromCard
	Latest    bool   // the first version always is
}

// WriteAgent stores a version. As in Nacos, the release of a version that exists succeeds and changes nothing, also
// with another card: the card of each replica has its own address.
func (c *Catalog) WriteAgent(ctx context.Context, who Caller, w AgentWrite) (err error) {
	w.Source = strings.ToUpper(w.Source)
	if !slices.Contains([]string{"", FromCard, FromService}, w.Source) {
		return invalid("registrationType", "is %q: it must be %s or %s", naming.Clip(w.Source), FromCard, FromService)
	}
	if w.Card, err = normalizeCard(w.Card); err != nil {
		return err
	}
	return c.untilUnchanged(ctx, func() error {
		e, err := c.agents.permitted(ctx, who, access.WriteConfig, w.Namespace, w.Card.Text("name"), "")
		switch {
		case err != nil:
			return err
		case e.number != 0 && w.Mode == Create:
			return refuse(Conflict, "the agent %q exists already: update it, or choose another name", e.Name)
		case e.number == 0 && w.Mode == Update:
			return agentKind{}.notFound(e.Namespace, e.Name, "")
		}
		return change{c, who, agentKind{}, e}.writeAgent(ctx, w)
	})
}

// Tags that Nacos gives the configurations of agents.
const (
	agentMark = "nacos.internal.config=agent"
	cardMark  = "nacos.internal.config=agent-version"
)

func (ch change) writeAgent(ctx context.Context, w AgentWrite) error {
	e := ch.entry
	version := w.Card.Text("version")
	k := layout.AgentCard(e.Namespace, e.Name, version)
	stored, err := ch.stored(ctx, k)
	if err != nil {
		return err
	}
	source := cmp.Or(w.Source, stored.Text("registrationType"), e.Index.Text("registrationType"), FromCard)
	card := w.Card.with("registrationType", source)
	parts := []part{{key: k, content: card, tags: cardMark}}
	cardOf := func(version string) naming.ServiceKey { return layout.AgentCard(e.Namespace, e.Name, version) }
	parts[0].secret = stored == nil && ch.isSecretInAny(cardOf)
	parts[0].replaces = func(stored Object) bool { return stored.Text("name") == e.Name }
	if err := ch.check(ctx, parts); err != nil {
		return err
	}
	versions := e.Versions
	listed := e.Version(version) != nil
	if listed && w.Mode == Release && stored != nil {
		return nil
	}
	if !listed {
		detail := Object{"version": encode(version), "createdAt": encode(now()), "updatedAt": encode(now())}
		versions = append(slices.Clip(versions), detail)
	}
	numbers, err := ch.writeParts(ctx, parts)
	if err != nil {
		return err
	}
	index := e.Index
	latest := e.Latest
	if w.Latest || latest == "" || latest == version {
		index = summaryOf(card)
		latest = version
	}
	_, err = ch.writeIndex(ctx, agentKind{}.withVersions(e.Namespace, index, versions, latest), agentMark, numbers)
	return err
}

// summaryOf returns the members of the latest card that an index repeats.
func summaryOf(card Object) Object {
	return card.only(
		"protocolVersion", "name", "description", "version", "iconUrl", "capabilities", "skills", "registrationType")
}

// RemoveAgent removes a version or all, if they exist. The configurations keep their history.
func (c *Catalog) RemoveAgent(ctx context.Context, who Caller, ref AgentRef) error {
	if err := agentName.check("agentName", ref.Name); err != nil {
		return err
	}
	return c.untilUnchanged(ctx, func() error {
		e, err := c.agents.permitted(ctx, who, access.WriteConfig, ref.Namespace, ref.Name, ref.Version)
		if err != nil || e.number == 0 {
			return err
		}
		return change{c, who, agentKind{}, e}.removeAgent(ctx, ref.Version)
	})
}

func (ch change) removeAgent(ctx context.Context, version string) error {
	e := ch.entry
	removed, kept := e.splitVersions(version)
	var parts []part
	for _, v := range removed {
		k := layout.AgentCard(e.Namespace, e.Name, v)
		card, err := ch.stored(ctx, k)
		if err != nil {
			return err
		}
		if card.Text("name") == e.Name { // see [layout.AgentCard]
			parts = append(parts, part{key: k})
		}
	}
	if len(kept) == 0 {
		return ch.remove(ctx, nil, "", parts)
	}
	index := e.Index
	latest := e.Latest
	if version == latest {
		candidates := successors(kept, func(version string) bool {
			return ch.hasTraffic(layout.AgentService(e.Namespace, e.Name, version))
		})
		latest = candidates[len(candidates)-1].Text("version")
		card, err := ch.stored(ctx, layout.AgentCard(e.Namespace, e.Name, latest))
		if err != nil {
			return err
		}
		index = summaryOf(card).with("name", e.Name)
	}
	return ch.remove(ctx, agentKind{}.withVersions(e.Namespace, index, kept, latest), agentMark, parts)
}

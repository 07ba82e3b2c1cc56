package linkconfig

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/admin"
	"rollcall/internal/ai/layout"
	"rollcall/internal/protocol/quirks"
	"rollcall/internal/system/pause"
	"rollcall/naming"
)

// Difference is a configuration that the clients of the two sides see differently.
type Difference struct {
	Namespace string `json:"namespace"`
	Group     string `json:"group"`
	DataID    string `json:"dataId"`
	Text      string `json:"text"` // for people, with the names
}

// Check compares the mappings of Dubbo and, with cfg.Follow, the contents of people's configurations. It returns those
// that still differ after the time lasting, and writes nothing.
func Check(ctx context.Context, cfg Config, namespaces []string, lasting time.Duration) ([]Difference, error) {
	admins, err := cfg.Connect(ctx)
	if err != nil {
		return nil, err
	}
	byNamespace := make(map[string]readers)
	var keys []naming.ServiceKey
	var omitted []Difference
	for _, namespace := range namespaces {
		r := cfg.newReaders(admins, namespace)
		if !cfg.Follow {
			r = r.inGroup(quirks.DubboMappingGroup)
		}
		stamps, err := r.list(ctx)
		if err != nil {
			return nil, fmt.Errorf("namespace %s: %w", namespace, explain(err))
		}
		maps.DeleteFunc(stamps, func(k naming.ServiceKey, s [2]string) bool {
			isDubboMetadata := quirks.WrittenByDubbo(k) && !quirks.IsDubboMapping(k)
			return same(s) || r[link.There].Skips(k) || isDubboMetadata
		})
		omitted = append(omitted, obstacles(namespace, r[link.There].Omissions())...)
		byNamespace[namespace], keys = r, slices.AppendSeq(keys, maps.Keys(stamps))
	}
	slices.SortFunc(keys, naming.ServiceKey.Compare)
	differences, err := cfg.compare(ctx, byNamespace, keys)
	if err != nil || len(differences) == 0 {
		return append(differences, omitted...), err
	}
	pause.For(ctx, lasting)
	keys = keys[:0]
	for _, d := range differences {
		keys = append(keys, naming.ServiceKey{Namespace: d.Namespace, Group: d.Group, Name: d.DataID})
	}
	differences, err = cfg.compare(ctx, byNamespace, keys)
	return append(differences, omitted...), err
}

// Unpublished returns the function for [link.Config.Unpublished]. It selects the fixed addresses of the MCP servers
// that Nacos does not publish, and lists each namespace at most once. [Check] reports the failure of a list.
func Unpublished(there *admin.Client) func(context.Context, naming.ServiceKey) bool {
	byNamespace := make(map[string]*published.Reader)
	return func(ctx context.Context, k naming.ServiceKey) bool {
		if k.Group != layout.ServerEndpoints {
			return false
		}
		if byNamespace[k.Namespace] == nil {
			byNamespace[k.Namespace] = published.NewReader(there, k.Namespace)
			_, _ = byNamespace[k.Namespace].List(ctx)
		}
		return byNamespace[k.Namespace].Unpublished()(k)
	}
}

// obstacles returns the AI resources that only the clients there get.
func obstacles(namespace string, omissions []published.Omission) (all []Difference) {
	for _, o := range omissions {
		if o.Obstacle {
			text := o.Name + " of namespace " + namespace + ": left out: " + o.Text
			all = append(all, Difference{namespace, o.Key.Group, o.Key.Name, text})
		}
	}
	return all
}

// releasedHere reports whether a difference is a version of an MCP server or an agent that was released after its
// move from Nacos. It must not keep the move from its end.
func (r readers) releasedHere(ctx context.Context, k naming.ServiceKey, both [2]admin.NacosConfig) bool {
	there := both[link.There].Content
	isNew := there == "" && !r[link.There].Withholds(k)
	isAhead := isNew || published.Extends(both[link.Here].Content, there)
	return isAhead && r[link.Here].IsPart(k) && !r[link.There].IsRollcall(ctx)
}

func (c Config) compare(ctx context.Context, byNamespace map[string]readers, keys []naming.ServiceKey) ([]Difference, error) {
	differences := []Difference{}
	for _, k := range keys {
		name := "configuration " + k.Name + " in group " + k.Group + " of namespace " + k.Namespace
		both, err := byNamespace[k.Namespace].read(ctx, k)
		text := c.difference(k, [2]string{both[link.Here].Content, both[link.There].Content})
		if errors.Is(err, admin.ErrConfigRefused) {
			text = err.Error()
		} else if err != nil {
			return nil, fmt.Errorf("%s: %w", name, explain(err))
		}
		if err == nil && byNamespace[k.Namespace].releasedHere(ctx, k, both) {
			continue
		}
		if text != "" {
			differences = append(differences, Difference{k.Namespace, k.Group, k.Name, name + ": " + text})
		}
	}
	return differences, nil
}

// difference describes how two contents differ; empty: they do not. It never quotes them, as they may have secrets.
func (c Config) difference(k naming.ServiceKey, contents [2]string) string {
	switch here, there := contents[link.Here], contents[link.There]; {
	case here == there, c.OneWay && there == "":
		return ""
	case here == "":
		return "missing here"
	case there == "":
		return "missing there"
	case !quirks.IsDubboMapping(k):
		return "the contents differ"
	}
	var parts []string
	for _, side := range c.targets() {
		names, err := lacking(contents[side], contents[side.Other()])
		if err != nil {
			return "the contents differ"
		}
		if len(names) > 0 {
			parts = append(parts, fmt.Sprintf("lacks %s %s", strings.Join(names, ","), side))
		}
	}
	return strings.Join(parts, "; ")
}

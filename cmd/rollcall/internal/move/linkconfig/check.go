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
	"rollcall/internal/admin"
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
			return same(s) || quirks.WrittenByDubbo(k) && !quirks.IsDubboMapping(k)
		})
		byNamespace[namespace], keys = r, slices.AppendSeq(keys, maps.Keys(stamps))
	}
	slices.SortFunc(keys, naming.ServiceKey.Compare)
	differences, err := cfg.compare(ctx, byNamespace, keys)
	if err != nil || len(differences) == 0 {
		return differences, err
	}
	pause.For(ctx, lasting)
	keys = keys[:0]
	for _, d := range differences {
		keys = append(keys, naming.ServiceKey{Namespace: d.Namespace, Group: d.Group, Name: d.DataID})
	}
	return cfg.compare(ctx, byNamespace, keys)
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

package render

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"slices"

	"rollcall/naming"
)

// sources names the inputs from which a template has made the file. They are stored beside it. The next run may fail before
// its template asks for them, and waits must still know that the program has them.
type sources struct {
	Services []naming.ServiceKey `json:"services,omitempty"`
	Configs  []naming.ServiceKey `json:"configs,omitempty"`
}

func (v *view) sources() sources {
	return sources{
		Services: slices.SortedFunc(maps.Keys(v.lists), naming.ServiceKey.Compare),
		Configs:  slices.SortedFunc(maps.Keys(v.contents), naming.ServiceKey.Compare),
	}
}

// isOf reports whether a source is in a namespace.
func (s sources) isOf(namespace string) bool {
	inside := func(k naming.ServiceKey) bool { return k.Namespace == namespace }
	return slices.ContainsFunc(s.Services, inside) || slices.ContainsFunc(s.Configs, inside)
}

// readSources returns the stored sources; none if a template has not made the file.
func (t *target) readSources() (s sources) {
	stored, _ := os.ReadFile(t.beside(sourcesSuffix))
	_ = json.Unmarshal(stored, &s)
	return s
}

// writeSources stores the sources if they have changed.
func (t *target) writeSources(s sources) error {
	stored := t.readSources()
	if slices.Equal(s.Services, stored.Services) && slices.Equal(s.Configs, stored.Configs) {
		return nil
	}
	encoded, _ := json.Marshal(s) // strings have no error
	if err := t.write(t.beside(sourcesSuffix), version{content: encoded}); err != nil {
		return t.unwritable(err)
	}
	return nil
}

// subscribeTo subscribes to the sources of a previous run. It ignores errors: the template may no longer need the input,
// and otherwise gets the same error.
func (in *inputs) subscribeTo(ctx context.Context, s sources) {
	for _, key := range s.Services {
		_, _ = in.service(ctx, key)
	}
	for _, key := range s.Configs {
		if key.Namespace == in.cfg.Client.Namespace {
			_, _ = in.config(ctx, key)
		}
	}
}

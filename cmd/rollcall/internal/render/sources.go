package render

import (
	"bytes"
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
	Unknown  []naming.ServiceKey `json:"unknown,omitempty"` // those of Services that have never existed
}

func (v *view) sources() sources {
	return sources{
		Services: slices.SortedFunc(maps.Keys(v.lists), naming.ServiceKey.Compare),
		Configs:  slices.SortedFunc(maps.Keys(v.contents), naming.ServiceKey.Compare),
		Unknown:  v.unknown(),
	}
}

// known returns the services that have existed.
func (s sources) known() map[naming.ServiceKey]bool {
	known := make(map[naming.ServiceKey]bool)
	for _, key := range s.Services {
		known[key] = true
	}
	for _, key := range s.Unknown {
		delete(known, key)
	}
	return known
}

// readSources returns the stored sources; none if a template has not made the file.
func (t *target) readSources() (s sources) {
	stored, _ := os.ReadFile(t.beside(sourcesSuffix))
	_ = json.Unmarshal(stored, &s)
	return s
}

// writeSources stores the sources if they have changed.
func (t *target) writeSources(s sources) error {
	encoded, _ := json.Marshal(s) // strings have no error
	if stored, _ := os.ReadFile(t.beside(sourcesSuffix)); bytes.Equal(stored, encoded) {
		return nil
	}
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

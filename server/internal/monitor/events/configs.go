package events

import (
	"cmp"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// Configs tells publications from the other writes of configurations; see [appconfig.Store].
type Configs interface {
	Published(change consistency.Change) (naming.ServiceKey, *appconfig.Version)
}

// WatchConfigs records each new version of a configuration. Call it before the stores start.
//
// The writer's goroutine reads the version, because the next write may drop it or its key. For the same
// reason a snapshot makes no events: the versions and keys in between are gone.
func (l *Log) WatchConfigs(configs Configs) {
	l.stores.Watch(func(c consistency.Change) {
		if c.Collection != appconfig.Collection || c.Source != consistency.SourceLive {
			return
		}
		if k, v := configs.Published(c); v != nil {
			l.Record(api.Event{
				ID: idOf(c.Collection, c.Name, c.Version.Time), Kind: configKind(v), Namespace: k.Namespace, Group: k.Group, DataID: k.Name,
				Actor: cmp.Or(strings.Trim(v.User+"@"+v.From, "@"), c.Actor), Text: v.Note,
				Version: v.Number, Origin: v.Origin, Release: v.Rule.Name(), Broken: v.Broken,
			})
		}
	})
}

func configKind(v *appconfig.Version) api.EventKind {
	switch {
	case v.Action == appconfig.Stopped:
		return api.EventGrayStopped
	case v.Action == appconfig.Promoted:
		return api.EventGrayPromoted
	case v.Rule.Name() != "":
		return api.EventGrayPublished
	case v.Action == appconfig.Created:
		return api.EventConfigCreated
	case v.Action == appconfig.Restored:
		return api.EventConfigRestored
	case v.Action == appconfig.Removed:
		return api.EventConfigRemoved
	}
	return api.EventConfigChanged
}

func configOf(e *api.Event) naming.ServiceKey {
	return naming.ServiceKey{Namespace: e.Namespace, Group: e.Group, Name: e.DataID}
}

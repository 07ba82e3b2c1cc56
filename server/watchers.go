package server

import (
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/live"
)

// watchStores connects diagnosis to the changes of the stores. A watcher runs in the path of every write, under the
// lock of the store, so these only count or append to a bounded queue. New diagnosis becomes a [history.Follower].
//
// The other watchers keep the state that requests need. Their constructors connect them:
//
//   - presence.New: the timers of heartbeats
//   - registry.New: the absences and end times of overrides, the namespaces, the count of persistent publishers, and
//     the end of refused registrations
func (n *Node) watchStores(u *useCases, past *history.Tracker, activity *live.Activity) {
	n.router.Watch(u.events.Watch)
	u.events.WatchConfigs(n.configs)
	n.router.Watch(past.Watch)
	n.router.Watch(activity.Changed)
}

package registry

import (
	"fmt"
	"math"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

var (
	errListUnknown = fmt.Errorf("%w: after a loss of data, empty lists are not shown until a backup is restored "+
		"and clients had time to register again", consistency.ErrNotReady)
	errAwaitsRestore = fmt.Errorf("%w: the cluster has lost its data, and takes no persistent instances before a restore: "+
		"see `rollcall status`", consistency.ErrNotReady)
)

// Withholds reports whether clients must not get a list, because it may be empty only through a loss of data.
func (r *Registry) Withholds(list *naming.ServiceInfo) bool {
	return len(list.Hosts) == 0 && time.Since(r.started) < time.Duration(r.withholdFor.Load())
}

func (r *Registry) awaitsRestore() bool {
	return r.router.Record(consistency.AwaitRestoreRecord()).Version != 0
}

// dataLossChanged withholds empty lists from a data loss until the grace period after the restore has ended. HTTP
// clients that were refused need one heartbeat interval to log in, and one to register.
func (r *Registry) dataLossChanged() {
	switch {
	case r.awaitsRestore():
		r.withholdFor.Store(math.MaxInt64)
	case r.router.Store(false).Ready() != nil: // the log replays an old restore
		r.withholdFor.Store(0)
	default:
		r.withholdFor.CompareAndSwap(math.MaxInt64, int64(time.Since(r.started)+max(r.cfg.Grace, 2*r.beatInterval())))
	}
}

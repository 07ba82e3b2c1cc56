package registry

import (
	"time"

	"rollcall/naming"
)

// timesInterval is the least time between two warnings of warnOfTimes.
const timesInterval = 10 * time.Second

// warnOfTimes logs a heartbeat time in the metadata that is no number. Nacos accepts such instances, so
// they are not refused.
func (r *Registry) warnOfTimes(svc naming.ServiceKey, instances []*naming.Instance) {
	for _, i := range instances {
		key := i.IgnoredTime()
		if key == "" {
			continue
		}
		if last := r.timesWarned.Load(); (last == nil || time.Since(*last) >= timesInterval) && r.timesWarned.CompareAndSwap(last, new(time.Now())) {
			r.log.Warn("a time in the metadata is ignored", "service", svc.String(), "instance", i.Key().Address(),
				"err", key+" is '"+naming.Clip(i.Metadata[key])+"', so the default applies; write milliseconds in digits, such as 60000")
		}
		return
	}
}

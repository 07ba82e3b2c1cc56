package registry

import (
	"fmt"

	"rollcall/internal/problem"
	"rollcall/naming"
)

// warnOfTimes reports a heartbeat time in the metadata that is no number. Nacos accepts such instances, so
// they are not refused.
func (r *Registry) warnOfTimes(svc naming.ServiceKey, instances []*naming.Registration) {
	for _, i := range instances {
		key := i.IgnoredTime()
		if key == "" {
			continue
		}
		err := fmt.Errorf("%s is '%s', so the default applies; write milliseconds in digits, such as 60000",
			key, naming.Clip(i.Metadata.Get(key)))
		problem.TimeIgnored.Seen(r.log, problem.Service(svc), err, "service", svc.String(), "instance", i.Key().Address())
		return
	}
}

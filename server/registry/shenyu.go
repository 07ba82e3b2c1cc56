package registry

import "time"

// A backend of ShenYu 2.6.0 registers in a service with this prefix, and publishes its routes as a
// configuration from another thread. ShenYu's admin reads that configuration only once, when it is
// pushed the instance. So it depends on the delay with which Nacos pushes.
const (
	shenYuPrefix = "shenyu.register.service."
	shenYuDelay  = 500 * time.Millisecond
)

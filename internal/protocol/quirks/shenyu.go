package quirks

import (
	"strings"
	"time"

	"rollcall/naming"
)

// ShenYuPushDelay is the delay with which Nacos pushes, and with which Rollcall pushes the services
// that [IsShenYuBackend] accepts.
const ShenYuPushDelay = 500 * time.Millisecond

// IsShenYuBackend reports whether backends of ShenYu register in a service.
//
// A backend of ShenYu 2.6.0 publishes its routes as a configuration from another thread. ShenYu's
// admin reads that configuration only once, when the instance is pushed, so an early push loses them.
func IsShenYuBackend(svc naming.ServiceKey) bool {
	return strings.HasPrefix(svc.Name, "shenyu.register.service.")
}

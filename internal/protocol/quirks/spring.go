package quirks

import (
	"time"

	"rollcall/naming"
)

// SpringCloudCache is how long a Spring Cloud application may call an instance after its SDK has dropped it.
//
// Spring Cloud LoadBalancer (seen with Spring Cloud Alibaba 2023.0.3.4) caches the list of the SDK for 35 s by
// default. The rest is for the requests that are under way then.
const SpringCloudCache = 40 * time.Second

// RegisteredBySpringCloud reports whether an instance has the mark that Spring Cloud Alibaba gives to its own.
func RegisteredBySpringCloud(i *naming.Registration) bool {
	return i.Metadata.Get("preserved.register.source") == "SPRING_CLOUD"
}

// Package workload has the metadata of a realistic fleet, for benchmarks. With equal metadata for all instances, a
// server that shares it would look better than it is.
//
// The package has no state and no goroutines.
package workload

import (
	"fmt"
	"hash/crc32"
)

// Metadata returns the JSON object with which a process registers in a service.
type Metadata func(service string, process int) string

// Spring is the [Metadata] of Spring Cloud Alibaba, with the name of the pod.
func Spring(_ string, process int) string {
	return fmt.Sprintf(`{"preserved.register.source":"SPRING_CLOUD","pod":"app-5d8f7c9b64-%05x"}`, process*7919)
}

// Dubbo is the [Metadata] of a Dubbo 3 provider. Of its twenty values, two differ between processes and four between
// services.
func Dubbo(service string, process int) string {
	const format = `{"side":"provider","release":"3.3.6","methods":"%[2]s","deprecated":"false","dubbo":"2.0.2",` +
		`"pid":"%[4]d","interface":"com.example.%[1]s.Api","service-name-mapping":"true","version":"1.0.0",` +
		`"generic":"false","revision":"1.0.0","path":"com.example.%[1]s.Api","protocol":"tri",` +
		`"application":"provider-%[3]d","prefer.serialization":"hessian2,fastjson2","background":"false",` +
		`"dynamic":"true","category":"providers","anyhost":"true","timestamp":"%[5]d"}`
	kind := crc32.ChecksumIEEE([]byte(service))
	methods := fmt.Sprintf("create%[1]x,delete%[1]x,get%[1]x,list%[1]x,update%[1]x", kind)
	return fmt.Sprintf(format, service, methods, kind%100, 1000+process*37%60_000, 1_800_000_000_000+int64(process)*1237)
}

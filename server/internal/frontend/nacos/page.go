package nacos

import "math"

// ServicePage returns the number of the page of services that Nacos answers with. Its offset
// overflows for the largest number and size, so that clients get all services.
func ServicePage(no, size int64) int64 {
	if no >= math.MaxInt32 && size >= math.MaxInt32 {
		return 1
	}
	return no
}

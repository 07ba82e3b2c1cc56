package peers

import (
	"os"
	"strconv"
	"strings"
)

// Machine returns the load average of a minute and the used share of memory; 0
// where the system does not tell.
func Machine() (load, mem float64) {
	if raw, err := os.ReadFile("/proc/loadavg"); err == nil {
		first, _, _ := strings.Cut(string(raw), " ")
		load, _ = strconv.ParseFloat(first, 64)
	}
	raw, err := os.ReadFile("/proc/meminfo")
	if err != nil {
		return load, 0
	}
	var total, available float64
	for line := range strings.Lines(string(raw)) {
		f := strings.Fields(line)
		if len(f) < 2 {
			continue
		}
		switch f[0] {
		case "MemTotal:":
			total, _ = strconv.ParseFloat(f[1], 64)
		case "MemAvailable:":
			available, _ = strconv.ParseFloat(f[1], 64)
		}
	}
	if total > 0 {
		mem = 1 - available/total
	}
	return load, mem
}

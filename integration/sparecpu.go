package integration

import (
	"fmt"
	"os"
	"time"
)

const (
	// minSpareCPU is the share of the CPU time that must be unused before another cluster starts.
	minSpareCPU = 0.35
	// spareCPUSample is long enough to include the start of the previous cluster.
	spareCPUSample = 2 * time.Second
	// spareCPUPatience ends the wait on a machine that is busy with something else.
	spareCPUPatience = time.Minute
)

// awaitSpareCPU waits until the machine has time for another cluster. The number of nodes does not show that, because
// the clients of some tests need ten times the CPU time of others. It returns at once on other systems than Linux.
func awaitSpareCPU() {
	before, err := readCPUTime()
	for end := time.Now().Add(spareCPUPatience); err == nil && time.Now().Before(end); {
		<-time.After(spareCPUSample)
		var after cpuTime
		after, err = readCPUTime()
		if after.spare-before.spare >= minSpareCPU*(after.total-before.total) {
			return
		}
		before = after
	}
}

// cpuTime is the time of all CPUs since the boot. That of simulations is spare, because they give way.
type cpuTime struct{ spare, total float64 }

func readCPUTime() (cpuTime, error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return cpuTime{}, err
	}
	var user, nice, system, idle, iowait, irq, softirq, steal float64
	_, err = fmt.Sscanf(string(stat), "cpu %f %f %f %f %f %f %f %f",
		&user, &nice, &system, &idle, &iowait, &irq, &softirq, &steal)
	spare := nice + idle + iowait
	return cpuTime{spare: spare, total: spare + user + system + irq + softirq + steal}, err
}

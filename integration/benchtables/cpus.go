//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// spinners is the number of processes that compete with starved nodes.
const spinners = 12

// allowedCPUs returns the numbers of the CPUs that this process may use.
func allowedCPUs() ([]string, error) {
	var set unix.CPUSet
	if err := unix.SchedGetaffinity(0, &set); err != nil {
		return nil, err
	}
	var cpus []string
	for cpu := 0; len(cpus) < set.Count(); cpu++ {
		if set.IsSet(cpu) {
			cpus = append(cpus, strconv.Itoa(cpu))
		}
	}
	return cpus, nil
}

// reserveCPU moves this process off one CPU, and gives that CPU to the servers.
func reserveCPU(ctx context.Context, all []*server) error {
	cpus, err := allowedCPUs()
	if err != nil {
		return err
	}
	if len(cpus) < 2 {
		return errors.New("the overload scenes need two CPUs: one for the nodes, and one for the clients")
	}
	args := []string{"--all-tasks", "--cpu-list", "--pid", strings.Join(cpus[1:], ","), strconv.Itoa(os.Getpid())}
	if out, err := command(ctx, "", "taskset", args, nil).CombinedOutput(); err != nil {
		return fmt.Errorf("taskset: %w: %s", err, out)
	}
	for _, s := range all {
		s.cpu = cpus[0]
	}
	return nil
}

// starve runs processes that spin on the CPU of the nodes until ctx ends.
func (c *cluster) starve(ctx context.Context) error {
	for range spinners {
		cmd := command(ctx, c.dir, "taskset", []string{"--cpu-list", c.cpu, "sh", "-c", "while :; do :; done"}, nil)
		if err := cmd.Start(); err != nil {
			return err
		}
		go func() { _ = cmd.Wait() }() // it ends by a signal
	}
	return nil
}

// ownCPU returns the CPU time of this process, which runs the clients.
func ownCPU() (time.Duration, error) {
	var usage syscall.Rusage
	err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()), err
}

//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"rollcall/integration"
)

// process is the process of a node.
type process struct {
	dir      string
	cmd      *exec.Cmd
	exitedCh chan struct{}
	failed   bool // a scenario has killed or paused it
}

// command returns a program without the user's settings, which could change what is measured.
func command(ctx context.Context, dir, program string, args, env []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env = dir, append([]string{"HOME=" + dir}, env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// startProcess starts a command, which prints to a file in its directory.
func startProcess(cmd *exec.Cmd) (*process, error) {
	output, err := os.Create(filepath.Join(cmd.Dir, "output"))
	if err != nil {
		return nil, err
	}
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, output.Close())
	}
	p := &process{dir: cmd.Dir, cmd: cmd, exitedCh: make(chan struct{})}
	go func() {
		if err := cmd.Wait(); err != nil {
			_, _ = fmt.Fprintln(output, err) // the exit status
		}
		_ = output.Close()
		close(p.exitedCh)
	}()
	return p, nil
}

// output returns the end of what the process has printed.
func (p *process) output() string {
	out, _ := os.ReadFile(filepath.Join(p.dir, "output"))
	return string(out[max(0, len(out)-2000):])
}

func (p *process) hasExited() bool {
	select {
	case <-p.exitedCh:
		return true
	default:
		return false
	}
}

// fail kills or pauses the process on purpose.
func (p *process) fail(signal syscall.Signal) error {
	p.failed = true
	return p.cmd.Process.Signal(signal)
}

func (p *process) kill() {
	p.failed = p.failed || !p.hasExited()
	_ = p.cmd.Process.Kill()
	<-p.exitedCh
}

// usage returns the CPU time of the process since its start, and its private memory in bytes. That leaves out the
// pages of the program, which the nodes of one machine share.
func (p *process) usage() (cpu time.Duration, rss int, err error) {
	if p.failed && p.hasExited() {
		return p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime(), 0, nil
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.cmd.Process.Pid))
	if err != nil {
		return 0, 0, err
	}
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	field := func(n int) int { // as numbered in proc_pid_stat(5)
		v, _ := strconv.Atoi(fields[n-3])
		return v
	}
	const tick = 10 * time.Millisecond
	rss, err = integration.PrivateMemory(p.cmd.Process.Pid)
	return time.Duration(field(14)+field(15)) * tick, rss, err
}

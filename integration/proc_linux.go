package integration

import "syscall"

// ChildAttr makes the kernel kill a node when its test process ends without clean-up, for
// example after a test timeout.
func ChildAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

//go:build unix

package render

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// shell returns a command in a process group of its own. So Ctrl-C does not reach it, and the end of ctx kills its
// children too.
func shell(ctx context.Context, command string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", command)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// aclAttribute has the access control list of a file on Linux.
const aclAttribute = "system.posix_acl_access"

// maxAttribute is the limit of Linux for the value of an extended attribute, and for the list of their names.
const maxAttribute = 64 << 10

// copyPermissions gives a new file the owner, the mode and the extended attributes of another one. With an access
// control list, the group bits of the mode are only a mask, so the mode alone could open the file to its group.
func copyPermissions(to *os.File, from string, info fs.FileInfo) error {
	owner, fd := info.Sys().(*syscall.Stat_t), int(to.Fd())
	if err := to.Chown(int(owner.Uid), int(owner.Gid)); err != nil {
		return err
	}
	_ = unix.Fremovexattr(fd, aclAttribute) // it may have inherited one from its directory
	buffer := make([]byte, maxAttribute)
	size, _ := unix.Listxattr(from, buffer) // a file system without attributes returns an error
	for name := range strings.SplitSeq(string(buffer[:max(size, 0)]), "\x00") {
		size, err := unix.Getxattr(from, name, buffer)
		if err == nil {
			err = unix.Fsetxattr(fd, name, buffer[:size], 0)
		}
		if err != nil && name == aclAttribute { // only root may set some of the others
			return fmt.Errorf("copy the access control list: %w", err)
		}
	}
	return to.Chmod(info.Mode())
}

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

// permissions decide who may read a file. With an access control list, the group bits of the mode are only a mask, so
// the mode alone could open the file to its group.
type permissions struct {
	user, group int
	mode        fs.FileMode
	attributes  map[string]string
}

func permissionsOf(path string, info fs.FileInfo) *permissions {
	owner, buffer := info.Sys().(*syscall.Stat_t), make([]byte, maxAttribute)
	p := &permissions{user: int(owner.Uid), group: int(owner.Gid), mode: info.Mode(), attributes: make(map[string]string)}
	size, _ := unix.Listxattr(path, buffer) // a file system without attributes returns an error
	for name := range strings.SplitSeq(string(buffer[:max(size, 0)]), "\x00") {
		if size, err := unix.Getxattr(path, name, buffer); err == nil {
			p.attributes[name] = string(buffer[:size])
		}
	}
	return p
}

// apply gives the permissions to a new file.
func (p *permissions) apply(to *os.File) error {
	if err := to.Chown(p.user, p.group); err != nil {
		return err
	}
	fd := int(to.Fd())
	_ = unix.Fremovexattr(fd, aclAttribute) // it may have inherited one from its directory
	for name, value := range p.attributes {
		err := unix.Fsetxattr(fd, name, []byte(value), 0)
		if err != nil && name == aclAttribute { // only root may set some of the others
			return fmt.Errorf("copy the access control list: %w", err)
		}
	}
	return to.Chmod(p.mode)
}

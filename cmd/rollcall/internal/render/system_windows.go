package render

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"syscall"
)

// shell passes the command on as it is, because cmd.exe has its own rules for quotes.
func shell(ctx context.Context, command string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "cmd.exe")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /S /C "` + command + `"`}
	return cmd
}

// permissions is empty, because a new file inherits the permissions of its directory.
type permissions struct{}

func permissionsOf(string, fs.FileInfo) *permissions { return new(permissions) }

func (*permissions) apply(*os.File) error { return nil }

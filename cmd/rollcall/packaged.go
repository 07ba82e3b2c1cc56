package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"rollcall/internal/address"
	"rollcall/internal/neterr"
)

// packageConfig is the settings file of the node that the deb and the rpm install.
const packageConfig = "/etc/rollcall/rollcall.yaml"

// packageConfigKey is the key of that path in the context of a command. Tests never find an installed node.
type packageConfigKey struct{}

// packagedDataDir returns the data folder of the package's node; empty: there is none, or the default folder exists.
func (t *tool) packagedDataDir() string {
	ctx := t.command.Root().Context()
	if ctx == nil || pathExists(t.dataDir) {
		return ""
	}
	file, _ := ctx.Value(packageConfigKey{}).(string)
	return configuredDataDir(file)
}

// lockedFolderAdvice returns the next step if the right to read the data folder may have avoided an error.
func lockedFolderAdvice(c *cobra.Command, err error) string {
	t := toolOf(c)
	if t == nil {
		return ""
	}
	at, parseErr := address.Parse(t.server)
	refused := strings.Contains(err.Error(), "`rollcall login USER`") && parseErr == nil && ofThisMachine(at.Host)
	notFound := neterr.Is(err, syscall.ECONNREFUSED) && t.origin == "" && !t.given("server") // the folder has the port
	if !refused && !notFound {
		return ""
	}
	if _, readErr := os.ReadDir(t.dataDir); !errors.Is(readErr, fs.ErrPermission) {
		return ""
	}
	return fmt.Sprintf("You may not read the data folder %s. With sudo, the command finds its node and needs no login", t.dataDir)
}

// notifySystemd reports the start to a unit of Type=notify, as sd_notify(3) describes.
func notifySystemd(ctx context.Context) error {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return nil
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unixgram", socket)
	if err != nil {
		return err
	}
	_, err = conn.Write([]byte("READY=1"))
	return errors.Join(err, conn.Close())
}

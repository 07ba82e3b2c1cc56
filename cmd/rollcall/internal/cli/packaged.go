package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/address"
	"rollcall/internal/neterr"
)

// PackageConfig is the settings file of the node that the deb and the rpm install.
const PackageConfig = "/etc/rollcall/rollcall.yaml"

// PackageConfigKey is the key of that path in the context of a command. Tests never find an installed node.
type PackageConfigKey struct{}

// packagedDataDir returns the data folder of the package's node; empty: there is none, or the default folder exists.
func (t *Tool) packagedDataDir() string {
	ctx := t.command.Root().Context()
	if ctx == nil || input.PathExists(t.DataDir) {
		return ""
	}
	file, _ := ctx.Value(PackageConfigKey{}).(string)
	return configuredDataDir(file)
}

// lockedFolderAdvice returns the next step if the right to read the data folder may have avoided an error.
func lockedFolderAdvice(c *cobra.Command, err error) string {
	t := ToolOf(c)
	if t == nil {
		return ""
	}
	at, parseErr := address.Parse(t.Server)
	refused := strings.Contains(err.Error(), "`rollcall login USER`") && parseErr == nil && ofThisMachine(at.Host)
	notFound := neterr.Is(err, syscall.ECONNREFUSED) && t.origin == "" && !t.Given("server") // the folder has the port
	if !refused && !notFound {
		return ""
	}
	if _, readErr := os.ReadDir(t.DataDir); !errors.Is(readErr, fs.ErrPermission) {
		return ""
	}
	return fmt.Sprintf("You may not read the data folder %s. With sudo, the command finds its node and needs no login", t.DataDir)
}

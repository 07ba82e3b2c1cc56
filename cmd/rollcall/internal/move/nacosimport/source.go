package nacosimport

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
)

// Source has the options with which both imports reach a Nacos server.
type Source struct{ User, PasswordFile string }

// Check refuses mistakes in the address and the options. It calls no server.
func (s *Source) Check(server string) error {
	if NamesFile(server) {
		return cli.Usagef("%q looks like a file, and files are not read: name a running Nacos server, such as http://host:8848/nacos", server)
	}
	if _, err := admin.New(server, "", ""); err != nil {
		return cli.Usage(err)
	}
	if s.User == "" && s.PasswordFile != "" {
		return cli.Usagef("--password-file needs --username")
	}
	return nil
}

// Open returns a client of the Nacos server, logged in unless there is no user. It includes [Source.Check].
func (s *Source) Open(t *cli.Tool, c *cobra.Command, server string) (*admin.Client, error) {
	if err := s.Check(server); err != nil {
		return nil, err
	}
	nacos, err := admin.New(server, "", t.Version)
	if err != nil {
		return nil, err
	}
	nacos = nacos.ForPeople()
	if s.User == "" {
		return nacos, nil
	}
	password, err := t.ReadPassword(c, s.PasswordFile, "password of "+s.User+" at "+server+": ")
	if err != nil {
		return nil, err
	}
	return nacos.WithNacosLogin(c.Context(), s.User, password)
}

// Explain adds the next step to a refusal of the Nacos server. permission is what the user needs there.
func (s *Source) Explain(err error, permission string) error {
	if !errors.Is(err, admin.ErrNotAllowed) {
		return err
	}
	reason := strings.TrimRight(err.Error(), ".!") // Nacos ends its sentences
	return fmt.Errorf("%s; name a Nacos user with --username that %s", reason, permission)
}

// NamesFile reports whether the source of an import is meant as a file. A directory may have the name of a host.
func NamesFile(source string) bool {
	lower := strings.ToLower(source)
	if strings.HasPrefix(lower, "http://") || strings.HasPrefix(lower, "https://") {
		return false
	}
	if info, err := os.Stat(source); err == nil && !info.IsDir() {
		return true
	}
	endings := []string{".zip", ".gz", ".tgz", ".tar", ".json", ".yaml", ".yml", ".properties", ".sql", ".csv", ".txt", ".xml"}
	return source == "-" || strings.IndexAny(source, "./~") == 0 || strings.Contains(source, `\`) ||
		strings.HasPrefix(lower, "file:") || slices.Contains(endings, filepath.Ext(lower))
}

// Note prints one line about an import. Names come from another server, so it escapes control characters.
func Note(c *cobra.Command, format string, args ...any) {
	var line strings.Builder
	for _, r := range fmt.Sprintf(format, args...) {
		if strconv.IsGraphic(r) {
			_, _ = line.WriteRune(r)
		} else {
			_, _ = line.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	c.PrintErrln(line.String())
}

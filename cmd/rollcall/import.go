package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/client"
)

// nacosSource has the options with which both imports reach a Nacos server.
type nacosSource struct{ user, passwordFile string }

// open returns a client of the Nacos server, logged in unless there is no user.
func (s *nacosSource) open(c *cobra.Command, server string) (*client.Admin, error) {
	if namesFile(server) {
		return nil, usagef("%q looks like a file, and files are not read: name a running Nacos server, such as http://host:8848/nacos", server)
	}
	nacos, err := client.NewAdmin(server, "", versionText())
	switch {
	case err != nil:
		return nil, usageError{err}
	case s.user == "" && s.passwordFile != "":
		return nil, usagef("--password-file needs --username")
	case s.user == "":
		return nacos, nil
	}
	password, err := readPassword(c, s.passwordFile, "password of "+s.user+" at "+server+": ")
	if err != nil {
		return nil, err
	}
	return nacos.WithNacosLogin(c.Context(), s.user, password)
}

// explain adds the next step to a refusal of the Nacos server. right is what the user needs there.
func (s *nacosSource) explain(err error, right string) error {
	if !errors.Is(err, client.ErrNotAllowed) {
		return err
	}
	reason, _, _ := strings.Cut(err.Error(), " Log in with") // that advice is for Rollcall
	return fmt.Errorf("%s; name a user of Nacos with --username that %s", strings.TrimRight(reason, ".!"), right)
}

// namesFile reports whether the source of an import is meant as a file. A folder may have the name of a host.
func namesFile(source string) bool {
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

// importNote prints one line about an import. Names come from another server, so it escapes control characters.
func importNote(c *cobra.Command, format string, args ...any) {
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

package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/internal/textfile"
	"rollcall/naming"
	"rollcall/server/appconfig"
)

// configPublication has the options of appconfig set.
type configPublication struct {
	tool                       *tool
	kind, description, dataKey string
}

func (p *configPublication) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&p.kind, "type", "", "text, json, xml, yaml, html, properties or toml; empty: the present type, or else by the end of the name")
	f.StringVar(&p.description, "description", "", "what the configuration is for; without the flag it stays as it is")
	f.StringVar(&p.dataKey, "data-key", "", "encryptedDataKey of a content that is encrypted for clients; empty: it is plain text")
}

// run publishes a content. Fields that no flag names stay as they are.
func (p *configPublication) run(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, args []string) error {
	kind := configType(p.kind)
	if kind == "" && p.kind != "" {
		return usagef("type is %q: it must be one of %s", p.kind, strings.Join(appconfig.Types(), ", "))
	}
	content, err := configContent(c, args)
	if err != nil {
		return err
	}
	d, unread := cl.ConfigDetails(c.Context(), k) // fails for a write-only user, and for a content that cannot be decrypted
	switch {
	case c.Flags().Changed("data-key"):
		d.DataKey = p.dataKey
	case d.DataKey != "" && d.Content != content:
		return fmt.Errorf("%s is encrypted, and clients need the key of the new content: name it with --data-key, or publish plain text with --data-key ''", k.Name)
	}
	if c.Flags().Changed("description") {
		d.Description = p.description
	}
	if d.Type == "text" { // also the default of a publication without a type
		d.Type = ""
	}
	d.Content, d.Type = content, cmp.Or(kind, d.Type, configType(strings.TrimPrefix(filepath.Ext(k.Name), ".")), "text")
	err = cl.PublishConfig(c.Context(), k, d)
	if err == nil && unread != nil {
		c.PrintErrln("warning: the former version could not be read, so its type, description and data key were not kept:", unread)
	}
	return p.tool.done(c, "published", k, err)
}

// configContent reads the file that args name, or standard input.
func configContent(c *cobra.Command, args []string) (content string, err error) {
	source := "standard input"
	if len(args) == 1 && args[0] != "-" {
		source = args[0]
		content, err = textfile.Verbatim(source)
	} else {
		content, err = textfile.VerbatimFrom(source, c.InOrStdin())
	}
	if err != nil {
		return "", err
	}
	if strings.TrimSpace(strings.TrimPrefix(content, "\uFEFF")) == "" {
		return "", fmt.Errorf("%s is empty, and clients take an empty content for none: write a comment into it, or use rollcall appconfig remove", source)
	}
	if err := appconfig.CheckSize(content); err != nil {
		return "", fmt.Errorf("%s: %w", source, err)
	}
	return content, nil
}

// configType returns the type that a word stands for, in any letter case; empty: none.
func configType(word string) string {
	switch word = strings.ToLower(word); {
	case word == "yml":
		return "yaml"
	case word == "txt":
		return "text"
	case slices.Contains(appconfig.Types(), word):
		return word
	}
	return ""
}

package appconfig

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/bundle"
	"rollcall/naming"
)

// lacksOptions returns an error if one of some flags is given, for a server that has none of them.
func lacksOptions(c *cobra.Command, flags ...string) error {
	given := slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return !c.Flags().Changed(flag) })
	if len(given) == 0 {
		return nil
	}
	return fmt.Errorf("this server is Nacos or an earlier release, which lack --%s: upgrade the node, or leave that out", strings.Join(given, " and --"))
}

// listenersError explains the error of a server that lacks the routes for listeners and gray releases.
func listenersError(err error) error {
	if client.LacksRoute(err) {
		return fmt.Errorf("the node is too old for listeners and gray releases: upgrade it, or call one that is upgraded (%w)", err)
	}
	return err
}

// publish makes a change at any server. The result of Nacos and of an earlier release has no number.
func publish(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, change api.ConfigChange) (api.ConfigChanged, error) {
	result, err := cl.ChangeConfig(c.Context(), k, change)
	lacks := client.LacksRoute(err)
	if failed, ok := errors.AsType[*url.Error](err); ok && !failed.Timeout() {
		// A server without the route may close the connection before it has read a large body.
		_, probe := cl.ConfigHistory(c.Context(), k)
		lacks = client.LacksRoute(probe)
	}
	if !lacks {
		return result, err
	}
	if err := lacksOptions(c, "note", "if-number", "dry-run", "keep-content"); err != nil {
		return result, err
	}
	return publishAsNacos(c, cl, k, change)
}

// publishAsNacos reads the fields that a change does not name, because Nacos's call replaces them all.
func publishAsNacos(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, change api.ConfigChange) (out api.ConfigChanged, err error) {
	d, unread := cl.ConfigDetails(c.Context(), k) // fails for a write-only user, and for a content that cannot be decrypted
	switch {
	case change.DataKey == nil && d.DataKey != "" && d.Content != *change.Content:
		return out, fmt.Errorf("%s is encrypted, and clients need the key of the new content: name it with --data-key, or publish plain text with --data-key ''", k.Name)
	case change.Tags != nil && *change.Tags == "" && (d.Tags != "" || unread != nil):
		return out, errors.New("this server is Nacos or an earlier release, which cannot remove all tags: upgrade the node, or leave out --tags")
	case d.Type == "text": // also the default of a publication without a type
		d.Type = ""
	}
	d.Content, d.Type = *change.Content, cmp.Or(*change.Type, d.Type, bundle.TypeOf(k.Name))
	d.Description, d.App = *cmp.Or(change.Description, &d.Description), *cmp.Or(change.App, &d.App)
	d.Tags, d.DataKey = *cmp.Or(change.Tags, &d.Tags), *cmp.Or(change.DataKey, &d.DataKey)
	err = cl.PublishConfig(c.Context(), k, d)
	if err == nil && unread != nil {
		c.PrintErrln("warning: the previous version could not be read, so its type, description and data key were not kept:", unread)
	}
	return api.ConfigChanged{Changed: true, MD5: client.NacosConfig{Content: d.Content}.Checksum()}, err
}

// formerVersions returns the newest former versions with their contents, from a node of any release.
func formerVersions(c *cobra.Command, cl *client.Admin, k naming.ServiceKey) ([]api.ConfigState, error) {
	versions, err := cl.ConfigVersions(c.Context(), k)
	if err == nil && len(versions) == 0 {
		_, err = cl.Config(c.Context(), k) // tells a mistyped name from a first version
	}
	for n := range versions {
		versions[n].Position = n + 1
	}
	return versions, err
}

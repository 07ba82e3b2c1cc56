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
	"rollcall/internal/config/attribute"
	"rollcall/internal/config/bundle"
	"rollcall/naming"
)

// lacksOptions returns an error if one of some flags is given, for a server that has none of them.
func lacksOptions(c *cobra.Command, flags ...string) error {
	given := slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return !c.Flags().Changed(flag) })
	if len(given) == 0 {
		return nil
	}
	return fmt.Errorf("this server is Nacos or an older release, which lack --%s: upgrade the node, or leave that out",
		strings.Join(given, " and --"))
}

// explainLegacyNode explains the error of a server that lacks the endpoints for listeners and gray releases.
func explainLegacyNode(err error) error {
	if client.LacksRoute(err) {
		return fmt.Errorf("the node is too old for listeners and gray releases: upgrade it, or call one that is upgraded (%w)", err)
	}
	return err
}

// explainLackOf explains the error of a server that lacks the endpoints of a feature.
func explainLackOf(feature string, err error) error {
	if client.LacksRoute(err) {
		return fmt.Errorf("this server is Nacos or an older release, which has no %s: "+
			"upgrade the node, or call one that is upgraded", feature)
	}
	return err
}

// publish makes a change at any server. The result of Nacos and of a legacy node has no number.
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
	return legacyPublish(c, cl, k, change)
}

// legacyPublish reads the fields that a change does not name, because the call of Nacos replaces them all.
func legacyPublish(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, change api.ConfigChange) (out api.ConfigChanged, err error) {
	if err := lacksOptions(c, "propose", "note", "if-number", "dry-run", "keep-content"); err != nil {
		return out, err
	}
	d, unread := cl.ConfigDetails(c.Context(), k) // fails for a write-only user, and for a content that cannot be decrypted
	switch {
	case change.DataKey == nil && d.DataKey != "" && d.Content != *change.Content:
		return out, fmt.Errorf("%s is encrypted, and clients need the key of the new content: "+
			"name it with --data-key, or publish plain text with --data-key ''", k.Name)
	case change.Tags != nil && *change.Tags == "" && (d.Tags != "" || unread != nil):
		return out, errors.New("this server is Nacos or an older release, which cannot remove all tags: upgrade the node, or leave out --tags")
	case d.Type == "text": // also the default of a publication without a type
		d.Type = ""
	}
	change.Type = new(cmp.Or(*change.Type, d.Type, bundle.TypeOf(k.Name)))
	d.Content = *change.Content
	attribute.Given(&change).Apply(&d)
	err = cl.PublishConfig(c.Context(), k, d)
	if err == nil && unread != nil {
		c.PrintErrln("warning: the previous version could not be read, so its type, description and data key were not kept:", unread)
	}
	return api.ConfigChanged{Changed: true, MD5: client.NacosConfig{Content: d.Content}.Checksum()}, err
}

// previousContents returns the newest previous versions with their contents, from a node of any release.
func previousContents(c *cobra.Command, cl *client.Admin, k naming.ServiceKey) ([]api.ConfigState, error) {
	versions, err := cl.ConfigVersions(c.Context(), k) // the only call with contents, so current nodes get it too
	if err == nil && len(versions) == 0 {
		_, err = cl.Config(c.Context(), k) // tells a mistyped name from a first version
	}
	for n := range versions {
		versions[n].Position = n + 1
	}
	return versions, err
}

// legacyList filters the whole list of a namespace.
func legacyList(c *cobra.Command, cl *client.Admin, q api.ConfigsQuery) ([]api.ConfigState, error) {
	if err := lacksOptions(c, "all-namespaces", "gray", "app", "tag"); err != nil {
		return nil, err
	}
	all, err := cl.Configs(c.Context(), q.Namespace)
	return slices.DeleteFunc(all, func(s api.ConfigState) bool {
		return cmp.Or(q.Group, s.Group) != s.Group || cmp.Or(q.Type, s.Type) != s.Type || !naming.Matches(cmp.Or(q.DataID, "*"), s.DataID)
	}), err
}

func legacyRemove(c *cobra.Command, cl *client.Admin, k naming.ServiceKey) (api.ConfigChanged, error) {
	if err := lacksOptions(c, "propose", "note", "if-number", "dry-run"); err != nil {
		return api.ConfigChanged{}, err
	}
	err := cl.RemoveExistingConfig(c.Context(), k)
	return api.ConfigChanged{Changed: true}, err
}

func legacyRestore(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, position int) (api.ConfigChanged, error) {
	if err := lacksOptions(c, "number", "propose", "note", "if-number", "dry-run"); err != nil {
		return api.ConfigChanged{}, err
	}
	err := cl.RestoreConfig(c.Context(), k, position)
	return api.ConfigChanged{Changed: true}, err
}

func legacyHistory(c *cobra.Command, cl *client.Admin, k naming.ServiceKey) ([]api.ConfigState, error) {
	if err := lacksOptions(c, "all"); err != nil {
		return nil, err
	}
	return previousContents(c, cl, k)
}

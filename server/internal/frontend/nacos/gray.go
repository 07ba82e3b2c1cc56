package nacos

import (
	"context"
	"errors"
	"strings"

	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// TagHeader names the tag of a client, as a header or as a label of its connection.
const TagHeader = "Vipserver-Tag"

// Rule returns the gray release that a publication asks for; the zero rule for the main content. Blank
// values count as absent, and the addresses win over the tag.
func Rule(betaIPs, tag string) appconfig.Rule {
	switch {
	case strings.TrimSpace(betaIPs) != "":
		return appconfig.Rule{Addresses: betaIPs}
	case strings.TrimSpace(tag) != "":
		return appconfig.Rule{Tag: tag}
	}
	return appconfig.Rule{}
}

// Remove removes a configuration, or only the gray release of a tag that is not blank. Nacos takes the tag
// as the name of the release, so that spelling works too. It is a success if there is nothing to remove.
func Remove(ctx context.Context, store *appconfig.Store, k naming.ServiceKey, tag string, w appconfig.Write) error {
	rule := Rule("", tag)
	if rule.Tag == "" {
		return store.Remove(ctx, k, w)
	}
	for _, name := range []string{rule.Name(), tag} {
		if _, err := store.Stop(ctx, k, name, w); !errors.Is(err, appconfig.ErrNoRelease) {
			return err
		}
	}
	return appconfig.CheckRule(appconfig.Rule{Tag: strings.TrimPrefix(tag, "tag_")})
}

package transfer

import (
	"fmt"
	"slices"
	"strings"

	"rollcall/internal/config/contents"

	"rollcall/internal/config/bundle"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// StrictItems is [Items] that refuses what Nacos's calls repair: an unknown type, and a new content for an
// encrypted configuration without a word about its key.
func StrictItems(namespace string, files []bundle.File) []appconfig.Item {
	items := Items(namespace, files)
	for n, item := range items {
		f := &files[n]
		items[n].Edit = func(c *appconfig.Config) error {
			encrypted := c.DataKey != ""
			err := item.Edit(c)
			switch {
			case err != nil:
				return err
			case f.Type != nil && !slices.Contains(contents.Types(), *f.Type):
				return &naming.InvalidError{Fault: naming.FaultValue, Field: "type", Text: fmt.Sprintf(
					"type is %q: it must be one of %s. Correct it in .metadata.yml", naming.Clip(*f.Type), strings.Join(contents.Types(), ", "))}
			case encrypted && c.DataKey == "" && f.DataKey == nil:
				return &naming.InvalidError{
					Fault: naming.FaultValue, Field: "encryptedDataKey",
					Text: "it is encrypted, and clients need the key of the new content. Name it as encryptedDataKey in .metadata.yml, or '' for plain text",
				}
			}
			return nil
		}
	}
	return items
}

package transfer

import (
	"cmp"
	"context"
	"fmt"

	"rollcall/internal/config/attribute"
	"rollcall/internal/config/bundle"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// Items returns the items that import files into a namespace, in their order. A configuration keeps
// the attributes that its file does not name, but a new content drops the data key of the former one. A
// new configuration without a type gets that of its data id.
func Items(namespace string, files []bundle.File) []appconfig.Item {
	items := make([]appconfig.Item, len(files))
	for n := range files {
		f := &files[n]
		items[n].Key = naming.ServiceKey{Namespace: namespace, Group: f.Group, Name: f.DataID}
		items[n].Bytes = f.Size
		items[n].Edit = func(c *appconfig.Config) error {
			content, err := f.Content()
			if err != nil {
				return err
			}
			if content != c.Content {
				c.Content, c.DataKey = content, ""
			}
			f.Apply(c)
			c.Type = cmp.Or(c.Type, bundle.TypeOf(f.DataID))
			return nil
		}
	}
	return items
}

// Copy is one configuration of a clone.
type Copy struct {
	From, To naming.ServiceKey
	KeepTags bool // the target keeps its own tags, as in Nacos
}

// Clones returns the items that copy main contents with their attributes, in their order. It leaves out
// sources that do not exist. Each item copies the version of this moment, so a target may be the source of
// another item.
func Clones(ctx context.Context, store *appconfig.Store, copies []Copy) ([]appconfig.Item, error) {
	items := make([]appconfig.Item, 0, len(copies))
	for _, c := range copies {
		source, err := store.Get(ctx, c.From)
		if err != nil {
			return nil, err
		}
		if source == nil {
			continue
		}
		number, checksum := source.Number, source.MD5()
		items = append(items, appconfig.Item{Key: c.To, Bytes: len(source.Content), Edit: func(target *appconfig.Config) error {
			v, err := store.Version(ctx, c.From, number)
			if err != nil {
				return err
			}
			if v == nil || v.MD5() != checksum {
				return &naming.InvalidError{Fault: naming.FaultState, Field: "dataId", Text: fmt.Sprintf(
					"the source %s/%s has changed during the clone, and its previous version is not kept: clone it again", c.From.Group, c.From.Name)}
			}
			tags := target.Tags
			if *target = v.Config; c.KeepTags {
				target.Tags = attribute.WithSecret(tags, v.Marked())
			}
			return nil
		}})
	}
	return items, nil
}

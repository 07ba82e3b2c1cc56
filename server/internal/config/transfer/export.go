package transfer

import (
	"context"

	"rollcall/internal/config/attribute"
	"rollcall/internal/config/bundle"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// Export writes the main contents of configurations with their attributes, one at a time, and closes the
// writer. It leaves out those that do not exist, and the contents of secret ones.
// After an error the writer is not closed, and the caller
// must break off its answer: Nacos imports the beginning of a zip.
//
// With the ID of the cluster, the metadata records each version, and an import of the result clears the attributes that
// are empty now. Without it the export is that of Nacos, which leaves them out, except for the application.
func Export(ctx context.Context, store *appconfig.Store, keys []naming.ServiceKey, w *bundle.Writer, cluster string) error {
	source := bundle.NewSource()
	for _, k := range keys {
		if err := ctx.Err(); err != nil {
			return err
		}
		v, err := store.Get(ctx, k)
		if err != nil {
			return err
		}
		if v == nil {
			continue
		}
		var named bundle.Attributes
		for _, a := range attribute.All() {
			if stored := a.Text(&v.Config); cluster != "" || *stored != "" {
				*a.Optional(&named) = stored
			}
		}
		named.App = &v.App
		named.DataKey = bundle.Named(v.DataKey) // older commands report every named key as an encrypted content
		if cluster != "" {
			w.SetExported(k.Group, k.Name, bundle.Export{
				Number: v.Number, ModifiedMs: v.ModifiedMs, Namespace: k.Namespace, Cluster: cluster, Source: source,
			})
		}
		if v.Marked() {
			w.List(k.Group, k.Name, named)
			continue
		}
		if err := w.Add(k.Group, k.Name, v.Content, named); err != nil {
			return err
		}
	}
	return w.Close()
}

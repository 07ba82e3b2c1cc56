package registry

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"uuid"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// CollectionNamespaces is the collection of the namespaces that operators created, by id.
const CollectionNamespaces = "namespaces"

// collectionDefaultNamespace has the record of the default namespace, which is never created.
const collectionDefaultNamespace = "default-namespace"

// namespace is the value of a record.
type namespace struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	mark
}

// mark is the production mark in a record. Records that release 0.6.0 has stored say production: false for an unmarked
// namespace, so the third value has a field of its own. Production wins, because that release did not clear Quiet.
type mark struct {
	Production *bool `json:"production,omitempty"`
	Quiet      *bool `json:"quiet,omitempty"`
}

func (m mark) value() *bool {
	switch {
	case m.Production != nil && *m.Production:
		return new(true)
	case m.Quiet != nil && *m.Quiet:
		return new(false)
	}
	return nil
}

// changeTo returns the fields that must be set to give the mark a value; nil: unmarked.
func (m mark) changeTo(production *bool) mark {
	change := func(stored *bool, wanted bool) *bool {
		if (stored != nil && *stored) == wanted {
			return nil
		}
		return &wanted
	}
	return mark{change(m.Production, production != nil && *production), change(m.Quiet, production != nil && !*production)}
}

// inverse returns the values that a result of changeTo replaces.
func (m mark) inverse() mark {
	not := func(value *bool) *bool {
		if value == nil {
			return nil
		}
		return new(!*value)
	}
	return mark{not(m.Production), not(m.Quiet)}
}

func decodeNamespace(record consistency.Record) (n namespace) {
	_ = json.Unmarshal(record.Value, &n) // watchNamespaces reports it
	return n
}

// Namespaces returns the default namespace and then the created ones, sorted by id. Services
// may be in other namespaces too: a registration does not check whether one was created.
func (r *Registry) Namespaces() []naming.Namespace {
	out := []naming.Namespace{r.defaultNamespace()}
	for _, record := range r.router.Records(naming.ServiceKey{}, CollectionNamespaces) {
		out = append(out, r.readNamespace(record))
	}
	return out
}

func (r *Registry) defaultNamespace() naming.Namespace {
	n := naming.Namespace{ID: naming.DefaultNamespace, Name: naming.DefaultNamespace, Description: "Default Namespace"}
	if record := r.router.Record(defaultNamespaceKey()); record.Version != 0 {
		n.Production = r.readNamespace(record).Production
	}
	return n
}

func (r *Registry) readNamespace(record consistency.Record) naming.Namespace {
	n := decodeNamespace(record)
	return naming.Namespace{ID: record.Name, Name: n.Name, Description: n.Description, Production: n.value()}
}

// watchNamespaces receives the changes of the stores, and reports the namespaces that cannot be read.
func (r *Registry) watchNamespaces(c consistency.Change) {
	if c.Collection != CollectionNamespaces && c.Collection != collectionDefaultNamespace {
		return
	}
	var err error
	if c.New != nil {
		err = json.Unmarshal(c.New, new(namespace))
	}
	problem.NamespaceUnreadable.Set(r.log, problem.Service(naming.ServiceKey{Namespace: c.Name}), err, "namespace", c.Name)
}

// Namespace returns a namespace by its id. The error is of FaultNamespaceUnknown if it was not
// created.
func (r *Registry) Namespace(id string) (naming.Namespace, error) {
	if id == naming.DefaultNamespace {
		return r.defaultNamespace(), nil
	}
	if record := r.router.Record(namespaceKey(id)); record.Version != 0 {
		return r.readNamespace(record), nil
	}
	return naming.Namespace{}, namespaceUnknown(id)
}

func namespaceUnknown(id string) error {
	return valueError(naming.FaultNamespaceUnknown, naming.RuleUnknown, "namespaceId", id, "there is no such namespace. Check the id, or create it")
}

// CreateNamespace creates a namespace, with a random id if it has none.
func (r *Registry) CreateNamespace(ctx context.Context, tx *consistency.Tx, n naming.Namespace) error {
	if n.ID == "" {
		n.ID = uuid.NewV4().String()
	}
	if err := checkNamespace(n); err != nil {
		return err
	}
	if n.ID == naming.DefaultNamespace {
		return valueError(naming.FaultNamespaceExists, naming.RuleReserved, "namespaceId", n.ID, "the default namespace always exists. Choose another id")
	}
	if err := r.roomForNamespace(); err != nil {
		return err
	}
	err := tx.Set(ctx, namespaceKey(n.ID), new(uint64), namespace{n.Name, n.Description, mark{}.changeTo(n.Production)})
	if errors.Is(err, consistency.ErrConflict) {
		return valueError(naming.FaultNamespaceExists, naming.RuleExists, "namespaceId", n.ID, "that namespace exists. Choose another id")
	}
	return err
}

// ChangeNamespace sets the fields of a namespace that c has, and keeps the others.
func (r *Registry) ChangeNamespace(ctx context.Context, tx *consistency.Tx, id string, c api.NamespaceChange) error {
	n := naming.Namespace{ID: id, Name: *cmp.Or(c.Name, new("")), Description: *cmp.Or(c.Description, new(""))}
	if err := checkNamespace(n); err != nil {
		return err
	}
	marks := c.Production != nil || c.Unmark
	if n.ID == naming.DefaultNamespace {
		if marks && c.Name == nil && c.Description == nil {
			return r.markDefaultNamespace(ctx, tx, c.Production)
		}
		const predicate = "[public] is the default namespace, whose name is fixed"
		return &naming.InvalidError{Fault: naming.FaultNamespace, Field: "namespaceId", Text: "namespaceId " + predicate, Predicate: predicate}
	}
	return tx.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		record := r.router.Record(namespaceKey(n.ID))
		if record.Version == 0 {
			return namespaceUnknown(n.ID)
		}
		stored := decodeNamespace(record)
		var change mark
		if marks {
			change = stored.changeTo(c.Production)
		}
		// The write is never empty, because only its condition shows that the record was current.
		name := cmp.Or(c.Name, &stored.Name)
		return tx.Set(ctx, namespaceKey(n.ID), &record.Version, struct {
			Name        *string `json:"name,omitempty"`
			Description *string `json:"description,omitempty"`
			mark
		}{name, c.Description, change})
	})
}

// markDefaultNamespace sets the mark of the default namespace. The audit shows it as a change of that namespace.
func (r *Registry) markDefaultNamespace(ctx context.Context, tx *consistency.Tx, production *bool) error {
	return tx.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		record := r.router.Record(defaultNamespaceKey())
		after := decodeNamespace(record).changeTo(production)
		if after == (mark{}) {
			return nil
		}
		fields, err := consistency.Fields(after)
		if err != nil {
			return err
		}
		note := &consistency.Note{Key: namespaceKey(naming.DefaultNamespace), Before: after.inverse(), After: after}
		return tx.Update(ctx, consistency.Update{
			RecordKey: defaultNamespaceKey(), Set: fields, IfVersion: &record.Version, Note: note,
		})
	})
}

func defaultNamespaceKey() consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionDefaultNamespace, Name: naming.DefaultNamespace}
}

// DeleteNamespace deletes a namespace but no service in it. An unknown one is no error, and the
// default namespace stays.
func (r *Registry) DeleteNamespace(ctx context.Context, tx *consistency.Tx, id string) error {
	if err := naming.CheckNamespace(id); err != nil {
		return err
	}
	if id == naming.DefaultNamespace {
		return nil
	}
	return tx.Update(ctx, consistency.Update{RecordKey: namespaceKey(id), Delete: true})
}

func namespaceKey(id string) consistency.RecordKey {
	return consistency.RecordKey{Collection: CollectionNamespaces, Name: id}
}

func checkNamespace(n naming.Namespace) error {
	if err := naming.CheckNamespace(n.ID); err != nil {
		return err
	}
	if err := naming.CheckNamespaceName(n.Name); err != nil {
		return err
	}
	return naming.CheckNamespaceDescription(n.Description)
}

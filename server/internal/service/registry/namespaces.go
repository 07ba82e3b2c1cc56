package registry

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"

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
	Production  bool   `json:"production,omitempty"`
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
	var n namespace
	_ = json.Unmarshal(record.Value, &n) // watchNamespaces reports it
	return naming.Namespace{ID: record.Name, Name: n.Name, Description: n.Description, Production: n.Production}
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
func (r *Registry) CreateNamespace(ctx context.Context, n naming.Namespace) error {
	if n.ID == "" {
		var err error
		if n.ID, err = newUUID(); err != nil {
			return err
		}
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
	err := r.router.Set(ctx, namespaceKey(n.ID), new(uint64), namespace{n.Name, n.Description, n.Production})
	if errors.Is(err, consistency.ErrConflict) {
		return valueError(naming.FaultNamespaceExists, naming.RuleExists, "namespaceId", n.ID, "that namespace exists. Choose another id")
	}
	return err
}

// UpdateNamespace replaces the name and description of a namespace.
func (r *Registry) UpdateNamespace(ctx context.Context, n naming.Namespace) error {
	return r.ChangeNamespace(ctx, n.ID, api.NamespaceChange{Name: &n.Name, Description: &n.Description})
}

// ChangeNamespace sets the fields of a namespace that c has, and keeps the others.
func (r *Registry) ChangeNamespace(ctx context.Context, id string, c api.NamespaceChange) error {
	n := naming.Namespace{ID: id, Name: *cmp.Or(c.Name, new("")), Description: *cmp.Or(c.Description, new(""))}
	if err := checkNamespace(n); err != nil {
		return err
	}
	if n.ID == naming.DefaultNamespace {
		if c.Production != nil && c.Name == nil && c.Description == nil {
			return r.markDefaultNamespace(ctx, *c.Production)
		}
		const predicate = "[public] is the default namespace, whose name is fixed"
		return &naming.InvalidError{Fault: naming.FaultNamespace, Field: "namespaceId", Text: "namespaceId " + predicate, Predicate: predicate}
	}
	return r.router.UntilUnchanged(ctx, func() error {
		version := r.router.Record(namespaceKey(n.ID)).Version
		if version == 0 {
			return namespaceUnknown(n.ID)
		}
		return r.router.Set(ctx, namespaceKey(n.ID), &version, struct {
			Name        *string `json:"name,omitempty"`
			Description *string `json:"description,omitempty"`
			Production  *bool   `json:"production,omitempty"`
		}{c.Name, c.Description, c.Production})
	})
}

// markDefaultNamespace sets whether the default namespace is production. The audit shows it as a change of that namespace.
func (r *Registry) markDefaultNamespace(ctx context.Context, production bool) error {
	before, after := map[string]bool{"production": !production}, map[string]bool{"production": production}
	fields, err := consistency.Fields(after)
	if err != nil {
		return err
	}
	note := &consistency.Note{Key: namespaceKey(naming.DefaultNamespace), Before: before, After: after}
	return r.router.UntilUnchanged(ctx, func() error {
		version := r.router.Record(defaultNamespaceKey()).Version
		if r.defaultNamespace().Production == production {
			return nil
		}
		return r.router.Update(ctx, consistency.Update{RecordKey: defaultNamespaceKey(), Set: fields, IfVersion: &version, Note: note})
	})
}

func defaultNamespaceKey() consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionDefaultNamespace, Name: naming.DefaultNamespace}
}

// DeleteNamespace deletes a namespace but no service in it. An unknown one is no error, and the
// default namespace stays.
func (r *Registry) DeleteNamespace(ctx context.Context, id string) error {
	if err := naming.CheckNamespace(id); err != nil {
		return err
	}
	if id == naming.DefaultNamespace {
		return nil
	}
	return r.router.Update(ctx, consistency.Update{RecordKey: namespaceKey(id), Delete: true})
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

// newUUID returns a random UUID (RFC 9562, version 4).
func newUUID() (string, error) {
	var b [16]byte
	if _, err := rand.Read(b[:]); err != nil {
		return "", fmt.Errorf("make a namespace id: %w", err)
	}
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]), nil
}

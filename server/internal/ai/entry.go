package ai

import (
	"cmp"
	"slices"

	"rollcall/naming"
)

// kind has what differs between servers and agents.
type kind interface {
	// group returns the group of the indexes.
	group() string
	// indexKey returns the configuration in which an index belongs.
	indexKey(namespace string, index Object) naming.ServiceKey
	// defaultKey returns the index of a name that has none yet.
	defaultKey(namespace, name string) naming.ServiceKey
	// withVersions returns a copy of an index that lists some versions.
	withVersions(namespace string, index Object, versions []Object, latest string) Object
	// dependent returns the index whose row depends on a configuration, and whether there is one.
	dependent(k naming.ServiceKey) (naming.ServiceKey, bool)
	// row returns the element of a list for an entry. public returns a part, or nil if it is missing or secret.
	row(e *Entry, public func(naming.ServiceKey) Object) Object
	// notFound returns the error for a name, or for one of its versions if that is not empty.
	notFound(namespace, name, version string) error
}

// Entry is a server or an agent, as its index describes it. It is immutable.
type Entry struct {
	Namespace, Name string
	Latest          string   // a version
	Versions        []Object // in the order of their release; the member version has the name
	Index           Object
	Encoded         []byte // its row, so that a list encodes nothing

	key       naming.ServiceKey
	number    int64 // of the configuration's version; 0: it does not exist yet
	createdMs int64
}

// newEntry reads an index. It returns nil for any other content.
func newEntry(of kind, k naming.ServiceKey, index Object) *Entry {
	e := &Entry{Namespace: k.Namespace, Name: index.Text("name"), Versions: index.Objects("versionDetails"), key: k}
	if e.Name == "" || len(e.Versions) == 0 || of.indexKey(k.Namespace, index) != k {
		return nil
	}
	e.Latest = index.Text("latestPublishedVersion")
	if e.Version(e.Latest) == nil { // Nacos 3.1 leaves the pointer when it deletes that version
		e.Latest = e.Versions[len(e.Versions)-1].Text("version")
	}
	e.Index = of.withVersions(k.Namespace, index, e.Versions, e.Latest)
	e.Versions = e.Index.Objects("versionDetails")
	return e
}

// Version returns the element of Versions with a name; nil if there is none.
func (e *Entry) Version(name string) Object {
	n := e.position(name)
	if n < 0 {
		return nil
	}
	return e.Versions[n]
}

func (e *Entry) position(version string) int {
	return slices.IndexFunc(e.Versions, func(v Object) bool { return v.Text("version") == version })
}

// marked returns copies of some versions, with a flag that is true for the latest one.
func marked(versions []Object, flag, latest string) []Object {
	out := make([]Object, len(versions))
	for n, v := range versions {
		out[n] = v.with(flag, v.Text("version") == latest)
	}
	return out
}

func (e *Entry) compareName(namespace, name string) int {
	return cmp.Or(cmp.Compare(e.Namespace, namespace), cmp.Compare(e.Name, name))
}

// compare puts the oldest of several indexes with one name first. An import of configurations can add a second one.
func (e *Entry) compare(o *Entry) int {
	return cmp.Or(
		e.compareName(o.Namespace, o.Name), cmp.Compare(e.createdMs, o.createdMs), cmp.Compare(e.key.Name, o.key.Name))
}

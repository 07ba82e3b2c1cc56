package bundle

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Export identifies the version that an export has written into a file.
type Export struct {
	Number, ModifiedMs int64 // 0: the file was added to an export
	Namespace, Cluster string
	// Source identifies the directory or zip with its copies, such as checkouts. It is empty in an export of 0.7.0,
	// and in one that was merged into files without a source.
	Source string
}

// NewSource returns an [Export.Source].
func NewSource() string { return "export-" + strings.ToLower(rand.Text()[:12]) }

var sourceForm = regexp.MustCompile(`^export-[a-z0-9]{12}$`)

// Exports has the last export of a file from each namespace and cluster, the newest last. It is the value of the
// key exported.
type Exports []Export

const (
	exportForm = "version %d at %d in %s of %s"
	sourceMark = " as " // follows exportForm, where 0.7.0 stops reading
)

// From returns the export from a namespace of a cluster; nil if there is none.
func (all Exports) From(namespace, cluster string) *Export {
	if n := slices.IndexFunc(all, func(e Export) bool { return e.Namespace == namespace && e.Cluster == cluster }); n >= 0 {
		return &all[n]
	}
	return nil
}

// Newest returns the export that has written the content; zero if there is none.
func (all Exports) Newest() Export {
	if len(all) == 0 {
		return Export{}
	}
	return all[len(all)-1]
}

// as returns the exports with another source.
func (all Exports) as(source string) Exports {
	all = slices.Clone(all)
	for n := range all {
		all[n].Source = source
	}
	return all
}

// origin returns the namespace, cluster and source that most items name, because people copy single items from
// other directories. It is zero if nothing was exported.
func (m *metadata) origin() (most Export) {
	counts := make(map[Export]int)
	for _, k := range m.order {
		e := m.exported[k].Newest()
		if e.Namespace == "" {
			continue
		}
		e.Number = 0
		e.ModifiedMs = 0
		counts[e]++
		if counts[e] > counts[most] {
			most = e
		}
	}
	return most
}

// setOrigin gives all files one source, and those without an export the origin of the others. So any selection of
// the files still says where it comes from.
func (b *Bundle) setOrigin(origin Export) {
	if origin.Namespace == "" {
		return
	}
	b.Source = origin.Source
	for _, files := range [][]File{b.Files, b.Deleted} {
		for n, f := range files {
			files[n].Exported = f.Exported.as(origin.Source)
			if len(f.Exported) == 0 {
				files[n].Exported = Exports{origin}
			}
		}
	}
}

// with returns the exports after some later ones.
func (all Exports) with(later Exports) Exports {
	replaced := func(e Export) bool { return later.From(e.Namespace, e.Cluster) != nil }
	return append(slices.DeleteFunc(slices.Clone(all), replaced), later...)
}

func (all Exports) String() string {
	texts := make([]string, len(all))
	for n, e := range all {
		texts[n] = fmt.Sprintf(exportForm, e.Number, e.ModifiedMs, e.Namespace, e.Cluster)
		if e.Source != "" {
			texts[n] += sourceMark + e.Source
		}
	}
	return strings.Join(texts, "; ")
}

func parseExports(text string) (all Exports, _ error) {
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' }) {
		var e Export
		_, err := fmt.Sscanf(strings.TrimSpace(part), exportForm, &e.Number, &e.ModifiedMs, &e.Namespace, &e.Cluster)
		if _, source, found := strings.Cut(part, " of "+e.Cluster+sourceMark); found {
			e.Source = strings.TrimSpace(source)
		}
		if err != nil || (e.Source != "" && !sourceForm.MatchString(e.Source)) {
			return nil, fmt.Errorf("exported is %.64q, which no export has written. Export the configuration again, or remove the key", text)
		}
		all = append(all, e)
	}
	return all, nil
}

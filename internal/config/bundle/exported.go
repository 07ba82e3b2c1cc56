package bundle

import (
	"fmt"
	"slices"
	"strings"
)

// Export identifies the version that an export has written into a file.
type Export struct {
	Number, ModifiedMs int64
	Namespace, Cluster string
}

// Exports has the last export of a file from each namespace and cluster. It is the value of the key exported.
type Exports []Export

const exportForm = "version %d at %d in %s of %s"

// From returns the export from a namespace of a cluster; nil if there is none.
func (all Exports) From(namespace, cluster string) *Export {
	if n := slices.IndexFunc(all, func(e Export) bool { return e.Namespace == namespace && e.Cluster == cluster }); n >= 0 {
		return &all[n]
	}
	return nil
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
	}
	return strings.Join(texts, "; ")
}

func parseExports(text string) (all Exports, _ error) {
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' }) {
		var e Export
		if _, err := fmt.Sscanf(strings.TrimSpace(part), exportForm, &e.Number, &e.ModifiedMs, &e.Namespace, &e.Cluster); err != nil {
			return nil, fmt.Errorf("exported is %.64q, which no export has written. Export the configuration again, or remove the key", text)
		}
		all = append(all, e)
	}
	return all, nil
}

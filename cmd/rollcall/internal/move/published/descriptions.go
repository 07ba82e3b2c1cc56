package published

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"rollcall/naming"
)

// description has the members of an index, or of the version of a server, that identify it.
type description struct {
	ID, Name       string
	Version        string                     // of a card
	VersionDetail  struct{ Version string }   // of a version
	VersionDetails []struct{ Version string } // of an index

	LatestPublishedVersion string // of an index

	stamp string
}

// parse decodes a description. It returns the zero value if the content is not valid JSON of that form.
func parse(content []byte) (d description) {
	if json.Unmarshal(content, &d) != nil {
		return description{}
	}
	return d
}

func (d description) versions() (all []string) {
	for _, v := range d.VersionDetails {
		all = append(all, v.Version)
	}
	return all
}

// describe returns the stored parts of a group that have a name, in the order of their keys.
func (r *Reader) describe(ctx context.Context, s *selection, group string) (all []description, err error) {
	if r.descriptions == nil {
		r.descriptions = make(map[naming.ServiceKey]description)
	}
	maps.DeleteFunc(r.descriptions, func(k naming.ServiceKey, d description) bool { return d.stamp != s.stored[k] })
	for _, k := range slices.SortedFunc(maps.Keys(s.stored), naming.ServiceKey.Compare) {
		if k.Group != group || !s.parts[k] {
			continue
		}
		d, known := r.descriptions[k]
		if !known {
			c, err := r.NacosReader.Read(ctx, k)
			if err != nil {
				return nil, err
			}
			d = parse([]byte(c.Content))
			d.stamp = c.Stamp
			r.descriptions[k] = d
		}
		if d.Name != "" {
			all = append(all, d)
		}
	}
	return all, nil
}

// Extends reports whether the content of an index has all versions of another one, and more.
func Extends(index, other string) bool {
	have := parse([]byte(index)).versions()
	want := parse([]byte(other)).versions()
	isMissing := func(version string) bool { return !slices.Contains(have, version) }
	return len(have) > len(want) && !slices.ContainsFunc(want, isMissing)
}

package selection

import (
	"slices"

	"rollcall/api"
	"rollcall/internal/protocol/applied"
	"rollcall/naming"
)

// OfProgram returns the test whether an instance is in a selection that a renderer makes. The renderer and the guard of
// drains share it. The error is a [*naming.InvalidError].
func OfProgram(s applied.Selection) (includes func(*naming.Registration) bool, _ error) {
	f, err := Parse(api.InstanceFilter{Cluster: s.Clusters, Selector: s.Selector})
	if err != nil {
		return nil, err
	}
	return func(i *naming.Registration) bool {
		isNamed := s.Instances == nil || slices.Contains(s.Instances, i.Key())
		return isNamed && f.MatchesValues(&api.Instance{Cluster: i.Cluster}, i.Metadata)
	}, nil
}

package ai

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"

	"rollcall/internal/ai/layout"
)

// ForEditors returns a member of a description without the values of its secret inputs: headers, variables and
// arguments. An editor asks its user for them. In a secret description, all inputs count as secret.
func (c *Catalog) ForEditors(s *Server, member jsontext.Value) jsontext.Value {
	var tree any
	_ = json.Unmarshal(member, &tree) // it has been parsed before
	dropSecretValues(tree, c.configs.IsSecret(s.partKey(layout.Servers)))
	return encode(tree)
}

func dropSecretValues(tree any, all bool) {
	switch node := tree.(type) {
	case []any:
		for _, element := range node {
			dropSecretValues(element, all)
		}
	case map[string]any:
		all = all || node["isSecret"] == true || node["is_secret"] == true // an input can have variables
		for name, value := range node {
			isValue := slices.Contains([]string{"value", "default", "defaultValue", "choices"}, name)
			if all && isValue {
				delete(node, name)
			}
			dropSecretValues(value, all)
		}
	}
}

// Enabled reports whether the author of a version offers it to callers.
func (s *Server) Enabled() bool { return string(s.Description["enabled"]) != "false" }

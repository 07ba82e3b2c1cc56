package events

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"rollcall/internal/text/printable"
	"rollcall/naming"
)

const maxText = 200 // bytes

func clip(text string) string { return printable.Clip(text, maxText) }

// fields are values by names such as "weight" and "metadata.zone".
type fields map[string]string

// difference returns the fields that differ, as "name=value" on each side that has them. Users put
// passwords into metadata, so it hides values that look like one.
func difference(before, after fields) (from, to string) {
	side := func(own, other fields) string {
		var parts []string
		for name, value := range own {
			if same, ok := other[name]; ok && same == value {
				continue
			}
			if len(value) > maxText { // an event has no room for it
				value = "(" + strconv.Itoa(len(value)) + " bytes)"
			}
			if naming.LooksSecret(clip(name), value) {
				value = naming.HiddenPassword
			}
			parts = append(parts, clip(name)+"="+value)
		}
		slices.Sort(parts)
		return strings.Join(parts, " ")
	}
	return side(before, after), side(after, before)
}

// flatten returns the fields of a JSON object that have a value.
func flatten(object []byte) fields {
	out := make(fields)
	var walk func(prefix string, object gjson.Result)
	walk = func(prefix string, object gjson.Result) {
		for name, value := range object.Map() {
			if value.IsObject() {
				walk(prefix+name+".", value)
			} else if value.Type != gjson.Null {
				out[prefix+name] = value.String()
			}
		}
	}
	walk("", gjson.ParseBytes(object))
	return out
}

func instanceFields(i *naming.Instance) fields {
	out := overriddenFields(nil, &naming.Override{Weight: &i.Weight, Enabled: &i.Enabled, Metadata: i.Metadata})
	out["healthy"], out["id"] = strconv.FormatBool(i.Healthy), i.ID
	return out
}

// overriddenFields returns the fields of an override over those of an instance, which may be nil.
func overriddenFields(i *naming.Instance, c *naming.Override) fields {
	out := make(fields)
	if i != nil {
		out = instanceFields(i)
	}
	if c.Weight != nil {
		out["weight"] = strconv.FormatFloat(*c.Weight, 'g', -1, 64)
	}
	if c.Enabled != nil {
		out["enabled"] = strconv.FormatBool(*c.Enabled)
	}
	for name, value := range c.Metadata {
		out["metadata."+name] = value
	}
	return out
}

// clusterFields returns the settings of a cluster without their credentials.
func clusterFields(value []byte) fields {
	cluster := new(naming.Cluster)
	if json.Unmarshal(value, cluster) != nil {
		cluster = naming.DefaultClusterSettings()
	}
	cluster.Checker = cluster.Checker.Masked()
	masked, _ := json.Marshal(cluster) // it has only texts and integers
	return flatten(masked)
}

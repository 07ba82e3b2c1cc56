package events

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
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

func instanceFields(i *naming.Registration) fields {
	out := overriddenFields(nil, &naming.Override{Weight: &i.Weight, Enabled: &i.Enabled, Metadata: i.Metadata.Map()})
	out["healthy"], out["id"] = strconv.FormatBool(i.Healthy), i.ID
	return out
}

// overriddenFields returns the fields of an override over those of an instance, which may be nil.
func overriddenFields(i *naming.Registration, c *naming.Override) fields {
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
	out.setMetadata(c.Metadata)
	return out
}

// set adds a field, unless its value is the zero value of its type.
func set[T comparable](f fields, name string, value T) {
	var zero T
	if value != zero {
		f[name] = fmt.Sprint(value)
	}
}

func (f fields) setMetadata(metadata map[string]string) {
	for name, value := range metadata {
		f["metadata."+name] = value
	}
}

// settingsFields returns the settings of a service that somebody has chosen; none for a missing record.
func settingsFields(value []byte) fields {
	out := make(fields)
	var s naming.Settings
	if json.Unmarshal(value, &s) != nil {
		return out
	}
	kinds := map[naming.Kind]string{
		naming.KindEphemeral: api.ServiceEphemeral, naming.KindPersistent: api.ServicePersistent,
	}
	set(out, "kind", kinds[s.Kind])
	switch {
	case !s.NoThreshold:
		out["protectThreshold"] = strconv.FormatFloat(s.ProtectThreshold, 'g', -1, 64)
	case s.Unprotected:
		out["protectThreshold"] = "off"
	}
	set(out, "selector", s.Selector.Expression)
	out.setMetadata(s.Metadata)
	return out
}

// clusterFields returns the metadata of a cluster, and the check that applies to a service of a kind. The check has the
// names and the notation of `rollcall checks set`, and no credentials.
func clusterFields(value []byte, kind naming.Kind) fields {
	ephemeral := kind == naming.KindEphemeral
	cluster := new(naming.Cluster)
	if json.Unmarshal(value, cluster) != nil {
		cluster = naming.DefaultClusterSettings()
		ephemeral = kind != naming.KindPersistent
	}
	out := fields{"check": "none"}
	out.setMetadata(cluster.Metadata)
	if !cluster.Checks(ephemeral) {
		return out
	}
	c := cluster.Checker.Masked()
	out["check"] = strings.ToLower(c.Type)
	if !cluster.UseInstancePort {
		set(out, "port", cluster.CheckPort)
	}
	set(out, "interval", c.Interval)
	set(out, "timeout", c.Timeout)
	set(out, "rise", c.Rise)
	set(out, "fall", c.Fall)
	set(out, "strict", c.Strict)
	set(out, "tls", c.TLS)
	set(out, "server-name", c.ServerName)
	set(out, "verify", c.Verify)
	set(out, "path", c.Path)
	set(out, "header", c.Headers)
	const usualCode = 200
	if c.ExpectedCode != usualCode {
		set(out, "expected-code", c.ExpectedCode)
	}
	set(out, "grpc-service", c.Service)
	set(out, "user", c.User)
	set(out, "password", c.Password)
	set(out, "command", c.Command)
	return out
}

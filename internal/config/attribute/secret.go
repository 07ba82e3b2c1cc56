package attribute

import (
	"slices"
	"strings"
)

// SecretTag marks a configuration as secret. As a tag, the mark travels wherever attributes do: through exports,
// backups, clones, links and Nacos.
const SecretTag = "rollcall:secret"

// MarksSecret reports whether tags, separated by commas, include [SecretTag].
func MarksSecret(tags string) bool { return slices.ContainsFunc(strings.Split(tags, ","), isSecretTag) }

// WithSecret returns tags with or without [SecretTag].
func WithSecret(tags string, secret bool) string {
	switch {
	case MarksSecret(tags) == secret:
		return tags
	case secret:
		return strings.TrimPrefix(tags+","+SecretTag, ",")
	}
	return strings.Join(slices.DeleteFunc(strings.Split(tags, ","), isSecretTag), ",")
}

func isSecretTag(tag string) bool { return strings.TrimSpace(tag) == SecretTag }

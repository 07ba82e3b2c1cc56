package settings

import "strings"

// Removal returns what replaces a setting that no longer exists, or "" for any other name. It takes the name of a
// flag, a key, or a variable without its prefix.
func Removal(name string) string {
	advice, removed := map[string]string{
		"gossip-key":   "do not delete its value, which encrypts stored data: convert it for --secret-file",
		"grace-silent": "use --grace",
		"push-max":     "use --push-cpu",
		"push-quiet":   "use --push-cpu",
	}[strings.NewReplacer("_", "-", ".", "-").Replace(strings.ToLower(name))]
	if !removed {
		return ""
	}
	return "it was removed in 0.7.0; " + advice + ", see docs/operate/upgrade.md#replace-removed-settings"
}

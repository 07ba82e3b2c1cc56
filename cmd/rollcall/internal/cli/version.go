package cli

import (
	"runtime/debug"
)

// Version is that of the build.
var Version = ""

// VersionText returns the version of the build, or else the revision of its source.
func VersionText() string {
	if Version != "" {
		return Version
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" && len(s.Value) >= 12 {
				return "devel-" + s.Value[:12]
			}
		}
	}
	return "devel"
}

package cli

import (
	_ "embed"
	"runtime/debug"
	"strings"
)

// nextRelease is the number that the next release will have. packaging/version.sh reads the same file.
//
//go:embed next-release.txt
var nextRelease string

// sourceVersion returns the version of a build that make has not named, such as 0.5.0-dev+1a2b3c4.
func sourceVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return developmentVersion(nil)
	}
	return developmentVersion(info.Settings)
}

func developmentVersion(settings []debug.BuildSetting) string {
	var commit, dirty string
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			commit = "+" + s.Value[:min(len(s.Value), 7)]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = ".dirty"
		}
	}
	return strings.TrimSpace(nextRelease) + "-dev" + commit + dirty
}

package cli

import (
	"os/exec"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVersion_OfADevelopmentBuildHasTheNextReleaseAndItsCommit(t *testing.T) {
	next := strings.TrimSpace(nextRelease)
	require.Regexp(t, `^\d+\.\d+\.\d+$`, next)
	require.Equal(t, next+"-dev", developmentVersion(nil))
	require.Equal(t, next+"-dev+1a2b3c4.dirty", developmentVersion([]debug.BuildSetting{
		{Key: "vcs.revision", Value: "1a2b3c4d5e6f"}, {Key: "vcs.modified", Value: "true"},
	}))
}

func TestVersion_OfPackagesSortsBeforeTheNextRelease(t *testing.T) {
	script := func(args ...string) string {
		out, err := exec.CommandContext(t.Context(), "../../../../packaging/version.sh", args...).Output()
		require.NoError(t, err)
		return strings.TrimSpace(string(out))
	}
	next := regexp.QuoteMeta(strings.TrimSpace(nextRelease))
	require.Regexp(t, `^`+next+`(~dev\+\d{14}\.\d+.*)?$`, script())
	require.Equal(t, "0.4.0-dev+1a2b3c4.dirty", script("binary", "0.4.0~dev+20260101120000.17.g1a2b3c4.dirty"))
	require.Equal(t, "1.2.3~rc1", script("binary", "1.2.3~rc1"))
}

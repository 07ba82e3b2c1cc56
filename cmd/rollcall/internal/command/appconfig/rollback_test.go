package appconfig_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin/admintest"
)

func TestAppConfig_Rollback(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	rollback := func(flags, want, content string) {
		t.Helper()
		expect(sh, "appconfig rollback a "+flags, 0, want)
		require.Equal(t, content, sh.Run("appconfig", "get", "a").Out)
	}
	requireSet(t, sh, "v1", "a")
	expect(sh, "appconfig rollback a", 1, "no previous version")
	requireSet(t, sh, "v2", "a")
	expect(sh, "appconfig gray set a --tag x", 0, "version 3")
	requireSet(t, sh, "v4", "a")
	rollback("--dry-run", "would have rolled back a in group DEFAULT_GROUP of namespace public to version 2", "v4")
	rollback("--note why --wait", "to version 2, published as version 5", "v2")
	expect(sh, "appconfig history a --all", 0, "why")
	expect(sh, "appconfig rollback a --if-number 4", 1, "is not at version 4")
	expect(sh, "appconfig rollback a", 1, "is already a rollback to version 2")
	rollback("--to 1 --if-number 5", "to version 1, published as version 6", "v1")
	expect(sh, "appconfig rollback a --to 3", 1, "gray release")
	expect(sh, "appconfig rollback a --to 0", 1, "no version 0")
	rollback("--to 4 --jq [.origin,.number]|add", "11", "v4")
	rollback("--to 4", "nothing changed", "v4")
	expect(sh, "appconfig remove a", 0, "")
	expect(sh, "appconfig rollback a --to 8", 1, "marks a removal")
	rollback("", "to version 7, published as version 9", "v4")
	expect(sh, "appconfig rollback a", 1, "name a version with --to")
	rollback("--to 2", "to version 2", "v2")

	rollback("--to 9", "to version 9, published as version 11", "v4")

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node.HTTPAddr()})
	racing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/restore") {
			_ = admintest.Set(r.Context(), node.Admin, configNamed("a"), "theirs", "") // the content is checked below
		}
		proxy.ServeHTTP(w, r)
	}))
	defer racing.Close()
	expect(sh, "appconfig rollback a --to 1 --server "+racing.URL, 1, "it has version 12")
	require.Equal(t, "theirs", sh.Run("appconfig", "get", "a").Out)
	requireSet(t, sh, "v1", "same")
	expect(sh, "appconfig set same --keep-content --description d", 0, "")
	require.Contains(t, sh.Run("appconfig", "rollback", "same").Notes, "the content stays the same")
}

func TestAppConfig_Rollback_NeverGuesses(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	for _, c := range []struct{ id, steps, refusal, content string }{
		{"live", "set;set;gray set --tag x", "use rollcall appconfig gray stop live -n public tag_x", "2"},
		{"changed", "set;set;gray set --tag x;gray set --tag x", "version 4, is the gray release tag_x", "2"},
		{"stopped", "set;set;gray set --tag x;gray stop", "was the gray release tag_x", "2"},
		{"canary", "set;gray set --tag x;set;gray stop", "", "1"},
		{"anew", "set;remove;set", "no previous version", "3"},
		{"promotedAnew", "set;remove;gray set --tag x;gray promote", "no previous version", "3"},
		{"removedGray", "set;remove;gray set --tag x;remove", "no previous version", ""},
		{"promoted", "set;gray set --tag x;set;gray set --tag x;gray promote --discard 3", "", "3"},
		{"removed", "set;set;gray set --tag x;remove", "", "2"},
	} {
		for n, step := range strings.Split(c.steps, ";") {
			outputOf(sh, fmt.Sprint(n+1), step+" "+c.id)
		}
		r := runLine(sh, "", "rollback "+c.id)
		require.Equal(t, c.content, runLine(sh, "", "get "+c.id).Out, c.id)
		if c.refusal == "" {
			require.NoError(t, r.Err, c.id)
			continue
		}
		require.ErrorContains(t, r.Err, c.refusal, c.id)
		require.ErrorContains(t, r.Err, "--to", c.id)
		outputOf(sh, "", "rollback --to 1 "+c.id)
		require.Equal(t, "1", outputOf(sh, "", "get "+c.id), c.id)
	}
}

func TestAppConfig_Rollback_AFailedWaitSaysHowToWaitAgain(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	outputOf(sh, "1", "set a")
	outputOf(sh, "2", "set a")
	_, report := connectListener(t, node, "a")
	report("2")
	require.ErrorContains(t, runLine(sh, "", "rollback a --wait=1ms").Err, "use rollcall appconfig listeners --wait a -n public")
}

func TestAppConfig_GrayPromote_DiscardsNoChangeUnlessConfirmed(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	// Each letter is one publication, and a capital marks a gray release. The value is the version that would be lost.
	for steps, lost := range map[string]int{"aB": 0, "aBb": 0, "aBca": 0, "aBbC": 0, "B": 0, "aBc": 3, "aBcD": 3, "Bc": 2, "caBc": 4, "aBcDa": 5} {
		for step := range strings.SplitSeq(steps, "") {
			if content := strings.ToLower(step); content == step {
				outputOf(sh, content, "set "+steps)
			} else {
				outputOf(sh, content, "gray set --tag x "+steps)
			}
		}
		promote := "gray promote " + steps
		if lost != 0 {
			promote += fmt.Sprint(" --if-version ", lost)
			require.ErrorContains(t, runLine(sh, "", promote).Err, fmt.Sprint("add --discard ", lost), steps)
			promote += fmt.Sprint(" --discard ", lost)
		}
		require.Contains(t, outputOf(sh, "", promote+" --dry-run"), "would have promoted")
		outputOf(sh, "", promote)
	}
}

package webhook

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

func TestReadFile_NamesTheLineAndTheRule_ButNoCredential(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, content := range map[string]string{
		"url": "\uFEFF" + hookURL + "\r\n", "bare": "chat.test/URLTOKEN", "two": hookURL + "\n" + hookURL, "empty": "\n", "short": "whsec_URLTOKEN",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	const slack = "type: Slack|url-file: ./url"
	for lines, want := range map[string]string{
		slack:                                 "",
		"url-file: ./url":                     `line 1: team.type is "": it must be one of dingtalk, feishu, slack`,
		"type: slack":                         "line 1: team.url-file is missing",
		"type: slack|url: " + hookURL:         `line 3: unknown key "url"`,
		"type: slack|url-file: " + hookURL:    "line 3: team.url-file cannot be read",
		"type: slack|url-file: ./bare":        "line 3: team.url-file must have nothing but one URL",
		"type: slack|url-file: ./two":         "line 3: team.url-file must have nothing but one URL",
		"type: slack|url-file: ./empty":       "line 3: team.url-file is empty",
		slack + "|secret-file: ./short":       "line 4: team.secret-file has no effect",
		slack + "|events: [config, problems]": `line 4: team.events has "problems"`,
		slack + "|events: []":                 "line 4: team.events is empty",
		slack + "|namespaces:":                "line 4: team.namespaces must list",
		slack + "|console-url: " + hookURL:    "line 4: team.console-url must be the address of the console",

		"type: standard|url-file: ./url":                      "line 1: team.secret-file is missing",
		"type: standard|url-file: ./url|secret-file: ./short": "line 4: team.secret-file must have whsec_",
		"type: feishu|url-file: ./url|secret-file: URLTOKEN":  "line 4: team.secret-file cannot be read",
	} {
		path := filepath.Join(dir, "webhooks.yaml")
		require.NoError(t, os.WriteFile(path, []byte("team:\n  "+strings.NewReplacer("|", "\n  ", "./", dir+"/").Replace(lines)), 0o600))
		configs, err := ReadFile(path)
		if want == "" {
			require.NoError(t, err)
			require.Equal(t, hookURL, configs[0].url.String())
			continue
		}
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "URLTOKEN")
	}
}

// The expected values were computed from the vendors' descriptions, and that of DingTalk agrees with Apprise 2.2.0.
func TestFormats_SignLikeTheVendors(t *testing.T) {
	t.Parallel()
	r, now := httptest.NewRequestWithContext(t.Context(), http.MethodPost, hookURL, nil), time.Unix(1_800_000_000, 0)
	_, err := dingTalkRequest(r, &payload{}, []string{"SECtest"}, now)
	require.NoError(t, err)
	require.Equal(t, "access_token=URLTOKEN&sign=ZAd9Sq5C0S2ByQxP%2F0ho5EcwLyPZrxc5IYmuYxebCjs%3D&timestamp=1800000000000", r.URL.RawQuery)
	body, err := feishuRequest(r, &payload{}, []string{"SECtest"}, now)
	require.NoError(t, err)
	require.Equal(t, `["1800000000","xRMafYbHsp71swEAHAjVqoO6r9TqN4N5t9grlP1ZlnY="]`, gjson.GetBytes(body, "[timestamp,sign]").Raw)
}

package naming

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChecker_MasksAndRestoresCredentials(t *testing.T) {
	for stored, shown := range map[Checker]Checker{
		{}:                            {},
		{User: "u", Password: "word"}: {User: "u", Password: "******"},
		{Headers: "X-Access-Code:1|Host:shop|bad"}:                 {Headers: "X-Access-Code:******|Host:******|******"},
		{Headers: "Authorization: Basic YTpi|cookie:a=b; token=c"}: {Headers: "Authorization: ******|cookie:******"},
		{Headers: "A:1|a:2| B :3 |Empty:|Blank: "}:                 {Headers: "A:******|a:******| B :******|Empty:|Blank: "},
		{Headers: "Authorization Bearer X| Token a:b||A=b"}:        {Headers: "******| ******||******"},
		{Headers: "Referer:https://u:p@shop/?token=t"}:             {Headers: "Referer:******"},
		{Path: "/ping?x=1&code=abc"}:                               {Path: "/ping?******"},
		{Path: "/ping?abc"}:                                        {Path: "/ping?******"},
		{Path: "/ping?next=//a@b"}:                                 {Path: "/ping?******"},
		{Path: "/ping;jsessionid=1?x=1"}:                           {Path: "/ping;******"},
		{Path: "/ping&token=1"}:                                    {Path: "/ping&******"},
		{Path: "http://anna:p@s;s@shop/ping?a"}:                    {Path: "http://******@shop/ping?******"},
		{Path: "/keys/a@b?"}:                                       {Path: "/keys/a@b?"},
	} {
		require.Equal(t, shown, stored.Masked())
		require.Equal(t, shown, shown.Masked())
		require.Equal(t, shown != stored, shown.HasMasks(), shown)
		restored, err := shown.Unmasked(stored)
		require.NoError(t, err)
		require.Equal(t, stored, restored)
	}
}

func TestChecker_UnmasksEditedSettings(t *testing.T) {
	stored := Checker{Headers: "Authorization:a|Cookie:b|X-Token:c"}
	got, err := Checker{Headers: "X-Env:dev|cookie: ******|Authorization:new"}.Unmasked(stored)
	require.NoError(t, err)
	require.Equal(t, "X-Env:dev|cookie: b|Authorization:new", got.Headers)
	for _, c := range []Checker{{Headers: "X-Key:******"}, {Headers: "X-Other:******"}, {Path: "/?token=******"}} {
		_, err = c.Unmasked(stored)
		require.ErrorContains(t, err, "send the real value")
	}
}

// Release 0.7.0 shows some of these forms, and programs send them back.
func TestChecker_UnmasksPartsOfValues(t *testing.T) {
	stored := Checker{Path: "/up?x=1&token=a&token=b", Headers: "Referer:https://u:p@shop/?token=t"}
	for path, want := range map[string]string{
		"/other?******":                     "/other?x=1&token=a&token=b",
		"/up?******&y=2":                    "/up?x=1&token=a&token=b&y=2",
		"/up?x=1&token=******&token=******": stored.Path,
		"/up?token=******&x=2&token=******": "/up?token=a&x=2&token=b",
		"/up?x=1&token=******":              "/up?x=1&token=a",
	} {
		got, err := Checker{Path: path, Headers: "Referer:https://******@shop/?token=******"}.Unmasked(stored)
		require.NoError(t, err)
		require.Equal(t, Checker{Path: want, Headers: stored.Headers}, got)
	}
	for _, c := range []Checker{{Path: "/up?y=******"}, {Headers: "Referer:https://******@other/"}} {
		_, err := c.Unmasked(stored)
		require.ErrorContains(t, err, "send the real value")
	}
}

func TestChecker_NewOverTLS_VerifiesIfItSendsAHeaderOrAQuery(t *testing.T) {
	for c, want := range map[Checker]bool{{Headers: "A:b"}: true, {Path: "/up?a"}: true, {Path: "/up"}: false} {
		c.Type = CheckHTTP
		c.TLS = true
		require.Equal(t, want, c.WithVerify(nil, Checker{}).Verify, c)
		require.False(t, c.WithVerify(nil, c).Verify, "a stored check keeps passing with its certificate")
	}
}

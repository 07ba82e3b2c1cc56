package naming

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChecker_MasksAndRestoresCredentials(t *testing.T) {
	for stored, shown := range map[Checker]Checker{
		{}:                                   {},
		{User: "u", Password: "word"}:        {User: "u", Password: "******"},
		{Headers: "X-Env:dev|Host:shop|bad"}: {Headers: "X-Env:dev|Host:shop|******"},
		{Headers: "Authorization: Basic YTpi|X-Env:dev|cookie:a=b; token=c"}: {Headers: "Authorization: ******|X-Env:dev|cookie:******"},
		{Headers: "X-API-Key:1|X-API-Key:2| Proxy-Authorization :3"}:         {Headers: "X-API-Key:******|X-API-Key:******| Proxy-Authorization :******"},
		{Headers: "X-Caller: Bearer abc|Authorization=abc"}:                  {Headers: "X-Caller: ******|******"},
		{Headers: "Authorization Bearer X| Token a:b||A:b"}:                  {Headers: "******| ******||A:b"},
		{Headers: "Accept:a,Authorization:Bearer X|Host: auth:80"}:           {Headers: "Accept:a,Authorization:******|Host: auth:80"},
		{Headers: "A:a Cookie: X|B:token=X|C:c, Bearer X"}:                   {Headers: "A:a Cookie: ******|B:token=******|C:c, Bearer ******"},
		{Headers: "Referer:https://u:p@shop/?token=t|A:b"}:                   {Headers: "Referer:https://******@shop/?token=******|A:b"},
		{Path: "/ping?x=1&access_token=abc&y=2"}:                             {Path: "/ping?x=1&access_token=******&y=2"},
		{Path: "http://anna:p@ss@shop/ping"}:                                 {Path: "http://******@shop/ping"},
		{Path: "/keys/a@b?x=1"}:                                              {Path: "/keys/a@b?x=1"},
	} {
		require.Equal(t, shown, stored.Masked())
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

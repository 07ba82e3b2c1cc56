package httpapi

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/url"
	"testing"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

func TestPublish_FollowsTheSyntaxModeOfTheNamespace(t *testing.T) {
	n := start(t)
	for _, path := range []string{"/nacos/v1/cs/configs", "/nacos/v2/cs/config", "/nacos/v3/admin/cs/config", "/v3/console/cs/config"} {
		publish := func(mode appconfig.SyntaxMode, tag string) response {
			require.NoError(t, n.backend.Configs.SetSyntaxMode(t.Context(), n.router.Direct(), "public", mode))
			return n.do(t, "POST "+path+keyA, nil, url.Values{"type": {"json"}, "tag": {tag}, "content": {"{\n  " + string(mode) + " " + path}})
		}
		quiet := publish(appconfig.SyntaxOff, "")
		require.Equal(t, http.StatusOK, quiet.status)
		require.Empty(t, quiet.header.Get("Rollcall-Warning"))

		warned := publish(appconfig.SyntaxWarn, "")
		require.Equal(t, quiet.body, warned.body)
		require.Regexp(t, `^content is not valid json, line 2, column \d+$`, warned.header.Get("Rollcall-Warning"))

		for _, tag := range []string{"", "blue"} {
			refused := publish(appconfig.SyntaxRefuse, tag)
			require.Equal(t, http.StatusBadRequest, refused.status)
			require.Regexp(t, `line 2, column \d+: .+ refuses syntax errors`, refused.body)
		}
		require.Contains(t, n.ok(t, "GET /nacos/v1/cs/configs"+keyA, "Vipserver-Tag", "blue").body, "warn")
	}
}

func TestPublish_UnknownType_IsCheckedAsTheStoredType(t *testing.T) {
	n := start(t)
	require.NoError(t, n.backend.Configs.SetSyntaxMode(t.Context(), n.router.Direct(), "public", appconfig.SyntaxRefuse))
	for _, c := range []struct {
		kind, content string
		status        int
		stored        string
	}{
		{"json", "{}", http.StatusOK, "json"},
		{"jsno", "{", http.StatusBadRequest, "json"},
		{"", "{", http.StatusBadRequest, "json"},
		{"text", "{", http.StatusOK, "text"},
		{"yml", "a: [", http.StatusBadRequest, "text"},
		{"json", "[]", http.StatusOK, "json"},
		{"yml", "a: 1", http.StatusOK, "text"},
	} {
		got := n.do(t, "POST /nacos/v1/cs/configs?dataId=a&group=g", nil, url.Values{"type": {c.kind}, "content": {c.content}})
		require.Equal(t, c.status, got.status, c)
		require.Equal(t, c.stored, n.storedConfig(t, "public/g/a").Type, c)
	}
}

func TestPublish_AuditHasRefusalsWithoutContents(t *testing.T) {
	var audit bytes.Buffer
	n := open(t, Config{}, operator{})
	n.useGuard(access.New(access.Config{Observe: true, Audit: slog.New(slog.NewTextHandler(&audit, nil))}, n.router, peernet.New("", problem.NewReporter(nil)), problem.NewReporter(nil), nil))
	stop := n.run(t)
	n.publishConfigs(t, "a")
	require.NoError(t, n.backend.Configs.SetSyntaxMode(t.Context(), n.router.Direct(), "public", appconfig.SyntaxRefuse))
	const publish = "POST /nacos/v2/cs/config" + keyA
	require.Contains(t, n.do(t, publish, nil, url.Values{"type": {"xml"}, "content": {"<s3cret></b>"}}).body, "s3cret")
	require.Equal(t, http.StatusConflict, n.do(t, publish+"&content=2&casMd5=0", nil, nil).status)
	stop()
	require.Regexp(t, `(?s)result="content is not valid xml, line 1.*result="Cas publish fail`, audit.String())
	require.NotContains(t, audit.String(), "s3cret")
}

func TestPublish_WithoutLogin_TakesTheAuthorFromTheRequest(t *testing.T) {
	n := start(t)
	for path, name := range map[string]string{"/nacos/v1/cs/configs": "src_user", "/nacos/v2/cs/config": "srcUser"} {
		require.Equal(t, http.StatusOK, n.do(t, "POST "+path+"?dataId=a&group=g", nil, url.Values{"content": {name}, name: {"by " + name}}).status)
		require.Equal(t, "by "+name, n.storedConfig(t, "public/g/a").User)
	}
}

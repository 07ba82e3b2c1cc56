package grpcapi

import (
	"crypto/md5" //nolint:gosec // the protocol's checksum
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

const grayName = `"dataId":"a.yaml","group":"g"`

func grayKey() naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: "a.yaml"}
}

// joinAs returns a connection with an address and labels, which are members of a JSON object.
func (n *node) joinAs(t *testing.T, address, labels string) *client {
	t.Helper()
	c := n.dial(t)
	c.open(t)
	setup := `{"clientVersion":"Nacos-Java-Client:v2.5.1","labels":{` + labels + `}}`
	require.NoError(t, c.stream.SendMsg(&wire.Payload{Type: wire.TypeConnectionSetup, ClientIP: address, Body: [][]byte{[]byte(setup)}}))
	synctest.Wait()
	return c
}

func publication(content, additions string) string {
	return fmt.Sprintf(`{%s,"content":%q,"additionMap":{%s}}`, grayName, content, additions)
}

func (c *client) publish(t *testing.T, content, additions string) {
	t.Helper()
	require.Contains(t, c.call(t, wire.TypeConfigPublish, publication(content, additions)), `"success":true`)
}

// query returns the answer to a query with a tag, which may be empty.
func (c *client) query(t *testing.T, tag string) (answer struct {
	Content, ContentType string
	Beta                 bool
	ErrorCode            int
},
) {
	t.Helper()
	_, body, _ := strings.Cut(c.call(t, wire.TypeConfigQuery, fmt.Sprintf(`{%s,"tag":%q}`, grayName, tag)), " ")
	require.NotContains(t, body, `"tag"`)
	require.NoError(t, json.Unmarshal([]byte(body), &answer))
	return answer
}

func listenWith(content string) string {
	return fmt.Sprintf(`{"configListenContexts":[{%s,"md5":"%x"}]}`, grayName, md5.Sum([]byte(content))) //nolint:gosec // the protocol's checksum
}

// has requires that the client reads a content, and that its listener is up to date with it.
func (c *client) has(t *testing.T, content string) {
	t.Helper()
	require.Equal(t, content, c.query(t, "").Content)
	require.Contains(t, c.call(t, wire.TypeConfigListen, listenWith("other")), "a.yaml")
	require.Contains(t, c.call(t, wire.TypeConfigListen, listenWith(content)), `"changedConfigs":[]`)
}

func TestGray_ReachesOnlyMatchingClients(t *testing.T) {
	const shorthand = "nacos.config.gray.label"
	for name, tt := range map[string]struct {
		rule            appconfig.Rule
		address, labels string
		matches         bool
	}{
		"address":               {appconfig.Rule{Addresses: "127.0.0.2,127.0.0.3"}, "127.0.0.3", "", true},
		"other address":         {appconfig.Rule{Addresses: "127.0.0.2"}, "127.0.0.3", "", false},
		"tag":                   {appconfig.Rule{Tag: "blue"}, "", `"app_Vipserver-Tag":"blue"`, true},
		"other tag":             {appconfig.Rule{Tag: "blue"}, "", `"app_Vipserver-Tag":"red"`, false},
		"tag without prefix":    {appconfig.Rule{Tag: "blue"}, "", `"Vipserver-Tag":"blue"`, false},
		"labels":                {appconfig.Rule{Labels: "a=1,b=2"}, "", `"app_a":"1","app_b":"2","app_c":"3"`, true},
		"one of two labels":     {appconfig.Rule{Labels: "a=1,b=2"}, "", `"app_a":"1"`, false},
		"label of the SDK":      {appconfig.Rule{Labels: "module=config"}, "", `"module":"config"`, false},
		"shorthand of Java":     {appconfig.Rule{Labels: shorthand + "=x"}, "", `"app_nacos.config.gray.label":"x"`, true},
		"shorthand of Go":       {appconfig.Rule{Labels: shorthand + "=x"}, "", `"app_nacos_config_gray_label":"x"`, true},
		"rule with underscores": {appconfig.Rule{Labels: "nacos_config_gray_label=x"}, "", `"app_nacos.config.gray.label":"x"`, true},
		"other shorthand":       {appconfig.Rule{Labels: shorthand + "=x"}, "", `"app_nacos_config_gray_label":"y"`, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := start(t)
				c := n.joinAs(t, tt.address, tt.labels)
				c.publish(t, "main", "")
				c.has(t, "main")

				_, err := n.configs.Set(t.Context(), grayKey(), appconfig.Config{Content: "gray"}, appconfig.Write{Rule: tt.rule})
				require.NoError(t, err)
				require.Equal(t, tt.matches, c.configNotices() != "")
				c.has(t, map[bool]string{true: "gray", false: "main"}[tt.matches])
				require.Equal(t, tt.matches && tt.rule.Addresses != "", c.query(t, "").Beta)

				_, err = n.configs.Stop(t.Context(), grayKey(), tt.rule.Name(), appconfig.Write{})
				require.NoError(t, err)
				require.Equal(t, tt.matches, c.configNotices() != "")
				c.has(t, "main")
			})
		})
	}
}

func TestGray_SocketCountsOnlyWithoutNamedAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		unnamed := n.joinAs(t, "", "")
		conn := n.conn(t)
		require.Equal(t, appconfig.Client{Address: conn.ip(), ID: unnamed.id(t), Agent: "Nacos-Java-Client:v2.5.1"}, conn.configClient())
		unnamed.publish(t, "main", "")
		unnamed.publish(t, "beta", `"betaIps":"`+conn.ip()+`"`)
		unnamed.has(t, "beta")
		n.joinAs(t, "127.0.0.99", "").has(t, "main")
	})
}

func TestGray_TagOfQueryIsStrict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		c, inBeta := n.joinAs(t, "127.0.0.2", `"app_Vipserver-Tag":"red"`), n.joinAs(t, "127.0.0.3", "")
		c.publish(t, "main", `"type":"yaml","betaIps":" ","tag":" "`)
		c.publish(t, "blue", `"tag":"blue"`)
		c.publish(t, "beta", `"betaIps":"127.0.0.3","tag":"green"`)
		require.Equal(t, "blue", c.query(t, "blue").Content)
		require.Equal(t, "yaml", c.query(t, "blue").ContentType)
		require.Equal(t, 300, c.query(t, "green").ErrorCode)
		require.Equal(t, "beta", inBeta.query(t, "blue").Content)
		c.has(t, "main")
	})
}

func TestGray_TagOfListenRequestCountsForQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t).joinAs(t, "", `"app_Vipserver-Tag":"red"`)
		c.publish(t, "red", `"tag":"red"`)
		c.publish(t, "blue", `"tag":"blue"`)
		c.has(t, "red")
		code, _ := c.with(t, map[string]string{"Vipserver-Tag": "blue"}, wire.TypeConfigListen, listenWith("red"))
		require.Zero(t, code)
		c.has(t, "blue")
	})
}

func TestGray_RemovalWithTagStopsOnlyThatRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t).joinAs(t, "", `"app_Vipserver-Tag":"0123456789abcdef"`)
		remove := func(tag string) string {
			return c.call(t, wire.TypeConfigRemove, fmt.Sprintf(`{%s,"tag":%q}`, grayName, tag))
		}
		c.publish(t, "main", "")
		for _, spelling := range []string{"0123456789abcdef", "tag_0123456789abcdef"} {
			c.publish(t, "gray", `"tag":"0123456789abcdef"`)
			require.Contains(t, remove("other"), `"success":true`)
			require.Contains(t, remove("a b"), `"errorCode":0,"message":"invalid tag : a b"`)
			c.has(t, "gray")
			require.Contains(t, remove(spelling), `"success":true`)
			require.Contains(t, remove(spelling), `"success":true`)
			c.has(t, "main")
		}
	})
}

func TestGray_Refusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t).join(t)
		for i := range 10 {
			c.publish(t, "gray", fmt.Sprintf(`"tag":"t%d"`, i))
		}
		for additions, want := range map[string]string{
			`"tag":"a b"`:               "invalid tag : a b",
			`"tag":"0123456789abcdefg"`: "too long tag, over 16",
			`"tag":"t10"`:               "gray config version is over max count :10",
		} {
			code, text := c.with(t, nil, wire.TypeConfigPublish, publication("x", additions))
			require.Equal(t, 400, code)
			require.Equal(t, want, text)
		}
		require.Equal(t, 300, c.query(t, "").ErrorCode)
	})
}

func TestGray_CompareAndSetRefersToTheRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t).join(t)
		c.publish(t, "main", "")
		c.publish(t, "gray", `"tag":"blue"`)
		replace := func(old string) string {
			return c.call(t, wire.TypeConfigPublish, fmt.Sprintf(`{"casMd5":"%x",`, md5.Sum([]byte(old)))+publication("new", `"tag":"blue"`)[1:]) //nolint:gosec // the protocol's checksum
		}
		require.Contains(t, replace("main"), "Cas publish fail")
		require.Contains(t, replace("gray"), `"success":true`)
		require.Equal(t, "new", c.query(t, "blue").Content)
	})
}

func TestConfigPublish_LoginOverridesNamedAuthor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		ctx := t.Context()
		author := func() string {
			v, err := n.configs.Get(ctx, grayKey())
			require.NoError(t, err)
			return v.User
		}
		c := n.join(t)
		c.publish(t, "1", `"src_user":"alice"`)
		require.Equal(t, "alice", author())
		code, text := c.with(t, nil, wire.TypeConfigPublish, publication("2", `"src_user":"`+strings.Repeat("a", 257)+`"`))
		require.Equal(t, 400, code)
		require.Contains(t, text, "the limit is 256")

		n.useGuard(access.New(access.Config{Anonymous: access.AnonymousNone, TokenTTL: time.Hour}, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
		require.NoError(t, n.guard.AddUser(ctx, "shop", "", "writer"))
		secret, err := n.guard.AddSecret(ctx, "shop")
		require.NoError(t, err)
		code, text = c.with(t, map[string]string{"accessToken": secret}, wire.TypeConfigPublish, publication("3", `"src_user":"alice"`))
		require.Zero(t, code, text)
		require.Equal(t, "shop", author())
	})
}

func TestConfigPublish_FollowsSyntaxModeOfNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		c := n.join(t)
		c.publish(t, "a: [", `"type":"yaml"`)
		require.NoError(t, n.configs.SetSyntaxMode(t.Context(), n.router.Direct(), "public", appconfig.SyntaxRefuse))
		for _, additions := range []string{`"type":"yaml"`, `"tag":"blue"`, `"betaIps":"127.0.0.2"`} {
			code, text := c.with(t, nil, wire.TypeConfigPublish, publication("a: 1\nb: c: d", additions))
			require.Equal(t, 400, code, additions)
			require.Contains(t, text, "line 2")
		}
		c.has(t, "a: [")
	})
}

func TestConfigPublish_SyntaxError_IsQuotedToTheAuthorOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var audit strings.Builder
		n := start(t)
		n.useGuard(access.New(access.Config{Observe: true, Audit: slog.New(slog.NewTextHandler(&audit, nil))}, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
		require.NoError(t, n.configs.SetSyntaxMode(t.Context(), n.router.Direct(), "public", appconfig.SyntaxRefuse))
		_, text := n.join(t).with(t, nil, wire.TypeConfigPublish, publication("greeting: *Hunter1", ""))
		synctest.Wait()
		require.Contains(t, text, "Hunter1")
		require.Contains(t, audit.String(), "yaml, line 1, column 11")
		require.NotContains(t, audit.String(), "Hunter1")
	})
}

package console

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// The console prevents many of these requests, so the test makes them, and the page of services gets the answers.
func TestChinese_UsualErrorsAreTranslated(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t, integration.WithArgs("--limit-services", "1"))
	register(t, n, "orders", 8080, integration.Params{"metadata": "zone=a"})
	b, proxy := openThrough(t, n, "services")
	const instance = `"address":"127.0.0.1:9"`
	reader := integration.WithHeader("Authorization", "Bearer "+n.AddApplication(t, "app", "reader"))
	shows := func(answer integration.Response, want string) {
		t.Helper()
		require.GreaterOrEqual(t, answer.Status, 400, want)
		proxy.answer.Store(&answer)
		b.reopen("services")
		b.speaksChinese(want)
	}
	shows(n.Raw(t, "DELETE", "/rollcall/v1/service", "service=orders", "", integration.WithoutLogin(), reader), "你的角色无权执行此操作")
	other := integration.StartNode(t) // the operator token may remove anybody
	root := integration.WithHeader("Authorization", "Bearer "+other.AddApplication(t, "root", "ROLE_ADMIN"))
	shows(other.Raw(t, "DELETE", "/rollcall/v1/users/root", "", "", integration.WithoutLogin(), root), "这是最后一个管理员")
	for _, c := range []struct{ request, body, want string }{
		{"POST instances?service=a%20b", `{` + instance + `}`, "不能包含空白字符"},
		{"POST instances?service=orders", `{` + instance + `,"weight":10001}`, "权重必须是 0 到 10000 之间的数字"},
		{"POST instances?service=orders", `{` + instance + `,"metadata":{"a":"` + strings.Repeat("x", 1024) + `"}}`, "合计不能超过 1,024 个字符"},
		{"POST instances?service=orders", `{` + instance + `,"ephemeral":false}`, "不能同时包含临时实例和持久化实例"},
		{"PATCH instances?service=orders&address=127.0.0.1:8080", `{"metadata":{"zone":null}}`, "元数据 zone由客户端发布"},
		{"POST instances?service=mail", `{` + instance + `}`, "服务数已达上限"},
		{"PATCH service?service=orders", `{"protectThreshold":2}`, "保护阈值必须是 0 到 1 之间的数字"},
		{"GET service?service=none", "", "所请求的内容不存在"},
		{"POST namespaces?namespace=a.b", `{"name":"a"}`, "命名空间 ID a.b只能包含"},
		{"PATCH config?dataId=a%20b", `{"content":"1"}`, "Data ID a b只能包含"},
		{"PATCH config?dataId=a.json", `{"content":"{"}`, "有语法错误"},
		{"PATCH config?dataId=a", `{"content":"1","tags":"1,2,3,4,5,6"}`, "标签数量过多，上限为 5 个"},
		{"POST users?username=anna", "", "用户 anna已存在"},
		{"POST users?username=a:b", "", "不能包含空格、冒号和斜杠"},
		{"POST users?username=ben&password=short", "", "密码至少 10 个字符"},
		{"PUT users/anna/roles/none", "", "角色 none不存在"},
		{"PUT switches?name=pushCacheMillis", `{"value":"5"}`, "不能小于 10000 毫秒"},
		{"POST snapshot?dryRun=true", "no backup", "该文件不是备份"},
	} {
		method, target, _ := strings.Cut(c.request, " ")
		path, query, _ := strings.Cut(target, "?")
		shows(n.Raw(t, method, "/rollcall/v1/"+path, query, c.body, integration.WithHeader("Content-Type", "application/json")), c.want)
	}

	proxy.answer.Store(nil)
	b.show(look{"en", "light", 1280})
	b.visit("configurations")
	b.click("Import…")
	b.chooseZip(map[string]string{"SHOP/gbk.txt": "\xc4\xe3\xba\xc3"})
	b.sees("The file SHOP/gbk.txt is not UTF-8 text")
	require.NotRegexp(t, "curl|iconv", b.text())
	b.check("failure")
	b.show(look{"zh", "light", 1280})
	b.speaksChinese("可能是 GBK 编码")
	b.click("技术详情")
	b.sees("line 1 has another encoding")
	b.shoot("chinese-failure")

	broken := filepath.Join(t.TempDir(), "broken.zip")
	require.NoError(t, os.WriteFile(broken, []byte("PK\x03\x04 and no more"), 0o600))
	b.do(chromedp.SetUploadFiles("input[type=file]", []string{broken}))
	b.speaksChinese("请重新导出或打包")

	b.chooseZip(map[string]string{"G/empty.yaml": "", "G/订单.yaml": "a: 1", "../outside.txt": "1"})
	b.speaksChinese("配置内容不能为空", "只能包含英文字母", "路径指向压缩包之外")
	b.chooseZip(map[string]string{"packed/a.yaml": "a: 1\n"})
	b.speaksChinese("请在“分组”中填写", "packed/a.yaml 将新建")
	require.False(t, eval[bool](b, "!!document.querySelector('dialog q')"), "no text is left untranslated")
	b.shoot("chinese-import-group")
	b.fill("分组", "SHOP")
	b.sees("SHOP/a.yaml 将新建")
	b.click("发布 1 个配置")
	b.sees("SHOP/a.yaml 已新建")
	require.Equal(t, "a: 1\n", storedConfig(t, n, "", "a.yaml"))

	b.visit("settings?tab=tokens")
	b.click("新建令牌")
	b.fill("应用", "a b")
	b.click("css=[type=submit]")
	b.speaksChinese("应用名须为 1 到 128 个字符")
}

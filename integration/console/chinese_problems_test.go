package console

import (
	"encoding/json"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/integration"
)

// brokenOverviews returns the overviews of clusters that would take long to break.
func brokenOverviews(t *testing.T) (all []api.Overview) {
	t.Helper()
	golden, err := os.ReadFile("../../server/internal/monitor/overview/testdata/broken.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(golden, &all))
	return all
}

func TestChinese_EachProblemIsTranslated(t *testing.T) {
	t.Parallel()
	chinese := map[api.ProblemCode]string{
		api.ProblemNoQuorum: "3 个投票节点中只有 1 个应答", api.ProblemNoLeader: "没有主节点，持久化写入会失败",
		api.ProblemNoWritableQuorum: "只有 1 个能写入日志", api.ProblemUndecryptable: "n3 无法解密已存数据",
		api.ProblemDeadVoter: "n1 已宕机，但", api.ProblemDataLost: "目录已丢失", api.ProblemNodeDown: "n5 已宕机",
		api.ProblemNodeAhead: "n2 的日志索引为 10", api.ProblemNodeReadOnly: "n1 无法写入日志", api.ProblemNodeNoLeader: "n1 联系不上主节点",
		api.ProblemNodeLagging: "n3 落后主节点", api.ProblemNodesDisagree: "n4 与另外 1 个节点", api.ProblemNodeUnreachable: "端口 10.0.0.4:7848 无应答",
		api.ProblemNodeNotReady: "未就绪", api.ProblemNodeNoVote: "n1 尚无投票权", api.ProblemNodeSecret: "n1 的密钥有误",
		api.ProblemNodeRemoved: "n6 已被自动移除", api.ProblemLinkGone: "1 个服务的 2 个实例副本", api.ProblemNoInstances: "1 个调用方没有可用实例",
		api.ProblemIncomplete: "未收到 n1 的报告", api.ProblemSwitch: "订阅者只能通过轮询", api.ProblemLimit: "已用掉上限 --limit-services",
		api.ProblemHistoryQuota: "配置共占用 5 MB", api.ProblemProtected: "客户端也会拿到不健康的实例", api.ProblemUnhealthy: "1 个不健康",
		api.ProblemCheckMisconfigured: "无法检查 1 个实例", api.ProblemCheckUnreachable: "从未被探测到", api.ProblemCheckDisputed: "只有部分节点能探测到",
		api.ProblemOldDrain: "由 本机管理员 于", api.ProblemDNSName: "与 Orders 相同", api.ProblemDNSNamespace: "shop 自启动以来",
		api.ProblemCertificate: "证书会被客户端拒绝", api.ProblemAuditLog: "审计日志正在丢失记录", api.ProblemLocalSwitch: "使用本地值 23456",
		api.ProblemMixedVersions: "各节点的版本不一致", api.ProblemAuthObserve: "任何人都能通过客户端接口",
		api.ProblemNodeDraining:  "节点维护中",
		api.ProblemInstancesLost: "3 个实例未注销即终止", api.ProblemInstancesRestarting: "反复未注销即终止",
		api.ProblemCheckStarting:   "超过一分钟仍未通过检查",
		api.ProblemProviderDown:    "未能使用身份提供方 corp",
		"callers-refused":          "调用方被拒绝",
		api.ProblemProvidersDiffer: "n 上缺少 corp；corp 在 n2 上的设置与 n1 不同",
	}
	source, err := os.ReadFile("../../api/overview.go")
	require.NoError(t, err)
	var unseen []api.ProblemCode
	for _, match := range regexp.MustCompile(`ProblemCode = "(.*?)"`).FindAllSubmatch(source, -1) {
		unseen = append(unseen, api.ProblemCode(match[1]))
	}

	n := integration.StartNode(t, integration.WithArgs("--limit-services", "3", "--auth", "observe-clients"))
	closed, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, closed.Close())
	register(t, n, "db", int(closed.Addr().(*net.TCPAddr).AddrPort().Port()), integration.Params{"ephemeral": "false"})
	register(t, n, "mail", 8080, integration.Params{"ephemeral": "true", "healthy": "false"})
	register(t, n, "mail", 8081, nil)
	n.RequireTool(t, "service", "set", "mail", "--protect-threshold", "0.9")
	register(t, n, "orders", 8080, nil)
	integration.Connect(t, n.GRPCAddr()).Subscribe(t, integration.Service{Name: "orders"}, "")
	register(t, n, "orders", 8080, integration.Params{"weight": "0"})
	n.RequireTool(t, "switch", "set", "pushEnabled", "false")
	n.RequireTool(t, "switch", "set", "pushCacheMillis", "23456", "--local")

	b, proxy := openThrough(t, n, "overview")
	var provoked api.Overview
	b.until("the node has its problems", func() bool {
		n.Do(t, "GET", "/rollcall/v1/overview", nil).JSON(t, &provoked)
		return len(provoked.Problems) == 6
	})
	for k, o := range append([]api.Overview{provoked}, brokenOverviews(t)...) {
		if k > 0 {
			proxy.answer.Store(jsonResponse(t, o))
		}
		b.reopen("overview")
		var texts []string
		for _, p := range slices.Concat(o.Problems, o.Notices) {
			require.Contains(t, chinese, p.Code)
			texts = append(texts, chinese[p.Code])
			unseen = slices.DeleteFunc(unseen, func(code api.ProblemCode) bool { return code == p.Code })
		}
		b.speaksChinese(texts...)
		b.shoot("chinese-problems-" + string(o.Problems[0].Code))
	}
	require.Empty(t, unseen)

	b.visit("service?name=db&address=" + closed.Addr().String())
	b.speaksChinese("健康检查失败 · 连接被拒绝")
	b.shoot("chinese-explanation")

	proxy.answer.Store(jsonResponse(t, brokenOverviews(t)[1]))
	b.reopen("overview")
	b.show(look{"en", "light", 1280})
	b.sees("see the manual, page Recover nodes and the cluster, section Recover from a lost majority")
	b.sees("No quorum, 1 of 3", "n1 is down", "Start or reconnect")
	require.Equal(t, 1, strings.Count(b.text(), "see the manual"))
	b.shoot("manual-reference")
	b.show(look{"zh", "light", 1280})
	b.sees("手册")
	require.Equal(t, 1, strings.Count(b.text(), "手册"))
}

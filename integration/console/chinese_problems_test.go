package console

import (
	"errors"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/integration"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/verdict"
)

// faultyNodes returns the states of a leader and of followers, one for each fault.
func faultyNodes(faults ...func(*api.NodeState)) []api.NodeState {
	sound := api.NodeState{Name: "n", Alive: true, Ready: true, Voter: true, Role: "follower", Leader: "n", LastIndex: 9, Version: "2"}
	nodes := []api.NodeState{sound}
	nodes[0].Self, nodes[0].Role = true, "leader"
	for k, fault := range faults {
		n := sound
		n.Name += string(rune('1' + k))
		fault(&n)
		nodes = append(nodes, n)
	}
	return nodes
}

// brokenOverviews returns the server's verdicts on clusters that would take long to break, and the problems that
// need hours, certificates or full disks.
func brokenOverviews() []api.Overview {
	type state = api.NodeState
	dead := func(n *state) { *n = state{Name: n.Name, Role: "unknown", Voter: true} }
	full := func(n *state) { n.ReadOnly = "no space left on device" }
	fault, since := errors.New("an error of a library"), time.Now().Add(-2*time.Hour)
	warning := func(code api.ProblemCode, text, fix *api.Message) api.Problem {
		return message.Problem(code, text, fix)
	}
	const command = "rollcall checks orders"
	slow := []api.Problem{
		warning(api.ProblemIncomplete, message.New("cluster.incomplete", "nodes", "n1"), message.New("fix.repeat-status")),
		warning(api.ProblemLinkGone, message.New("link.gone", "since", since, "instances", 2, "count", 1, "services", "orders"),
			message.New("fix.start-link", "from", "nacos:8848")),
		warning(api.ProblemInstancesLost,
			message.New("service.lost-or-scaled", "problem", message.New("service.lost", "inTraffic", 1, "count", 3, "since", since)),
			message.New("fix.replace-lost", "events", command, "dismiss", command)),
		warning(api.ProblemInstancesRestarting, message.New("service.restarting", "count", 1, "address", "10.0.0.7:80", "since", since),
			message.New("fix.stop-restarts", "events", command)),
		warning(api.ProblemHistoryQuota, message.New("limit.history", "usedMB", 5, "limitMB", 4, "previousMB", 3), message.New("fix.shrink-history")),
		warning(api.ProblemCheckMisconfigured, message.New("service.check-misconfigured", "count", 1), message.New("fix.correct-check", "command", command)),
		warning(api.ProblemCheckUnreachable, message.New("service.check-unreachable", "count", 1), message.New("fix.reach-instances", "command", command)),
		warning(api.ProblemCheckDisputed, message.New("service.check-disputed", "count", 1), message.New("fix.check-network", "command", command)),
		warning(api.ProblemOldDrain,
			message.New("service.old-drain", "count", 1, "address", "10.0.0.7:80", "since", since, "actor", message.Actor("operator of this machine")),
			message.New("fix.end-drain", "command", command)),
		warning(api.ProblemDNSName, message.New("service.dns-name", "other", "Orders"), message.New("fix.rename-service", "command", command)),
		warning(api.ProblemDNSNamespace, message.New("dns.unused", "namespace", "shop"), message.New("fix.correct-dns")),
		warning(api.ProblemCertificate, message.New("node.certificate", "node", "n", "detail", fault), message.New("fix.renew-certificate")),
		warning(api.ProblemProviderDown, message.New("providers.down", "node", "n", "provider", "corp"), message.New("fix.test-provider", "provider", "corp")),
		warning(api.ProblemAuditLog, message.New("node.audit-log", "node", "n", "detail", fault), message.New("fix.free-audit-log")),
	}
	lost := faultyNodes()
	lost[0].DataLost = true
	return []api.Overview{
		verdict.Overview(lost, slow),
		verdict.Overview(faultyNodes(dead, dead), nil),
		verdict.Overview(faultyNodes(full, full), nil),
		verdict.Overview(faultyNodes(func(n *state) { n.Stale = true }, func(n *state) { n.LastIndex++ }, func(n *state) { n.Lag = 1 << 20 },
			func(n *state) {
				n.Differs, n.Version, n.Unreachable = 1, "1", "does not answer calls at its peer port 10.0.0.4:7848"
			},
			func(n *state) { *n = state{Name: n.Name, Role: "unknown"} }, func(n *state) { *n = state{Name: n.Name, Removed: true} }), nil),
		verdict.Overview(faultyNodes(func(n *state) { n.Voter, n.Warnings = false, []string{fault.Error()} },
			func(n *state) { n.Ready, n.NotReady = false, "not ready: local data is not complete" },
			func(n *state) { n.Undecryptable = "this node cannot decrypt configurations" }), nil),
		verdict.Overview(faultyNodes(func(n *state) { n.Providers = []string{"corp:1"} }, func(n *state) { n.Providers = []string{"corp:2"} }), nil),
		verdict.Overview([]state{{Name: "n", Self: true, Alive: true, Voter: true, Role: "candidate", LastIndex: 9, NoLeader: "no leader"}}, nil),
	}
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
		api.ProblemOldDrain: "由 本机运维人员 于", api.ProblemDNSName: "与 Orders 相同", api.ProblemDNSNamespace: "shop 自启动以来",
		api.ProblemCertificate: "证书会被客户端拒绝", api.ProblemAuditLog: "审计日志正在丢失记录", api.ProblemLocalSwitch: "使用本地值 23456",
		api.ProblemMixedVersions: "各节点的版本不一致", api.ProblemAuthObserve: "任何人都能通过客户端接口",
		api.ProblemInstancesLost: "3 个实例未注销即终止", api.ProblemInstancesRestarting: "反复未注销即终止",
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
	for k, o := range append([]api.Overview{provoked}, brokenOverviews()...) {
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

	proxy.answer.Store(jsonResponse(t, brokenOverviews()[1]))
	b.reopen("overview")
	b.show(look{"en", "light", 1280})
	b.sees("see the manual, page Back up and restore, section Recover from a lost majority")
	b.sees("No quorum, 1 of 3", "n1 is down", "Start or reconnect")
	require.Equal(t, 1, strings.Count(b.text(), "see the manual"))
	b.shoot("manual-reference")
	b.show(look{"zh", "light", 1280})
	b.sees("手册")
	require.Equal(t, 1, strings.Count(b.text(), "手册"))
}

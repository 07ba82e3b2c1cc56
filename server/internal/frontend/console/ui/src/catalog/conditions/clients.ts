const refused = '{count} 个注册被拒绝；客户端 {client}[（{agent}）][，实例 {instance}]：{detail:detail}'
const checkWrites = '检查各节点的磁盘和 Raft 端口；写入会自动重试'

/** The Chinese templates of the kinds in internal/problem/catalog_clients.go. */
export const clients: Record<string, string> = {
  'condition.registration-invalid': refused,
  'fix.condition.registration-invalid':
    '修正该应用，它可能正在未注册的状态下运行；`rollcall explain SERVICE` 会列出各客户端。对于 HTTP 注册，此问题最迟在最后一次尝试的 15 分钟后消失',
  'condition.registration-over-limit': refused,
  'fix.condition.registration-over-limit': '待上限允许注册后，若应用不会自动重试，请重启应用',
  'condition.registration-denied': refused,
  'fix.condition.registration-denied': '若这是你的应用，请为其配置对该服务有写权限的凭据',
  'condition.registration-failed': refused,
  'fix.condition.registration-failed': '排除原因；若应用不会自动重试，请重启应用',

  'condition.subscriber-revoked': '[{user} 的]客户端 {client}[（{agent}）]不再收到变更：{detail:detail}',
  'fix.condition.subscriber-revoked': '恢复其权限、使用有效凭据重启，或将其停止；参见 docs/operate/security.md',
  'condition.subscriber-refused': '客户端 {client}[（{agent}）]无法订阅：{detail:detail}',
  'fix.condition.subscriber-refused': '恢复其权限、使用有效凭据重启，或将其停止；参见 docs/operate/security.md',
  'condition.requests-refused': '客户端 {client}[（{agent}）]仍保持连接，但其请求被拒绝：{detail:detail}',
  'fix.condition.requests-refused': '在其日志中查找无法登录的原因；轮换 CA 之后，请为其提供新的 CA 并重启',
  'condition.render-failed': '{subject} 持续失败，其程序仍在使用过期的文件，摘流会一直等待它',
  'fix.condition.render-failed': '在该主机上 `rollcall render` 的输出中查找原因',
  'condition.publisher-revoked': '{instance} 仍处于注册状态，但其发布者[ {user} ]已失去访问权限：{detail:detail}',
  'fix.condition.publisher-revoked': '恢复该应用的访问权限，或使用 `{command}` 移除该实例',

  'condition.time-ignored': '{instance} 元数据中的时间被忽略：{detail:detail}',
  'fix.condition.time-ignored': '修正应用中的元数据',
  'condition.datagram-too-large': '实例列表有 {bytes} 字节，无法通过 UDP 推送，1.x 客户端只能通过轮询得知变更',
  'fix.condition.datagram-too-large': '将订阅者升级到使用 gRPC 的 SDK，或缩短元数据',
  'condition.listener-invalid': '客户端 {client} 正在监听这个无效的名称：{detail:detail}',
  'fix.condition.listener-invalid': '修正应用中的名称',
  'condition.config-unknown': '集群从未存储过该配置，有客户端正在使用其缓存的副本',
  'fix.condition.config-unknown': '发布该配置，或用 `rollcall appconfig import` 导入',
  'condition.fuzzy-limit': '对 {pattern}（{kind}）的模糊监听超出了 `{flag}`，客户端可能漏掉部分名称',
  'fix.condition.fuzzy-limit': '在应用中缩小或合并匹配模式，或调大 `{flag}`。日志中有该客户端。最后一次超限 15 分钟后此提示结束',
  'condition.api-unserved': '客户端 {client}[（{agent}）]尝试使用 Rollcall 未提供的接口：{api:detail}[（{request}）]',
  'fix.condition.api-unserved':
    '该应用可能在未注册的状态下运行：请改用 Nacos 的服务和配置客户端，或为它提供其他服务器。日志列出了其他客户端。最后一次尝试 15 分钟后此提示结束',
  'condition.proxy-separates': '位于 {from} 的代理把 gRPC 客户端的请求和流分到了不同的连接',
  'fix.condition.proxy-separates': '以 TCP 方式转发 gRPC 端口；参见 `docs/operate/proxy.md`',
  'condition.password-weak': '有人通过 Nacos API 设置了弱密码',
  'fix.condition.password-weak': '在 {nodes} 的日志中找到该用户，然后执行 `rollcall user password`',

  'condition.push-late': '{nodes} 有推送延迟超过 1 秒',
  'fix.condition.push-late': '在日志中搜索 `push is late`；若不是客户端慢，请调高 `push.cpu` 或增加 CPU',
  'condition.clients-wait': '{nodes} 的客户端等待超过一秒[；多数请求来自 {client}]',
  'fix.condition.clients-wait': '增加 CPU 或节点，或减少请求；参见 `docs/operate/sizing.md`',
  'condition.checks-late': '{nodes} 的健康检查频率低于设定值：共 {targets} 个目标，每 {interval} 检查一次',
  'fix.condition.checks-late': '调高 `--check-rate`，或增加节点',
  'condition.list-too-large': '实例列表有 {size}，订阅者[（{agent}）]默认最多接收 {limit}；超出后其连接会中断',
  'fix.condition.list-too-large': '缩短元数据、拆分服务，或调高 SDK 的上限；参见 `docs/reference/limits.md`',
  'condition.check-unverified': '集群 {cluster} 的健康检查在未验证服务器证书的情况下发送凭据',
  'fix.condition.check-unverified':
    '运行 `rollcall checks set SERVICE --cluster {cluster} --verify`；参见 `docs/use/health-checks.md`',
  'condition.credentials-lost': '集群 {cluster} 的健康检查未运行：恢复备份时未包含其凭据的密钥',
  'fix.condition.credentials-lost': '用 `rollcall checks set SERVICE --cluster {cluster}` 重新设置凭据',
  'condition.credentials-unencrypted': '{nodes} 无法加密健康检查的凭据：{detail:detail}',
  'fix.condition.credentials-unencrypted': checkWrites,

  'condition.namespace-unreadable': '无法读取命名空间 {namespace} 的设置：{detail:detail}',
  'fix.condition.namespace-unreadable': '重新设置其名称、描述和生产标记；其中的服务和配置不受影响',
  'condition.switch-unreadable': '已存储的开关 {subject} 在 {nodes} 上被忽略：{detail:detail}',
  'fix.condition.switch-unreadable': '执行 `rollcall switch reset {subject}`；未知的开关需用设置它的版本来重置',
  'condition.config-unreadable': '加密它的密钥已在恢复备份时被替换',
  'fix.condition.config-unreadable': '重新发布或删除该配置',
  'condition.history-over-quota': '配置的历史版本超出了 {nodes} 的 `--appconfig-limit`',
  'fix.condition.history-over-quota': '为所有节点设置相同的 `--appconfig-limit`',
  'condition.configs-unmaintained': '{nodes} 无法清理或加密配置的历史版本：{detail:detail}',
  'fix.condition.configs-unmaintained': checkWrites,

  'condition.check-unstored': '{nodes} 未能存储健康检查的结果：{detail:detail}',
  'fix.condition.check-unstored': checkWrites,
  'condition.override-unended': '{nodes} 未能结束摘流或覆盖设置：{detail:detail}',
  'fix.condition.override-unended': checkWrites,
  'condition.expired-undeleted': '{nodes} 未能删除过期的服务或覆盖设置：{detail:detail}',
  'fix.condition.expired-undeleted': checkWrites,
  'condition.approvers-missing': '没有人能批准 {namespace} 中的变更：角色 {subject} 没有可在其中写入的成员，或已被删除',
  'fix.condition.approvers-missing':
    '为该角色添加这样的成员，或运行 `rollcall namespace set {namespace} --approvers ROLE` 改用其他角色',
  'condition.proposal-incomplete': '{namespace} 中的变更申请 {subject} 已批准，但 {size} 项变更中只发布了 {written} 项',
  'fix.condition.proposal-incomplete':
    '运行 `rollcall proposal approve {subject}` 发布其余变更，或运行 `rollcall proposal reject {subject}`',
}

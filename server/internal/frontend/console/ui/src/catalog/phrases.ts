/** The Chinese for constants that are parameters of messages. */
export const words = {
  healthy: '健康',
  unhealthy: '不健康',
  disabled: '已下线',
  drained: '已摘流',
  misconfigured: '配置有误',
  unreachable: '不可达',
  disputed: '结果不一致',

  // Fields of a configuration.
  content: '配置内容',
  dataId: 'Data ID ',
  group: '分组',
  appName: '应用名',
  desc: '描述',
  config_tags: '标签',
  use: '用途',
  effect: '影响',
  schema: '约束',
}

/**
 * The Chinese for texts that have no code, because nodes store or exchange them as text. As in gettext, the key
 * is the English text, with %s for each value. The first that fits is used. They only change what is displayed,
 * and a test fails if the server no longer has one.
 */
export const phrases: Record<string, string> = {
  // The APIs that Rollcall does not serve.
  'the prompts, skills and drafts of Nacos': 'Nacos 的提示词、技能和草稿',
  'the locks of Nacos': 'Nacos 的分布式锁',
  'the Eureka API': 'Eureka API',
  'the Consul API': 'Consul API',
  'an unknown gRPC request': '未知的 gRPC 请求',

  // Results of probes.
  '%s (seen by %s)': '{1:detail}（由 {2} 判定）',
  '%s reaches it; %s: %s': '{1} 能探测到；{2}：{3:detail}',
  'connection refused': '连接被拒绝',
  'no answer': '无应答',
  'connected, but no answer in time': '已连接，但应答超时',
  'the name %s does not exist': '域名 {1} 不存在',
  'HTTP status %s': 'HTTP 状态码 {1}',
  'no valid HTTP response': '没有有效的 HTTP 响应',
  'the body of the response is incomplete': '响应体不完整',
  'the path is not valid in a URL': '路径不是合法的 URL 路径',
  'gRPC status %s: the server does not report the health of %s': 'gRPC 状态 {1}：对方不报告 {2} 的健康状态',
  'gRPC status %s': 'gRPC 状态 {1}',
  'the response has no gRPC status': '响应中没有 gRPC 状态',
  'unreadable answer': '应答无法解析',
  'read_only is ON': '数据库处于只读状态',
  'the authentication method of the account is not supported': '不支持该账号的认证方式',
  'the server does not offer TLS': '对方不支持 TLS',
  '%s is not probed: %s': '不允许探测 {1}：{2:detail}',
  'such addresses are never probed': '此类地址一律不探测',
  "it is the registry's own machine; --bind 127.0.0.1 permits it": '这是注册中心本机的地址，`--bind 127.0.0.1` 时才允许',
  'with --bind 127.0.0.1, this node probes only its own machine': '使用 `--bind 127.0.0.1` 时，节点只探测本机',
  'check-deny has it': '该地址在 `--check-deny` 中',
  'check-allow does not have it': '该地址不在 `--check-allow` 中',
  'it is a port between nodes': '这是节点间通信的端口',
  'this version does not know the type %s': '当前版本不支持检查类型 {1}',
  'this node is shutting down': '本节点正在关闭',
  'this node has too many probes in progress': '本节点正在进行的探测过多',

  // Texts of events.
  passed: '检查通过',
  'no heartbeat for %s': '{1:duration}没有心跳',
  'connection %s ended, and its client did not return': '连接已断开，客户端未重连',
  'its client did not return after node %s stopped': '节点 {1} 停止后，客户端未重连',
  'its client registered other instances in its place': '客户端注册了其他实例来替换它',
  'settings of cluster %s': '集群 {1} 的设置',
  override: '人工修改',
  "a restored backup or the leader's snapshot differs": '恢复的备份或主节点的快照与此前不同',
  'node %s started': '节点 {1} 已启动',
  'the share of healthy instances is at most the threshold %s: clients see unhealthy instances as healthy':
    '健康实例的比例不高于保护阈值 {1}：客户端会把不健康的实例视为健康',
  'clients see the actual health again': '客户端重新看到真实的健康状态',
  'registrations beyond 1,000 a second were only counted': '每秒超过 1,000 次的注册仅计数',
  'changes came faster than they could be recorded, and were only counted': '变更过快，来不及记录，仅计数',

  // States of nodes. A node that is not ready can have a reason on each line.
  '%s\n%s': '{1:detail}；{2:detail}',
  'raft: %s': '{1:detail}',
  'draining: this node takes no new clients': '正在摘流，不再接受新的客户端',
  "this node's disk has not taken the latest writes": '本节点的磁盘尚未写入最新数据',
  'the configurations of appconfig-seed are not loaded yet%s': '`appconfig-seed` 中的配置尚未加载',
  'not ready: local data is not complete': '本地数据尚不完整',
  'not ready: local data is not complete: %s': '本地数据尚不完整：{1:detail}',
  '%s of %s nodes reached, and no leader is known': '{2} 个节点中已连通 {1} 个，尚无主节点',
  'this node has no vote yet; the cluster may lose its majority if another node stops':
    '本节点尚无投票权，再有节点停止就可能失去多数派',
  'a voting node is dead; the cluster may lose its majority if another node stops':
    '有投票节点已宕机，再有节点停止就可能失去多数派',
  'is not reached by gossip: it is down, or its gossip port is closed': '无法通过 gossip 连通：节点已宕机，或 gossip 端口未开放',
  'is not reached by gossip: it is down, or its gossip port %s is closed': '无法通过 gossip 连通：节点已宕机，或端口 {1} 未开放',
  'does not answer calls at its peer port %s': '节点间通信端口 {1} 无应答',
  'it shows no lists until clients had time to register again after a crash': '崩溃后正在等待客户端重新注册',
  'does not answer %s at its gossip port or its peer port': 'gossip 端口或节点间通信端口不响应 {1}',
  'this node does not follow the leader, because it cannot write to its log': '本节点无法写入日志，因此未跟随主节点',
  'no quorum: %s of %s voting nodes are reachable and %s are needed; %s':
    '已失去多数派：{2} 个投票节点中 {1} 个可达，至少需要 {3} 个。持久化写入会失败，临时实例不受影响',
  'no leader: this node is no member of a cluster yet; %s': '没有主节点：本节点尚未加入集群。持久化写入会失败，临时实例不受影响',
  'no leader: none is elected yet; %s': '尚未选出主节点。持久化写入会失败，临时实例不受影响',
  'this node cannot decrypt %s configurations, whose key a restore has replaced: %s':
    '恢复备份时替换了密钥，本节点无法解密 {1} 个配置：请重新发布或删除这些配置',
  'this node cannot decrypt %s': '本节点缺少加密这些数据时使用的密钥：请修正密钥文件。详情：{1:quoted}',
  'the secrets stay as they were, but the node would not start again: %s': '仍在使用原密钥，但节点将无法再次启动：{1:quoted}',

  // The usual syntax errors.
  'the key is already defined in line %s': '该键已在第 {1} 行定义',
  'the quote is not closed': '引号未闭合',
  'YAML is indented with spaces, not tabs': 'YAML 须用空格缩进，不能用制表符',
  'a tab cannot stand here; use a space': '此处不能用制表符，请改用空格',
  'the string is not closed on its line': '字符串未在本行闭合',
  'a comma cannot follow the last entry': '最后一项之后不能有逗号',
  'the comment is not closed': '注释未闭合',

  // Rows and warnings of an import or a clone.
  'not valid %s: %s': '不是有效的 {1}：{2:detail}',
  'it exists and is different. Choose the policy overwrite or skip': '已存在且内容不同，请选择覆盖或跳过',
  'it exists, and you may not read it. Choose the policy overwrite or skip': '已存在，但你没有读权限，请选择覆盖或跳过',
  '%s is blank: give it a value': '{1:word}不能为空',
  '%s is %s: it must consist of ASCII letters, digits and the signs _ - . :': '{1:word}只能包含英文字母、数字和 `_ - . :`',
  '%s has %s: the limit is %s. Shorten it': '{1:word}超过上限 {3}，请缩减',
  'content has %s: the limit is %s. Divide it into several configurations': '配置内容超过 {2} 字节的上限，请拆分为多个配置',
  '%s is not UTF-8: line %s has another encoding, %s': '{1} 的第 {2} 行不是 UTF-8 编码（可能是 GBK），请另存为 UTF-8',
  '%s has more than %s bytes, which is the limit. Divide it': '{1} 超过 {2} 字节的上限，请拆分',
  'type is %s: it must be one of %s. Correct it in .metadata.yml': '格式 {1} 无效，请在 `.metadata.yml` 中改为 `{2}` 之一',
  'the import has this configuration twice: remove one of them': '该配置出现了两次，请删除其中一个',
  'the configuration has changed since it was read: read it again, and repeat the change': '配置已被修改，请重新预览',
  'the configurations of all applications %s': '配置的存储配额已用完',
  'no leader: persistent data takes no writes%s': '集群没有主节点，未写入',
  'outcome unknown: the write may still take effect%s': '结果未知，写入仍可能生效',
  'no role of this user allows the request: %s': '没有权限，请联系管理员',
  'its path leaves the zip': '路径指向压缩包之外',
  'it is a link or a device': '是链接或设备文件',
  'it is a directory within a group': '是分组下的子目录',
  'it is no regular file': '不是普通文件',
  'its name is ignored': '此类文件名会被忽略',
  'it is outside the directory that has the metadata': '不在元数据所在的目录中',
  'it is metadata, but not that of this set': '是其他导出包的元数据',
  'it is in a directory within a group': '位于分组下的子目录中',
  'it is not in the directory of a group': '不在任何分组的目录中',
  'it is a MySQL dump. To publish the configurations in it, name that file itself, unpacked': '这是 MySQL 转储，请解压后单独导入',
  '%s has no item for it': '{1} 中没有对应的条目',
  '%s has an item for it, but there is no such file': '{1} 中有对应的条目，但文件不存在',
  '%s has the unknown key %s, which is ignored': '已忽略 {1} 中的未知字段 {2}',
  'files of other groups than %s are left out: %s': '已略过 {2} 个不属于分组 {1} 的文件',
  'the zip has no metadata and only the directory %s, which would become a new group but may be just the directory that was packed%s':
    '压缩包没有元数据，且只有目录 {1}，它将成为新的分组。如果它只是打包时的目录，请在“分组”中填写这些文件所属的分组',
  'the dump was made with --where, so it may lack configurations': '该转储是用 `--where` 生成的，可能缺少部分配置',
  'the column md5 does not match %s, which seems to have lost characters or backslashes. Check it%s':
    '{1} 的 `md5` 列与内容不符，内容可能丢失了字符或反斜杠。请检查该配置及转储中的其他配置，或使用 `--default-character-set=utf8mb4` 重新转储',
  "%s has two contents, in the namespaces '' and public: line %s is used, and line %s is not":
    '{1} 在空命名空间和 public 中各有一份内容：采用第 {2} 行，忽略第 {3} 行',
  'the other namespaces of the dump are left out: %s': '已略过转储中的其他命名空间：{1}',
  'no answer from %s, so the listeners there are not counted': '节点 {1} 未应答，其监听者未计入',
  'the files of the directory %s are read as the group %s': '目录 {1} 中的文件将归入分组 {2}',
  'the directory %s of the zip is read as the parent of the groups, not as a group':
    '目录 {1} 被视为各分组的上级目录，而不是分组',
  'the history no longer has its previous version %s': '历史版本中已没有此前的版本 {1}',
  'it was removed since': '此后已被删除',
  'it has changed since, and is at version %s': '此后已被修改，当前为版本 {1}',
  'it has a gray release, which its removal would stop': '存在灰度发布，删除会将其终止',
  'the gray releases of %s stay stopped: %s. The history has their contents':
    '{1} 的灰度发布不会恢复：{2}。其内容可在历史版本中查看',
  '%s of its %s configurations are unknown: the batch has not written them, their history no longer has it, or you may not read them':
    '{2} 个配置中有 {1} 个情况未知：未被写入、历史版本已不再保留，或你无权查看',
}

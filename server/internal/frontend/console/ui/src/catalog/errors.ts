/** English and Chinese. A single text is the Chinese: the English of the server then fits the console. */
export type Wording = string | [en: string, zh: string]

const lastAdministrator: Wording = [
  'This is the last administrator. Make another user an administrator first.',
  '这是最后一个管理员，请先将其他用户设为管理员。',
]

/** The names that the console has for the fields of requests. */
export const fields: Record<string, [en: string, zh: string]> = {
  '': ['The value', '内容'],
  app: ['The application', '应用名'],
  application: ['The application', '应用名'],
  approvalExcept: ['The list of excepted groups', '免审批的分组'],
  approvers: ['The role of the approvers', '审批角色'],
  emergency: ['The reason', '原因'],
  address: ['The address', '地址'],
  cluster: ['The cluster', '集群名'],
  content: ['The content', '配置内容'],
  dataId: ['The Data ID', 'Data ID '],
  description: ['The description', '描述'],
  group: ['The group', '分组'],
  ip: ['The IP address', 'IP 地址'],
  metadata: ['The metadata', '元数据'],
  name: ['The name', '名称'],
  namespace: ['The namespace ID', '命名空间 ID '],
  note: ['The note', '变更说明'],
  password: ['The password', '密码'],
  q: ['The search text', '搜索内容'],
  role: ['The role', '角色'],
  service: ['The service name', '服务名'],
  tag: ['The tag', '标签'],
  tags: ['The list of tags', '标签'],
  text: ['The search text', '搜索内容'],
  username: ['The user', '用户'],
}

const subject = '{name}[ {value}]'
const only = (en: string, zh: string): Wording => [`${subject} may have only ${en}.`, `${subject}只能包含${zh}。`]
const range = (en: string, zh: string, from: string | number, to: string | number): Wording => [
  `${en} must be a number from ${from} to ${to}.`,
  `${zh}必须是 ${from} 到 ${to} 之间的数字。`,
]
const full = (en: string, zh: string): Wording => [
  `${en}. Remove what is not needed, or ask the operator of the cluster to raise the limit.`,
  `${zh}。请删除不再需要的内容，或联系集群运维人员调高上限。`,
]
const nameSigns = only('ASCII letters, digits and `_ - . :`', '英文字母、数字和 `_ - . :`')
const accountName = (en: string, zh: string): Wording => [
  `${en} has 1 to 128 characters, without spaces, colons and slashes, and is neither \`.\` nor \`..\`.`,
  `${zh}须为 1 到 128 个字符，不能包含空格、冒号和斜杠，也不能是 \`.\` 或 \`..\`。`,
]
const logInAgain: Wording = ['Your session has ended. Log in again.', '登录已失效，请重新登录。']
const changed: Wording = [
  'The configuration has changed in the meantime. Look at its present version, and repeat your change.',
  '配置已被他人修改。请查看最新版本后重新操作。',
]

/**
 * The sentences for errors. A cause is the reason of an error, or its code if it has none. The first of these keys
 * that exists is used: "ROUTE cause.field", "ROUTE cause", "cause.field", "cause", and the code.
 */
export const errors: Record<string, Wording> = {
  // Codes.
  invalid: '请检查输入的{name}，修改后重试。',
  unauthenticated: logInAgain,
  forbidden: [
    'None of your roles allows this. Ask an administrator for the permission.',
    '你的角色无权执行此操作，请联系管理员授权。',
  ],
  'not-found': '所请求的内容不存在，可能已被删除。',
  'wrong-method': ['This node may run another version. Reload the page.', '该节点的版本可能不同，请刷新页面。'],
  conflict: '此操作与当前状态或其他输入冲突，请确认最新状态后重试。',
  limit: '请求超出了上限，请减少数量或分批操作。',
  'approval-required': [
    'Nothing was written. Changes in this namespace must be proposed with a note, and approved by a second person.',
    '未写入任何内容。此命名空间中的变更须填写说明并提交审批，由另一人批准后发布。',
  ],
  internal: ['Try again. If this remains, look at the log of the node.', '请重试；若问题仍然存在，请查看节点日志。'],
  unavailable: [
    'The node is starting or busy, or cannot reach another node. Try again in a moment.',
    '节点正在启动、过于繁忙，或无法连接其他节点。请稍后重试。',
  ],
  redirected: [
    '{text}; let the proxy forward it, or open the console at that address',
    '请让代理直接转发请求，或改用重定向后的地址打开控制台。',
  ],

  // Reasons.
  'credentials.oldPassword': ['The current password is wrong.', '当前密码错误。'],
  credentials: ['The name or the password is wrong, or the user is disabled.', '用户名或密码错误，或该用户已被禁用。'],
  'login-limit': [
    'Too many wrong passwords came from your address, so this login was not checked. Try again in a minute.',
    '来自你所在地址的密码错误次数过多，本次登录未被校验。请一分钟后重试。',
  ],
  'token-invalid': logInAgain,
  'token-expired': logInAgain,
  'token-foreign': logInAgain,
  unbound: [
    'No binding gives you a role. Ask an administrator to bind one to your group or your subject.',
    '没有任何绑定授予你角色。请联系管理员为你的用户组或主体标识绑定角色。',
  ],
  'provider-refused': [
    'The identity provider has refused the login, or its reply is not valid. Try again; an administrator can see each step with `rollcall auth test`.',
    '身份提供方拒绝了登录，或其应答无效。请重试；管理员可通过 `rollcall auth test` 查看每个步骤。',
  ],
  'provider-down': [
    'The identity provider is unavailable. Try again later, or log in as a local user. The log of the node has the cause.',
    '身份提供方暂时不可用。请稍后重试，或使用本地用户登录。具体原因见节点日志。',
  ],
  unexpected: [
    'This node does not know a part of the request. It may run another version: reload the page.',
    '该节点无法识别请求中的部分内容，其版本可能不同。请刷新页面。',
  ],
  syntax: [
    'The content has a syntax error[ at line {line}, column {column}]. Correct it, or choose another format.',
    '配置内容[第 {line} 行第 {column} 列]有语法错误。请修正，或改用其他格式。',
  ],
  encoding: [
    'The file[ {value}] is not UTF-8 text; it may be GBK. Save it as UTF-8 and try again, or skip the files that cannot be published.',
    '文件{value}不是 UTF-8 文本，可能是 GBK 编码。请另存为 UTF-8 后重试，或跳过无法发布的文件。',
  ],
  'anonymous-clients': [
    'Clients without credentials use this node, and the first user locks them out. Give them credentials, or confirm that you accept this.',
    '有客户端正在匿名访问此节点，创建第一个用户后它们将被拒绝。请先为其配置凭据，或确认接受此影响。',
  ],
  copy: [
    'These instances are copies from another registry. Drain or change them where they are registered.',
    '这些实例是其他注册中心的副本，请到源注册中心摘流或修改。',
  ],
  needed: [
    'Nothing was changed, because callers need an instance[: {value}]. Start another one, or drain the failing ones first.',
    '未做任何修改，因为调用方需要实例{value}。请先启动其他实例，或先摘流故障实例。',
  ],
  'needed.address': [
    'Its callers have come to need {value}, so it stays in traffic.',
    '调用方现在需要{value}，因此它仍保持接收流量。',
  ],
  'conflict.ifDrainedSince': [
    'Somebody has ended or changed this drain in the meantime, so nothing was saved.',
    '该摘流在此期间已被他人结束或修改，因此未保存。',
  ],
  'POST instances/steps unknown.address': [
    'The instance {value} is no longer registered. Select the others, and try again.',
    '实例{value}已不在注册表中。请选择其余实例后重试。',
  ],
  partial: '变更只完成了一部分，已完成的内容见技术详情。请检查当前状态后重试。',
  'partial.approvers': [
    'The change of the namespace is stored, but not that of its approval. Check the list, and repeat the rest.',
    '命名空间的变更已保存，但其审批设置未能更改。请检查列表后重试其余部分。',
  ],
  'partial.stops': [
    'The new gray release is published, but {value} may still run. Stop it in the list of gray releases.',
    '新的灰度已发布，但{value}可能仍在进行。请在灰度列表中停止它。',
  ],
  skipped: '因其他项失败，此项未写入。',
  'node-unreachable': [
    'The node {value} is down or cannot be reached. Start or reconnect it, and try again.',
    '节点{value}已宕机或无法连通。请启动该节点或恢复其网络连接后重试。',
  ],
  'node-outdated': [
    'The node {value} runs an older release, which other nodes cannot drain. Open its own console, or upgrade it.',
    '节点{value}运行的是旧版本，无法从其他节点对其摘流。请打开该节点自己的控制台，或先升级它。',
  ],
  'unknown-outcome': [
    'The cluster has not confirmed the change in time, but it may still take effect. Check the result before you repeat it.',
    '集群未能及时确认，但变更仍可能生效。请先确认结果，再决定是否重试。',
  ],
  'no-leader': [
    'The cluster has no leader, because an election is under way or too few nodes answer. The page Nodes shows their state.',
    '集群当前没有主节点：正在选举，或应答的节点不足多数派。可在“节点”页查看状态。',
  ],
  'read-only': [
    'A node cannot write to its disk, which may be full. The page Nodes shows its state.',
    '节点无法写入磁盘，磁盘可能已满。可在“节点”页查看状态。',
  ],
  required: '{name}不能为空。',
  length: ['{name} is too long[: the limit is {limit}]. Shorten it.', '{name}过长[，上限为 {limit}]，请缩短。'],
  count: ['{name} has too many entries[: the limit is {limit}].', '{name}数量过多[，上限为 {limit} 个]。'],
  quota: full('A quota of the cluster is used up', '集群的配额已用完'),
  characters: `${subject}包含不允许的字符。`,
  blanks: [`${subject} must have no spaces around it.`, `${subject}前后不能有空格。`],
  number: `${subject}必须是数字。`,
  range: `${subject}超出允许的范围[，上限为 {limit}]。`,
  format: `${subject}格式不正确。`,
  unknown: '所请求的内容不存在，可能已被删除。请检查名称、分组和命名空间。',
  empty: '该服务没有实例。',
  exists: [`${subject} exists already. Choose another one.`, `${subject}已存在，请换一个。`],
  reserved: `${subject}由服务端或其他客户端管理，不能在此修改。`,
  switch: `开关 {name} 的值无效：布尔值为 \`true\` 或 \`false\`，时长为正整数毫秒，次数为 1 到 1000。`,
  'no-effect': '开关 {name} 在 Rollcall 中不起作用，无需设置。',

  // Names.
  'characters.namespace': only('ASCII letters, digits, `_` and `-`', '英文字母、数字、`_` 和 `-`'),
  'characters.group': nameSigns,
  'characters.dataId': nameSigns,
  'characters.cluster': only('ASCII letters, digits and `-`', '英文字母、数字和 `-`'),
  'characters.name': [`${subject} must have none of \`@#$%^&*\`.`, `${subject}不能包含 \`@#$%^&*\`。`],
  'characters.service': [
    `${subject} must have no white space, Chinese characters or \`@@\`, and must not begin with \`@\`.`,
    `${subject}不能包含空白字符、汉字或 \`@@\`，也不能以 \`@\` 开头。`,
  ],
  'unknown.namespace': [
    'Nothing was changed, because the namespace does not exist. Check its ID, or create it first.',
    '该命名空间不存在，未做任何更改。请检查命名空间 ID，或先创建它。',
  ],
  'reserved.namespace': ['The default namespace exists already. Choose another ID.', '默认命名空间已存在，请换一个 ID。'],
  'DELETE namespaces conflict': [
    'The namespace is in use. Remove its services and configurations first.',
    '该命名空间仍在使用中，请先删除其中的服务和配置。',
  ],
  'unknown.approvers': [`${subject} does not exist.`, `${subject}不存在。`],
  'DELETE namespaces conflict.namespace': ['The default namespace cannot be removed.', '默认命名空间不能删除。'],

  // Services and instances.
  'range.weight': range('The weight', '权重', 0, 10000),
  'range.port': range('The port', '端口', 0, 65535),
  'range.protectThreshold': range('The protection threshold', '保护阈值', 0, 1),
  'format.ip': [`${subject} is neither an IP address nor a host name.`, `${subject}既不是有效的 IP，也不是主机名。`],
  'invalid.address': ['Write the address as `10.0.0.7:8080`.', '地址的格式应为 `10.0.0.7:8080`。'],
  'invalid.selector': [
    'Write conditions as `key=value`, `key!=value`, `key` or `!key`, with ASCII commas between them.',
    '条件的格式为 `key=value`、`key!=value`、`key` 或 `!key`，多个条件用英文逗号分隔。',
  ],
  'invalid.reason': ['The reason is too long. Shorten it.', '原因过长，请缩短。'],
  'length.metadata': [
    'The keys and values of the metadata may have {limit} characters together. Shorten or remove some.',
    '元数据的键和值合计不能超过 {limit} 个字符，请缩短或删除部分内容。',
  ],
  'conflict.preserved.heart.beat.interval': '元数据中的心跳间隔不能大于心跳超时和删除超时。',
  'conflict.ephemeral': [
    'A service cannot have both ephemeral and persistent instances. Register the other kind, or use another service.',
    '同一服务不能同时包含临时实例和持久化实例。请改用另一种类型，或注册到其他服务。',
  ],
  'conflict.healthy': [
    'The health can be set only for a persistent instance without a health check. Turn the check off, or disable the instance.',
    '只有未开启健康检查的持久化实例才能人工设置健康状态。请先关闭健康检查，或将实例下线。',
  ],
  'conflict.metadata': [
    'The metadata key[ {value}] cannot be removed, because the client publishes it. Set another value, or change the client.',
    '元数据[ {value}]由客户端发布，无法删除。请改为其他值，或修改客户端。',
  ],
  'conflict.expiresInMs': [
    'This change cannot expire[, because it removes the registered metadata key {value}]. Make it without an end.',
    '此修改不能设置有效期[：它会删除注册时的元数据 {value}]。请去掉有效期后重试。',
  ],
  'reserved.healthy': [
    'The client of an ephemeral instance decides on its health.',
    '临时实例的健康状态由其客户端决定，不能人工设置。',
  ],
  'DELETE service conflict': ['The service still has instances. Deregister them first.', '该服务仍有实例，请先注销这些实例。'],
  'quota.service': full('The namespace has as many services as it may', '该命名空间的服务数已达上限'),
  'quota.ip': full('The namespace has as many instances as it may', '该命名空间的实例数已达上限'),
  'quota.metadata': full('The namespace has as much metadata as it may', '该命名空间的元数据总量已达上限'),
  'quota.namespace': full('The cluster has as many namespaces as it may', '命名空间的数量已达上限'),

  // Health checks.
  'check-fails': [
    'Every instance in traffic fails this check, so it was not saved.',
    '所有接收流量的实例都未通过该检查，因此未保存。',
  ],
  'PATCH checks/settings invalid.port': '检查端口必须是 1 到 65535 之间的数字；MySQL 检查固定使用实例的端口。',
  'invalid.interval': '检查间隔必须在 500 毫秒到 10 分钟之间。',
  'invalid.timeout': '超时时间必须在 100 毫秒到 30 秒之间。',
  'invalid.rise': '健康所需成功次数必须在 1 到 100 之间。',
  'invalid.fall': '不健康所需失败次数必须在 1 到 100 之间。',
  'invalid.expectedCode': '期望的状态码必须在 100 到 599 之间，且只适用于 HTTP 检查。',
  'invalid.path': '路径必须是合法的 URL 路径（`%` 写作 `%25`），且只适用于 HTTP 检查。',
  'invalid.headers': '每个请求头的格式应为 `名称:值`，例如 `Accept:text/plain`。',
  'invalid.verify': '校验证书需要先开启 TLS。',
  'POST checks/probe conflict': '只有开启了健康检查的持久化实例才能探测。',

  // Configurations.
  'required.content': [
    'The content is blank. Write some, or remove the configuration.',
    '配置内容不能为空。如不再需要，请删除该配置。',
  ],
  'invalid.content': ['The content is too large. Divide it into several configurations.', '配置内容过大，请拆分为多个配置。'],
  'quota.content': full('The space for configurations is used up', '配置的存储配额已用完'),
  harm: [
    'This gray release has harmed a recipient, so it was not promoted. The list of gray releases shows the evidence.',
    '该灰度发布已对某个接收者造成损害，因此未转为正式发布。具体证据见灰度发布列表。',
  ],
  unseen: [
    'Version {value} was published in the meantime, and this would discard it. Nothing was changed.',
    '期间已发布版本 {value}，此操作会将其覆盖，因此未做任何修改。',
  ],
  'POST snapshot conflict.plan': '预览之后数据已发生变化，因此未执行恢复。请查看新的预览后再确认。',
  'PATCH config conflict': changed,
  'DELETE config conflict': changed,
  'POST config/restore conflict': changed,
  'PUT config/release conflict': changed,
  'GET config/release/match required.percent': [
    'This configuration has no listener. Select its clients by an address, a tag or labels.',
    '该配置没有监听者。请按地址、Tag 或标签选择客户端。',
  ],
  'GET config/release/match conflict.percent': [
    'The live gray release already has a larger share. Choose a larger one, or stop the release first.',
    '当前灰度发布的比例已经更大。请选择更大的比例，或先停止该灰度。',
  ],
  'POST config/release/promote conflict': changed,
  'count.releases': [
    'A configuration can have {limit} gray releases. Stop one first.',
    '一个配置最多有 {limit} 个灰度发布，请先停止其中一个。',
  ],
  'required.rule': ['Name the addresses, the labels or the tag of the gray release.', '请填写灰度发布的地址或标签。'],
  'format.rule.addresses': [
    '[{value} cannot be used. ]Write addresses as `10.0.0.7` and networks by their first address, as `10.0.0.0/24`, without ports and with ASCII commas between them.',
    '[无法使用{value}。]地址的格式为 `10.0.0.7`，网段须写起始地址，如 `10.0.0.0/24`；不带端口，多个之间用英文逗号分隔。',
  ],
  'format.rule.labels': ['Separate the labels with ASCII commas.', '多个标签之间请用英文逗号分隔。'],
  'conflict.rule.labels': [
    'A client must have all labels, so each key can occur only once.',
    '客户端须同时具有所有标签，因此每个键只能出现一次。',
  ],
  'invalid.labels': [
    'Write each label as `key=value`, without spaces.',
    '标签的格式为 `key=value`，键和值都不能为空，也不能包含空格。',
  ],
  'conflict.as': [
    'A copy needs another Data ID, group or namespace than its original.',
    '副本的 Data ID、分组或命名空间须与源配置不同。',
  ],
  'POST configs/undo not-found': [
    'The history no longer has this change, or you may not read its configurations.',
    '历史版本中已没有此变更，或你无权查看其中的配置。',
  ],
  'POST configs/import format.body': [
    'The file is no zip or MySQL dump, or it is damaged or has a password. Export or pack it again.',
    '该文件不是 zip 压缩包或 MySQL 转储，或者已损坏、设有密码。请重新导出或打包。',
  ],
  'POST configs/import required.body': [
    'The file has no configuration, or none in the chosen group or namespace. In a zip, each one is a file `GROUP/DATA_ID`.',
    '该文件中没有配置，或没有属于所选分组、命名空间的配置。压缩包中的每个配置应存放为 `分组/Data ID`。',
  ],
  'POST configs/import syntax.body': [
    'The metadata of the zip is not valid. Correct it, or export again.',
    '压缩包中的元数据文件无效，请修正或重新导出。',
  ],
  'POST configs/import conflict.body': [
    'The file has a configuration twice. Remove one.',
    '该文件中有重复的配置，请删除其中一个。',
  ],
  'POST configs/import limit': [
    'The upload or one of its files is too large, or it has too many. Divide it.',
    '压缩包或其中的文件过大，或文件过多，请拆分后导入。',
  ],

  // Proposals.
  'GET proposal unknown': [
    'There is no such proposal. A proposal is deleted after 7 days.',
    '该申请不存在。变更申请在 7 天后删除。',
  ],
  'GET proposal forbidden': '你无权查看该申请中的全部配置。',
  'conflict.propose': [
    'Nothing was written. Changes in this namespace no longer need approval.',
    '未写入任何内容。此命名空间中的变更已无需审批。',
  ],
  'count.propose': '一个申请最多包含 500 项变更，每人最多有 20 个待审批的申请。请拆分变更，或撤回不再需要的申请。',
  'POST proposal/approve conflict': '无法批准：该申请已被驳回或撤回，其中的配置已有新版本，或申请人已失去写权限。',
  'POST proposal/approve forbidden': '批准需要审批角色，以及其中所有配置的读写权限。',
  'POST proposal/reject conflict': '该申请已被批准，无法驳回或撤回。',

  // Users, roles and tokens.
  'invalid.username': accountName('The name of a user', '用户名'),
  'invalid.application': accountName('The name of an application', '应用名'),
  'invalid.role': accountName('The name of a role', '角色名'),
  'DELETE roles/{role} invalid.role': ['A built-in role cannot be removed.', '内置角色不能删除。'],
  'PUT users/{user} conflict.username': [
    'This application has tokens, which would outlast each change of its password. Delete its tokens first, or add another user.',
    '该应用仍有令牌，而修改密码不会使令牌失效。请先删除其令牌，或新建其他用户。',
  ],
  'POST user partial': ['The application was created, but not its token. Try again.', '应用已创建，但令牌未创建成功。请重试。'],
  'unknown.username': [`${subject} does not exist.`, `${subject}不存在。`],
  'unknown.role': [`${subject} does not exist. Create it first.`, `${subject}不存在，请先创建。`],
  'exists.role': [`The user has the role[ {value}] already.`, '该用户已拥有角色{value}。'],
  'reserved.username': lastAdministrator,
  'DELETE secrets/{id} reserved': lastAdministrator,
  'DELETE binding reserved': lastAdministrator,
  'POST secrets reserved': [
    'Only an enabled application can get a token. This name is that of a disabled one, or of a user with a password.',
    '只有已启用的应用才能获得令牌。该名称属于已禁用的应用，或属于使用密码登录的用户。',
  ],
  'DELETE roles/{role} reserved': [
    'The members of this role approve the changes of a namespace. Choose other approvers there first.',
    '该角色的成员负责审批某个命名空间的变更，请先为该命名空间选择其他审批角色。',
  ],
  'removal-pending': [
    'These nodes may still grant the access: {value}. Bring them back, or stop them.',
    '以下节点可能仍会放行：{value}。请恢复或停止这些节点。',
  ],
  'PUT roles/{role} invalid.resource': [
    'Use the ID of the namespace, not its name. An ID has up to 64 ASCII letters, digits, `_` and `-`, and no spaces.',
    '请使用命名空间的 ID，而不是名称。ID 最多 64 个字符，只能包含 ASCII 字母、数字、`_` 和 `-`，不能有空格。',
  ],
  'invalid.password': [
    'A password has at least 10 characters, 6 of them different, and at most 72 bytes. It must not contain the name of the user, ' +
      'or a common word such as `password`, `admin`, `nacos` or `12345`.',
    '密码至少 10 个字符（其中至少 6 个互不相同），最多 72 字节；不能包含用户名，也不能包含 `password`、`admin`、`nacos`、`12345` 等常见词。',
  ],
  'invalid.resource': [
    'Write the resource as `NAMESPACE:GROUP:naming/SERVICE` or `NAMESPACE:*:ai/NAME`, with `*` for any text, such as `shop:*:*`.',
    '资源的格式为 `命名空间:分组:naming/服务名` 或 `命名空间:*:ai/名称`，`*` 表示任意文本，例如 `shop:*:*`。',
  ],
  'DELETE secrets/{id} invalid.id': ['The token no longer exists.', '该令牌已不存在。'],

  // Providers and bindings.
  'unknown.provider': [
    'This node has no such identity provider[: {value}]. Check the name, and `--providers-file` on each node.',
    '本节点未配置身份提供方{value}。请检查名称，以及各节点的 `--providers-file`。',
  ],
  'PUT binding invalid.group': [
    'A group has at most 512 bytes, no spaces around it, no control characters and no `*`, and is not a whole DN. Bind each group.',
    '用户组最多 512 字节，前后不能有空格，不能包含控制字符或 `*`，也不能是完整的 DN。请逐个绑定用户组。',
  ],
  'invalid.subject': [
    'A subject has at most 512 bytes, no spaces around it, no control characters, and no provider as its prefix.',
    '主体标识最多 512 字节，前后不能有空格，不能包含控制字符，也不能带提供方前缀。',
  ],
  'PUT binding invalid.role': [
    'The role has as many bindings as it may. Bind a group, or subjects with `*`.',
    '该角色的绑定数已达上限。请改为绑定用户组，或用 `*` 匹配多个主体。',
  ],
  'unknown.binding': ['The role no longer has this binding.', '该角色已没有此绑定。'],
  'invalid.identity': [
    'Write the identity as `PROVIDER/NAME` or `PROVIDER/SUBJECT`, without `*`.',
    '外部身份的格式为 `提供方/名称` 或 `提供方/主体标识`，不能包含 `*`。',
  ],

  // Switches, backups and nodes.
  'range.pushCacheMillis': '该值不能小于 10000 毫秒。',
  'range.min': '`min` 不能小于 500 毫秒。',
  'range.max': '`max` 不能小于 3000 毫秒。',
  'range.factor': '`factor` 必须在 0 到 1 之间。',
  'invalid.min': '`min` 不能大于 `max`。',
  'format.limitedUrlMap': '格式应为 `/path:503,/other:429`，状态码在 200 到 599 之间。',
  'switch.overriddenServerStatus': '该值只能是 `UP`、`DOWN`、`STARTING`、`PAUSED`、`WRITE_ONLY`、`READ_ONLY` 或 `null`。',
  'invalid.snapshot': [
    'The file is no backup, is damaged, or comes from a newer version. If it is compressed or encrypted, unpack it first.',
    '该文件不是备份、已损坏，或来自更新的版本。如果文件经过压缩或加密，请先解开。',
  ],
  'required.snapshot': [
    'The backup is encrypted with another secret, so nothing was restored. Give its secret, or leave out what is encrypted.',
    '该备份使用其他密钥加密，未恢复任何数据。请提供对应的密钥，或略过加密的内容。',
  ],
  'invalid.secret-file': [
    'This is not a valid secret. Give the secret file of the cluster that made the backup.',
    '密钥无效，请提供生成该备份的集群的密钥文件。',
  ],
  'DELETE nodes/{node} invalid.node': '该节点仍在运行，移除后会被重新加入。请先停止它。',
  'conflict.node': [
    'A standalone node cannot be drained: its clients have no other node.',
    '单机节点无法摘流：没有其他节点可以接管其客户端。',
  ],
  'POST leave conflict': [
    'This node is standalone, or the others would have no quorum without it. Start or remove dead nodes first.',
    '该节点为单机运行，或退出后其余节点不足多数派。请先启动或移除已宕机的节点。',
  ],
  'unknown.node': ['The node is no longer a member of the cluster.', '该节点已不是集群成员。'],
}

/** Replaces the sentence about an unknown outcome if the request has only read. */
export const slowRead: Wording = ['The cluster has not answered in time. Try again.', '集群未能及时应答，请重试。']

/** For an import or a clone that has an outcome for each configuration. */
export const outcomes: Wording = [
  'Some configurations were refused or have failed. The list shows which ones, and what was written.',
  '部分配置被拒绝或写入失败，具体原因和已写入的内容见列表。',
]

import { cli, curl } from '../../kit/commands'
import { Badge, Status, Text, useNow } from '../../kit/display'
import { Card, Page } from '../../kit/layout'
import { Obstacles } from '../../kit/obstacles'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { duration, number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { useOutdated } from '../../lib/session'
import type { NodeState, Overview, Problem } from '../../lib/types.gen'
import { useOverview } from '../overview/count'
import { isAboutNodes, ProblemCards } from '../overview/problems'
import { titles } from '../overview/words'
import { NodeActions } from './actions'
import { answers, copyOf, differ, faultsOf, useNodes } from './agreement'

const t = messages({
  title: ['Nodes', '节点'],
  mayFail: [
    (n: number) => `Persistent writes continue if ${n === 1 ? '1 node fails' : `${n} nodes fail`}`,
    (n) => `${n} 个节点故障时，持久化写入仍可继续`,
  ],
  noneMayFail: ['Persistent writes stop if a voting node fails', '任一投票节点故障都会中断持久化写入'],
  stopped: ['Persistent writes have stopped', '持久化写入已中断'],
  self: ['this one', '当前'],
  role: ['Role', '角色'],
  leader: ['Leader', '主节点'],
  follower: ['Follower', '从节点'],
  candidate: ['Candidate', '候选节点'],
  noVote: ['no vote', '无投票权'],
  ready: ['Ready', '就绪'],
  notReady: ['Not ready', '未就绪'],
  draining: ['Draining', '摘流中'],
  safe: ['Safe to stop', '可以安全停止'],
  silent: ['No answer', '无应答'],
  clients: ['Clients', '客户端'],
  disk: ['Disk', '磁盘'],
  writable: ['Writable', '可写'],
  readOnly: ['Read-only', '只读'],
  version: ['Version', '版本'],
  copies: ['Does each node have the data of the others?', '各节点的副本是否一致？'],
  persistent: ['Persistent data', '持久化数据'],
  of: [(node: string) => `Instances of ${node}`, (node) => `${node} 的实例`],
  own: ['Own', '本节点'],
  equal: ['Equal', '一致'],
  changing: ['Following', '同步中'],
  unknown: ['Unknown', '未知'],
  differs: [
    (n: number, age: string) => `${n ? `${number(n)} differ` : 'Differs'} for ${age}`,
    (n, age) => `${n ? `${number(n)} 个` : ''}不一致已 ${age}`,
  ],
  behind: [(n: string) => `${n} entries behind`, (n) => `落后 ${n} 条日志`],
})

export function NodesPage() {
  const nodes = useNodes()
  const overview = useOverview({ every: 3000 }).data
  const outdated = useOutdated()
  const clustered = !!nodes && nodes.length > 1
  const known = (cell: (n: NodeState) => string) => (n: NodeState) => (answers(n) && !outdated ? cell(n) : '–')
  return (
    <Page
      title={t.title}
      about={clustered && !outdated && overview && <Tolerance of={overview} />}
      commands={[cli(['node', 'list']), cli(['node', 'compare']), curl('nodes')]}
    >
      <ProblemCards of={overview?.problems?.filter(isAboutNodes) ?? []} />
      <Card flush>
        <Table
          label={t.title}
          rows={nodes}
          rowKey={(n) => n.name}
          empty={<p class="loading">{common.loading}</p>}
          columns={[
            {
              title: common.node,
              cell: (n) => (
                <span class="row">
                  <strong>
                    <Text>{n.name}</Text>
                  </strong>
                  {n.self && clustered && <Badge>{t.self}</Badge>}
                </span>
              ),
            },
            {
              title: common.state,
              cell: (n) => (outdated ? <Status tone="idle">{t.unknown}</Status> : <NodeStatus of={n} />),
              watch: (n) => `${answers(n)} ${n.ready} ${n.safeToStop}`,
            },
            { title: t.role, cell: known((n) => translate(t, n.role) + (n.voter ? '' : `, ${t.noVote}`)), watch: (n) => n.role },
            { title: common.address, phone: 'hide', cell: (n) => <Text mono>{n.address || n.lastAddress || '–'}</Text> },
            {
              title: t.clients,
              kind: 'number',
              cell: known((n) => number(n.connections + (n.moving ?? 0))),
              watch: (n) => n.connections,
            },
            { title: t.disk, phone: 'hide', cell: known((n) => (n.readOnly ? t.readOnly : t.writable)) },
            { title: t.version, phone: 'hide', cell: (n) => <Text>{n.version}</Text> },
            { title: common.actions, kind: 'actions', cell: (n) => <NodeActions node={n} all={nodes ?? []} /> },
          ]}
        />
      </Card>
      {clustered && !outdated && <Copies of={nodes} problems={overview?.problems ?? []} />}
    </Page>
  )
}

function Tolerance({ of: { problems, mayFail } }: { of: Partial<Overview> }) {
  if (problems?.some((p) => /^no-(quorum|leader|writable-quorum)$/.test(p.code))) return <Status tone="bad">{t.stopped}</Status>
  return <>{mayFail ? t.mayFail(mayFail) : t.noneMayFail}</>
}

/** The cards above the table describe the faults. */
function NodeStatus({ of: node }: { of: NodeState }) {
  if (!answers(node)) return <Status tone="bad">{t.silent}</Status>
  const faults = faultsOf(node)
  const others = faults.filter((code) => code !== 'node-not-ready').map((code) => translate(titles, code))
  return (
    <>
      {node.draining ? (
        <Status tone={node.safeToStop ? 'good' : 'warn'}>{node.safeToStop ? t.safe : t.draining}</Status>
      ) : (
        <Status tone={faults.length ? 'warn' : 'good'}>{node.ready ? t.ready : t.notReady}</Status>
      )}
      {node.draining && (
        <div class="muted">
          <Obstacles of={node.obstacles} />
        </div>
      )}
      {others.length > 0 && <div class="muted">{others.join(' · ')}</div>}
    </>
  )
}

/** Shows which node lacks which data, and nothing while the nodes agree. */
function Copies({ of: nodes, problems }: { of: NodeState[]; problems: Problem[] }) {
  const now = useNow()
  if (!differ(nodes, now) && !problems.some((p) => /^(nodes-disagree|node-lagging)$/.test(p.code))) return null
  const ephemeral = (holder: NodeState, origin: NodeState) => {
    const copy = copyOf(holder, origin, now)
    if (copy.state === 'differs') return <Status tone="warn">{t.differs(copy.instances, duration(now - copy.since))}</Status>
    if (copy.state === 'own')
      return (
        <span class="muted">
          {t.own}: {number((holder.holds ?? []).findLast((r) => r.node === holder.name && !r.gone)?.instances ?? 0)}
        </span>
      )
    return <Status tone={copy.state === 'unknown' ? 'warn' : 'good'}>{t[copy.state]}</Status>
  }
  const persistent = (n: NodeState) =>
    !answers(n) || n.noLeader ? (
      <Status tone="warn">{t.unknown}</Status>
    ) : (
      <Status tone={n.lag ? 'idle' : 'good'}>{n.lag ? t.behind(number(n.lag)) : t.equal}</Status>
    )
  return (
    <Card flush title={t.copies}>
      <Table
        label={t.copies}
        rows={nodes}
        rowKey={(n) => n.name}
        empty={null}
        columns={[
          {
            title: common.node,
            cell: (n) => (
              <strong>
                <Text>{n.name}</Text>
              </strong>
            ),
          },
          { title: t.persistent, phone: 'label', cell: persistent },
          ...nodes.map((origin) => ({
            title: t.of(origin.name),
            phone: 'label' as const,
            cell: (holder: NodeState) => ephemeral(holder, origin),
          })),
        ]}
      />
    </Card>
  )
}

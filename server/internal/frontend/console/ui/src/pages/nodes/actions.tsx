import { useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { Code, cli } from '../../kit/commands'
import { Dialog, FormDialog } from '../../kit/dialog'
import { Notice } from '../../kit/notice'
import { Obstacles } from '../../kit/obstacles'
import { toast, toastFailure } from '../../kit/toast'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { href } from '../../lib/router'
import { may } from '../../lib/session'
import type { NodeState } from '../../lib/types.gen'
import { answers } from './agreement'

const t = messages({
  drain: ['Drain', '摘流'],
  anyway: ['Drain anyway', '仍然摘流'],
  last: ['No other node is ready', '没有其他就绪的节点'],
  lastDrains: [
    'Its clients have no node to move to. New clients may fail to connect, and load balancers that check readiness stop sending requests to the cluster, until a node accepts clients again.',
    '其客户端没有可迁往的节点。在有节点恢复接入之前，新客户端可能无法连接，检查就绪状态的负载均衡器也将停止向集群转发请求。',
  ],
  needed: ['The node cannot be stopped afterwards', '摘流后该节点仍不能停止'],
  undrain: ['Accept clients', '恢复接入'],
  draining: [(node: string) => `${node} is moving its clients to other nodes`, (node) => `${node} 正在把客户端迁往其他节点`],
  accepting: [(node: string) => `${node} accepts clients again`, (node) => `${node} 已恢复接入客户端`],
  leave: ['Leave the cluster', '退出集群'],
  remove: ['Remove', '移除'],
  leaves: [
    (node: string) => `${node} moves its clients away, gives up its vote and ends. This console ends with it.`,
    (node) => `${node} 将迁走客户端、放弃投票权并退出，本控制台也会随之断开。`,
  ],
  removes: [(node: string) => `${node} no longer counts for the quorum.`, (node) => `${node} 将不再计入多数派。`],
  leaving: [(node: string) => `${node} has begun to leave`, (node) => `${node} 已开始退出`],
  removed: [(node: string) => `${node} is removed`, (node) => `已移除 ${node}`],
  majority: [
    (up: number, all: number) => `${up} of the ${all} remaining voters answer.`,
    (up, all) => `剩余 ${all} 个投票节点中有 ${up} 个应答。`,
  ],
  noMajority: [
    'That is no majority, now or afterwards. Start the missing nodes first.',
    '现在或之后无法形成多数派，请先启动缺失的节点。',
  ],
  elsewhere: ['A node leaves by itself. Open its console, or run:', '退出由节点自己执行。请打开该节点的控制台，或运行：'],
  clients: ['Clients', '客户端'],
  events: ['Events', '事件'],
})

const setDrain = (node: string, on: boolean): Promise<void> =>
  call(on ? 'POST node/drain' : 'DELETE node/drain', { node }).then(() =>
    // An undo of "Accept clients" could drain the last ready node without the question.
    on ? toast(t.draining(node), () => setDrain(node, false)) : toast(t.accepting(node)),
  )

export function NodeActions({ node, all }: { node: NodeState; all: NodeState[] }) {
  const [asking, setAsking] = useState(false)
  const [askingDrain, setAskingDrain] = useState(false)
  const last = !all.some((n) => n !== node && answers(n) && n.ready && !n.draining)
  const asks = !node.draining && (last || !!node.obstacles)
  const toggle = () => (asks ? setAskingDrain(true) : setDrain(node.name, !node.draining).catch(toastFailure))
  const changes = all.length > 1 && may('admin')
  const elsewhere = answers(node) && !node.self
  const close = () => setAsking(false)
  return (
    <div class="row">
      {all.length > 1 && may('operator write') && answers(node) && (
        <Button small writes onClick={toggle}>
          {node.draining ? t.undrain : t.drain}
        </Button>
      )}
      <RowMenu of={node.name}>
        {answers(node) && <a href={href('clients', { node: node.name })}>{t.clients}</a>}
        <a href={href('events', { everywhere: true, actor: node.name })}>{t.events}</a>
        {changes && (
          <Button writes kind="danger" onClick={() => setAsking(true)}>
            {answers(node) ? t.leave : t.remove}…
          </Button>
        )}
      </RowMenu>
      {askingDrain && (
        <FormDialog
          danger
          title={`${t.drain}: ${node.name}`}
          action={t.anyway}
          onSubmit={() => setDrain(node.name, true)}
          onClose={() => setAskingDrain(false)}
        >
          <Notice tone="warn" title={last ? t.last : t.needed}>
            {last ? t.lastDrains : <Obstacles of={node.obstacles} />}
          </Notice>
        </FormDialog>
      )}
      {asking && !elsewhere && <Departure node={node} all={all} onClose={close} />}
      {asking && elsewhere && (
        <Dialog title={`${t.leave}: ${node.name}`} onClose={close}>
          <div class="stack">
            <p>{t.elsewhere}</p>
            <Code>{cli(['node', 'leave', node.name])}</Code>
          </div>
        </Dialog>
      )}
    </div>
  )
}

function Departure({ node, all, onClose }: { node: NodeState; all: NodeState[]; onClose: () => void }) {
  const voters = all.filter((n) => n.voter)
  const others = voters.filter((n) => n !== node)
  const hasMajority = (some: NodeState[]) => 2 * some.filter(answers).length > some.length
  const safe = hasMajority(voters) && hasMajority(others)
  const action = node.self ? t.leave : t.remove
  const submit = async () => {
    await (node.self ? call('POST leave', {}) : call('DELETE nodes/{node}', { node: node.name }))
    toast((node.self ? t.leaving : t.removed)(node.name))
  }
  return (
    <FormDialog
      danger
      title={`${action}: ${node.name}`}
      action={action}
      confirmBy={safe ? node.name : undefined}
      disabled={!safe}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{(node.self ? t.leaves : t.removes)(node.name)}</p>
      <Notice tone={safe ? 'info' : 'bad'} title={t.majority(others.filter(answers).length, others.length)}>
        {!safe && t.noMajority}
      </Notice>
    </FormDialog>
  )
}

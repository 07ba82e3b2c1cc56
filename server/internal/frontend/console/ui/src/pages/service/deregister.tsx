import { FormDialog } from '../../kit/dialog'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import type { Instance } from '../../lib/types.gen'
import { deregister, harmOf, who } from './changes'
import { closeDialog } from './dialogs'
import { useDamage } from './guarded'
import { HarmNotice } from './harm'
import { words } from './text'

const t = messages({
  consequence: [
    'This removes the registration and all changes by hand, and cannot be undone.',
    '将删除注册信息和所有人工修改，且无法撤销。',
  ],
  connection: [
    'A client over gRPC does not notice this. Its instance stays away until it reconnects or restarts.',
    'gRPC 客户端不会察觉此操作，其实例在客户端重连或重启之前不会恢复。',
  ],
  heartbeat: [
    'A client over HTTP that still sends heartbeats registers again within seconds.',
    '仍在发送心跳的 HTTP 客户端会在数秒内重新注册。',
  ],
  persistent: ['A persistent instance stays away until somebody registers it again.', '持久化实例在被重新注册之前不会恢复。'],
  copy: ['A link can bring a copy back while its registry has the instance.', '只要源注册中心仍有该实例，同步就可能恢复其副本。'],
  drain: ['To take an instance out of traffic for a while, drain it instead.', '如需暂时停止流量，请改用摘流。'],
})

/** Returns what decides whether an instance comes back. */
function kindOf(i: Instance) {
  if (i.copy) return 'copy'
  if (!i.ephemeral) return 'persistent'
  return i.connection ? 'connection' : 'heartbeat'
}

export function Deregister({ of }: { of: Instance[] }) {
  const { namespace = '', service } = of[0] ?? {}
  const asked = useLoad(who(of), () => harmOf(of), { every: 3000 })
  return (
    <FormDialog
      danger
      disabled={!asked.data && !asked.failure}
      title={`${words.deregister} ${who(of)}`}
      namespace={namespace}
      action={words.deregister}
      damage={useDamage(of)}
      confirmBy={of.length > 10 ? service : undefined}
      onClose={closeDialog}
      onSubmit={() => deregister(of)}
    >
      <HarmNotice asked={asked} of={of} />
      <p>{t.consequence}</p>
      <p>{[...[...new Set(of.map(kindOf))].map((kind) => t[kind]), t.drain].join(' ')}</p>
    </FormDialog>
  )
}

import { Code, cli, curl } from '../../kit/commands'
import { shell } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { defaultGroup } from '../../lib/router'
import type { ServiceName } from '../../lib/types.gen'

const t = messages({
  title: ['Register an instance', '注册实例'],
  how: [
    'Applications register through any Nacos client. To try it, run one of these:',
    '应用可通过任意 Nacos 客户端注册。运行下面任一命令即可试用：',
  ],
})

export { t as registerText }

// Neither a browser nor curl sends heartbeats.
export const forAnHour = { 'preserved.heart.beat.timeout': '3600000', 'preserved.ip.delete.timeout': '3600000' }
export const example = '127.0.0.1:8080'

/** The commands that register a first instance. */
export function HowToRegister({ service, kind }: { service: ServiceName; kind?: string }) {
  const ephemeral = kind !== 'persistent'
  const name = service.group === defaultGroup ? service.service : `${service.group}@@${service.service}`
  const body = JSON.stringify({ address: example, ephemeral, metadata: ephemeral ? forAnHour : undefined }, null, 1).replace(
    /\n */g,
    ' ',
  )
  return (
    <>
      <p>{t.how}</p>
      <Code>{cli(['instance', 'register', [name, example], ephemeral ? '--keep' : '--ephemeral=false'], true)}</Code>
      <Code>{`${curl('instances', { ...service })} \\\n  -H 'Content-Type: application/json' \\\n  ${shell('-d', body)}`}</Code>
    </>
  )
}

export interface Props {
  /** Without a name, the user enters name and group. */
  service: ServiceName
  kind?: string
}

import { classes } from '../../kit/button'
import { Status } from '../../kit/display'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { alarmOf, troubleText } from '../service/trouble'
import type { Box, Fold } from './choose'

const t = messages({
  inTraffic: [(n: string) => `${n} in traffic`, (n) => `${n} 接收流量`],
  left: [(n: string) => `${n} left`, (n) => `剩 ${n} 个`],
  none: ['No instances', '没有可用实例'],
  application: ['App', '应用'],
  callers: [(n: number) => plural(n, 'caller'), (n) => `${number(n)} 个调用方`],
  subscribes: [(names: string) => `Subscribes to ${names}`, (names) => `订阅 ${names}`],
  more: [(n: string) => `${n} more`, (n) => `另有 ${n} 个`],
  failing: [(n: string, all: string) => `${n} of ${all} failing`, (n, all) => `${n}/${all} 个故障`],
  others: ['Others', '其他'],
})

/** A service or an application. callees has the names behind its arrows, for those who cannot see them. */
export function VertexBox({ of: box, link, callees }: { of: Box; link: string; callees: string[] }) {
  const { kind, name, group, instances, inTraffic, problems } = box.vertex
  const [worst] = problems ?? []
  const alarm = alarmOf(problems)
  const service = kind === 'service'
  const share = `${number(inTraffic)}/${number(instances)}`
  const trouble = worst && (inTraffic ? troubleText(worst) : t.none)
  const left = worst?.code === 'instances-lost' && inTraffic > 0 && t.left(number(inTraffic))
  const facts = [service ? t.inTraffic(share) : t.application, box.callers && t.callers(box.callers)]
  return (
    <a
      class={classes('map-box', alarm ?? box.alarm, worst && 'tall', alarm && 'failing', box.wanted && 'wanted')}
      href={link}
      title={[name, group, trouble, ...facts].filter(Boolean).join('\n')}
    >
      <Status tone={alarm ?? (worst ? 'info' : inTraffic ? 'good' : 'idle')}>
        <bdi>{shortened(name)}</bdi>
      </Status>{' '}
      <small>
        {worst ? [trouble, left, facts[1]].filter(Boolean).join(' · ') : facts[1] || (service ? share : t.application)}
      </small>
      {callees.length > 0 && <span class="hidden">{t.subscribes(callees.join(', '))}</span>}
    </a>
  )
}

/** Leaves out the package of a Dubbo interface, which would fill the box. */
const shortened = (name: string) => name.replace(/^providers:(\w+\.)+(?=\w+:)/, '').replace(/:+$/, '')

const ruler = document.createElement('canvas').getContext('2d')

/** Returns the least width in pixels at which a box shows its whole name; see map.css. */
export function widthOf({ vertex }: Box): number {
  if (!ruler) return 0
  ruler.font = `${alarmOf(vertex.problems) ? 700 : 400} 13px ${getComputedStyle(document.body).fontFamily}`
  return 38 + ruler.measureText(shortened(vertex.name)).width
}

export function FoldBox({ of: { group, count, failing }, link }: { of: Fold; link?: string }) {
  const Tag = link ? 'a' : 'div'
  return (
    <Tag class="map-box fold" href={link}>
      <bdi>{group ?? t.others}</bdi>{' '}
      <small>{failing ? <Status tone="warn">{t.failing(number(failing), number(count))}</Status> : t.more(number(count))}</small>
    </Tag>
  )
}

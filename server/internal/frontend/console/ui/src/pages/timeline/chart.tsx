import { useState } from 'preact/hooks'
import { classes } from '../../kit/button'
import { number } from '../../lib/format'
import { locale, messages } from '../../lib/i18n'
import type { Problem, Timeline, TimelineBucket } from '../../lib/types.gen'
import { toneOf } from '../overview/problems'
import type { Mark } from './marks'
import { gaps, outline } from './steps'

const t = messages({
  title: ['Healthy instances in traffic', '接收流量的健康实例'],
  now: ['now', '现在'],
  unobserved: ['Not observed', '无观测数据'],
  band: ['Lowest to highest', '最低至最高'],
  count: [(n: string) => `${n} in traffic and healthy`, (n) => `${n} 个健康且接收流量`],
  range: [(low: string, high: string) => ` (${low} to ${high})`, (low, high) => `（${low} 至 ${high}）`],
})

const fewestBuckets = 10

export const minute = (at: number) =>
  new Date(at).toLocaleTimeString(locale(), { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' })

const describe = ({ unobserved, low, high, last }: TimelineBucket) =>
  unobserved ? t.unobserved : t.count(number(last)) + (low < high ? t.range(number(low), number(high)) : '')

export const Legend = () => (
  <span class="legend">
    <i class="band" /> {t.band} <i class="gap" /> {t.unobserved}
  </span>
)

interface Props {
  of: Timeline
  marks: Mark[]
  /** The steps have its tone from its beginning on. */
  problem?: Problem
}

/** The instances in traffic as steps, with a band from the lowest to the highest number. Keys and the pointer read a step. */
export function Chart({ of: timeline, marks, problem }: Props) {
  const [chosen, setChosen] = useState<number>()
  // A new cluster has no past, so its few steps get the width.
  const all = timeline.buckets ?? []
  const skipped = Math.max(0, Math.min(all.findIndex((b) => !b.unobserved) - 1, all.length - fewestBuckets))
  const buckets = all.slice(skipped)
  const step = timeline.stepSeconds * 1000
  const start = Date.parse(timeline.start) + skipped * step
  const percent = (at: number) => (100 * (at - start)) / (buckets.length * step)
  const top = Math.max(1, ...buckets.map((b) => (b.unobserved ? 0 : b.high)))
  const y = (count: number) => 100 - (100 * count) / top

  const at = Math.min(chosen ?? Infinity, buckets.length - 1)
  const bucket = buckets[at]
  const reading = bucket ? `${chosen === undefined ? t.now : minute(start + at * step)}: ${describe(bucket)}` : ''
  const point = ({ clientX, currentTarget }: { clientX: number; currentTarget: HTMLElement }) => {
    const { left, width } = currentTarget.getBoundingClientRect()
    setChosen(Math.max(0, Math.floor(((clientX - left) / width) * buckets.length)))
  }
  const onKeyDown = (event: KeyboardEvent) => {
    const next = { ArrowLeft: at - 1, ArrowDown: at - 1, ArrowRight: at + 1, ArrowUp: at + 1, Home: 0, End: Infinity }[event.key]
    if (next === undefined) return
    event.preventDefault()
    setChosen(Math.max(0, next))
  }

  const present = (Date.parse(timeline.now) - start) / step
  const onset = problem?.since ? Math.min((Date.parse(problem.since) - start) / step, present) : Infinity
  const tone = problem ? toneOf(problem) : 'good'
  const { steps, band } = outline(buckets, present, onset)
  const latest = buckets.at(-1)
  const every = [2, 5, 10, 16].find((n) => buckets.length / n <= 6) ?? 16
  const ticks = buckets.map((_, n) => start + n * step).filter((time, n) => n > 0 && Math.round(time / step) % every === 0)
  const shown = marks.filter((m) => m.at >= start)
  const named = shown.find((m) => m.kind === 'publication')
  const left = (time: number) => ({ left: `${percent(time)}%` })

  return (
    <div class="chart">
      <div class="values" aria-hidden="true">
        <span>{number(top)}</span>
        <span>0</span>
      </div>
      <div class="plot">
        <div
          role="slider"
          tabIndex={0}
          aria-label={t.title}
          aria-valuemin={0}
          aria-valuemax={buckets.length - 1}
          aria-valuenow={at}
          aria-valuetext={reading}
          onPointerDown={point}
          onPointerMove={point}
          onPointerLeave={(e) => e.pointerType === 'mouse' && setChosen(undefined)}
          onKeyDown={onKeyDown}
          onBlur={() => setChosen(undefined)}
        >
          <svg viewBox={`0 0 ${buckets.length} 100`} preserveAspectRatio="none" aria-hidden="true">
            <path class="band" d={band.map((s) => `M${s.from} ${y(s.high)}H${s.to}V${y(s.low)}H${s.from}z`).join('')} />
            {[false, true].map((failing) => {
              const some = steps.filter((s) => s.from >= onset === failing)
              return (
                <g key={failing} class={failing ? tone : 'good'}>
                  <path class="area" d={some.map((s) => `M${s.from} ${y(s.count)}H${s.to}V100H${s.from}z`).join('')} />
                  <path class="line" d={some.map((s) => `M${s.from} ${y(s.before)}V${y(s.count)}H${s.to}`).join('')} />
                </g>
              )
            })}
            {latest && !latest.unobserved && <path class={`line end ${tone}`} d={`M${present} ${y(latest.last)}h0`} />}
            {chosen !== undefined && <path class="cursor" d={`M${at} 0h1v100h-1z`} />}
          </svg>
          {gaps(buckets).map(([from, to]) => (
            <span
              key={from}
              class="gap"
              style={{ ...left(start + from * step), width: `${(100 * (to - from)) / buckets.length}%` }}
            />
          ))}
          {latest && !latest.unobserved && (
            <span class={`present ${tone}`} style={{ ...left(Date.parse(timeline.now)), top: `${y(latest.last)}%` }}>
              {number(latest.last)}
            </span>
          )}
          {chosen !== undefined && <span class={classes('reading', at < buckets.length / 2 && 'right')}>{reading}</span>}
        </div>
        {/* The list beside the chart has the same links for the keyboard. */}
        <div aria-hidden="true">
          {shown.toReversed().map((m) => (
            <a
              key={m.link + m.text}
              class="mark"
              data-kind={m.kind}
              style={left(m.at)}
              href={m.link}
              title={m.text}
              tabIndex={-1}
            >
              {m === named && <bdi class={classes('flag', percent(m.at) < 50 && 'right')}>{m.text}</bdi>}
            </a>
          ))}
          {ticks.map((time) => (
            <span key={time} class="tick" style={left(time)}>
              {minute(time)}
            </span>
          ))}
        </div>
      </div>
    </div>
  )
}

import { useState } from 'preact/hooks'
import { clock, number } from '../../lib/format'
import { locale, messages } from '../../lib/i18n'

const t = messages({
  none: ['The first values come 15 s after the start.', '启动 15 秒后显示首批数据。'],
})

// A node keeps 60 samples, one for every 15 s.
const slots = 60
const slotMs = 15_000

interface Props {
  title: string
  /** The oldest first. A sample without a value has no bar. */
  samples: { time: string; value?: number }[]
  show: (value: number) => string
}

/** Returns the end of an axis: the next number that begins with 1, 2 or 5. */
function ceiling(most: number): number {
  const unit = 10 ** Math.floor(Math.log10(most))
  return unit * ([1, 2, 5].find((n) => n * unit >= most) ?? 10)
}

/** The bars of recent values, the newest at the right. The figure is the last value, or the one that the user points at. */
export function Trend({ title, samples, show }: Props) {
  const [chosen, setChosen] = useState<number>() // counted from the newest
  const back = Math.min(chosen ?? 0, samples.length - 1)
  const sample = chosen === undefined ? (samples.findLast((s) => s.value !== undefined) ?? samples.at(-1)) : samples.at(-1 - back)
  const figure = sample?.value === undefined ? '–' : show(sample.value)
  const time = sample ? clock(sample.time) : t.none
  const top = ceiling(Math.max(0, ...samples.map((s) => s.value ?? 0)) || 1)
  const bars = samples.map(({ value }, n) =>
    value ? `M${slots - samples.length + n + 0.5} 100v${-Math.max(1.5, (value / top) * 100)}` : '',
  )
  const end = new Date(samples.at(-1)?.time ?? Date.now()).getTime()
  const tick = (part: number) =>
    new Date(end - part * slots * slotMs).toLocaleTimeString(locale(), { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' })

  const point = ({ clientX, currentTarget }: { clientX: number; currentTarget: HTMLElement }) => {
    const { right, width } = currentTarget.getBoundingClientRect()
    setChosen(Math.max(0, Math.floor(((right - clientX) / width) * slots)))
  }
  const onKeyDown = (event: KeyboardEvent) => {
    const next = { ArrowLeft: back + 1, ArrowDown: back + 1, ArrowRight: back - 1, ArrowUp: back - 1, Home: slots, End: 0 }[
      event.key
    ]
    if (next === undefined) return
    event.preventDefault()
    setChosen(Math.max(0, next))
  }
  return (
    <div class="card figure trend">
      <span class="muted">{title}</span>
      <div>
        <strong>{figure}</strong> <span class="muted">{time}</span>
      </div>
      <div class="chart">
        <div class="values" aria-hidden="true">
          {[top, top / 2, 0].map((value) => (
            <span key={value}>{number(value)}</span>
          ))}
        </div>
        <div
          class="plot"
          role="slider"
          tabIndex={0}
          aria-label={title}
          aria-valuemin={0}
          aria-valuemax={samples.length}
          aria-valuenow={samples.length - Math.max(back, 0)}
          aria-valuetext={`${figure}, ${time}`}
          onPointerDown={point}
          onPointerMove={point}
          onPointerLeave={(e) => e.pointerType === 'mouse' && setChosen(undefined)}
          onKeyDown={onKeyDown}
          onBlur={() => setChosen(undefined)}
        >
          <svg viewBox={`0 0 ${slots} 100`} preserveAspectRatio="none" aria-hidden="true">
            {chosen !== undefined && sample && <path class="cursor" d={`M${slots - back - 0.5} 0v100`} />}
            <path class="grid" d={`M0 0h${slots}M0 50h${slots}M0 100h${slots}`} />
            <path d={bars.join('')} />
          </svg>
        </div>
        <div class="times" aria-hidden="true">
          {[1, 2 / 3, 1 / 3, 0].map((part) => (
            <span key={part}>{tick(part)}</span>
          ))}
        </div>
      </div>
    </div>
  )
}

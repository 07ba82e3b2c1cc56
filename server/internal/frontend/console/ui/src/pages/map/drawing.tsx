import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { classes } from '../../kit/button'
import { widthOf } from './boxes'
import type { Arrow, Box, Picture } from './choose'
import { keyOf, type Layout, type Spot } from './layout'

const clamp = (least: number, n: number, most: number) => Math.max(least, Math.min(n, most))
const head = 6 // the length of an arrowhead

interface Props {
  picture: Picture
  layout: Layout
  children: (box: Box) => ComponentChildren
}

/** Draws the boxes that have a spot, and their arrows, as wide as there is space. Pointing at a box marks its arrows. */
export function Drawing({ picture, layout, children }: Props) {
  const frame = useRef<HTMLDivElement>(null)
  const [space, setSpace] = useState(0)
  const [pointed, setPointed] = useState<string>()
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setSpace(entry?.contentRect.width ?? 0))
    if (frame.current) observer.observe(frame.current)
    return () => observer.disconnect()
  }, [])
  // A narrow screen starts at the failure.
  useLayoutEffect(() => {
    const first = frame.current?.querySelector('.failing, .wanted')?.parentElement
    if (first) frame.current?.scrollTo(first.offsetLeft + first.offsetWidth + 16 - space, 0)
  }, [layout, space])

  const { spots, lanes, columns, height } = layout
  const least = clamp(136, Math.max(...picture.boxes.filter((b) => spots.has(b.id)).map(widthOf)), 320)
  const width = clamp(least, space / (columns * 1.25 - 0.25), least + 72) // with room for the count
  const pitch = width + clamp(28, (space - columns * width) / Math.max(1, columns - 1), 140)
  const whole = Math.floor((columns - 1) * pitch + width)

  const path = (arrow: Arrow) => {
    const [from, to] = [spots.get(arrow.from), spots.get(arrow.to)]
    if (!from || !to) return undefined
    const way = to.column > from.column ? 1 : -1
    const side = (s: Spot, sign: number) => s.column * pitch + (width * (1 + sign)) / 2
    const bend = (way * (pitch - width)) / 2
    let [x, y] = [side(from, way), from.y + (way < 0 ? 8 : 0)] // an arrow against the flow keeps apart
    let d = `M${x} ${y}`
    for (const next of lanes.get(keyOf(arrow)) ?? []) {
      d += `C${x + bend} ${y} ${side(next, -way) - bend} ${next.y} ${side(next, -way)} ${next.y}H${side(next, way)}`
      x = side(next, way)
      y = next.y
    }
    const entry = to.column === from.column ? -1 : -way
    const [tip, level] = [side(to, entry), to.y + (way < 0 ? 8 : 0)]
    const base = tip + entry * head
    return {
      line: `${d}C${x + bend} ${y} ${base + entry * Math.abs(bend)} ${level} ${base} ${level}`,
      point: `M${tip} ${level}L${base} ${level - 3.5}v7z`,
    }
  }
  const touches = (a: Arrow) => a.from === pointed || a.to === pointed
  const layer = (a: Arrow) => (touches(a) ? 3 : { bad: 2, warn: 1, none: 0 }[a.alarm ?? 'none'])
  const boxes = picture.boxes
    .flatMap((box) => {
      const spot = spots.get(box.id)
      return spot ? { box, ...spot } : []
    })
    .sort((a, b) => a.column - b.column || a.y - b.y)
  return (
    <div ref={frame} class="map-frame">
      <div class="map-drawing" style={{ width: `${whole}px`, height: `${height}px` }}>
        <svg width={whole} height={height} aria-hidden="true">
          {picture.arrows
            .toSorted((a, b) => layer(a) - layer(b))
            .map((arrow) => {
              const { line, point } = path(arrow) ?? {}
              return (
                <g key={keyOf(arrow)} class={classes(arrow.alarm, touches(arrow) && 'pointed')}>
                  <path d={line} />
                  <path d={point} class="point" />
                </g>
              )
            })}
        </svg>
        <ul>
          {boxes.map(({ box, column, y }) => (
            <li
              key={box.id}
              style={{ left: `${column * pitch}px`, top: `${y}px`, width: `${width}px` }}
              onPointerEnter={() => setPointed(box.id)}
              onPointerLeave={() => setPointed(undefined)}
              onFocusIn={() => setPointed(box.id)}
              onFocusOut={() => setPointed(undefined)}
            >
              {children(box)}
            </li>
          ))}
        </ul>
      </div>
    </div>
  )
}

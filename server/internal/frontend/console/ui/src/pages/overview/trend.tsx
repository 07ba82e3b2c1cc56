const slots = 60

/** A figure with the bars of its recent values, the newest at the right. */
export function Trend({ title, figure, values }: { title: string; figure: string; values: number[] }) {
  const most = Math.max(...values) || 1
  const bars = values.map((value, n) => `M${slots - values.length + n + 0.5} 20v${-Math.max(0.6, (value / most) * 20)}`)
  return (
    <div class="card figure">
      <span class="muted">{title}</span>
      <strong>{figure}</strong>
      <svg viewBox={`0 0 ${slots} 20`} preserveAspectRatio="none" aria-hidden="true">
        <path class="floor" d={`M0 19.7h${slots}`} />
        <path d={bars.join('')} />
      </svg>
    </div>
  )
}

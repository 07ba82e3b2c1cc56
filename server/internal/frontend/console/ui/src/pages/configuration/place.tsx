import { Text } from '../../kit/display'
import { messages } from '../../lib/i18n'
import type { MergeConflict } from '../../lib/types.gen'
import './place.css'

const t = messages({
  mine: ['Keep mine', '保留我的'],
  theirs: ['Take theirs', '采用对方的'],
  both: ['Keep both', '两者都保留'],
  text: ['Content', '配置内容'],
  nothing: ['Nothing at this place', '此处没有内容'],
})

export type Choice = 'mine' | 'theirs' | 'both'

/** A place that both have changed, with the whole text that each choice puts there. */
export function Place({ of, choice, onChoose }: { of: MergeConflict; choice?: Choice; onChoose: (choice: Choice) => void }) {
  const offered: Choice[] = of.both ? ['mine', 'theirs', 'both'] : ['mine', 'theirs']
  return (
    <fieldset class="place">
      <legend>
        <Text whole>{of.key || t.text}</Text>
      </legend>
      {offered.map((side) => (
        <div key={side}>
          <div class="chips">
            <button type="button" aria-pressed={side === choice} onClick={() => onChoose(side)}>
              {t[side]}
            </button>
          </div>
          {of[side]?.trim() ? <pre>{of[side].replace(/^\n+|\n+$/g, '')}</pre> : <p class="muted">{t.nothing}</p>}
        </div>
      ))}
    </fieldset>
  )
}

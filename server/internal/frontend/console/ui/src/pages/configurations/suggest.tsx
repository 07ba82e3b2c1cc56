import { useId, useState } from 'preact/hooks'
import { setFilter } from '../../kit/paging'
import { call } from '../../lib/api'
import { useLoad } from '../../lib/query'
import { usePlace } from '../../lib/router'
import { typingPause } from './shared'

/** The filter for a parameter of the URL. While it has the focus, it suggests the values that the namespace has. */
export function SuggestingFilter({ field, label }: { field: 'group' | 'app' | 'tag'; label: string }) {
  const { namespace, params } = usePlace()
  const value = params.get(field) ?? ''
  const [focused, setFocused] = useState(false)
  const id = useId()
  const load = async (signal: AbortSignal) => {
    if (value) await typingPause()
    return call('GET configs/values', { namespace, field, q: value }, undefined, signal)
  }
  const { data } = useLoad(focused ? `${namespace} ${value}` : '', load, { keep: true })
  return (
    <>
      <input
        aria-label={label}
        placeholder={label}
        autocomplete="off"
        spellcheck={false}
        list={id}
        value={value}
        onInput={(e) => setFilter({ [field]: e.currentTarget.value.trimStart() })}
        onFocus={() => setFocused(true)}
        onBlur={() => setFocused(false)}
      />
      <datalist id={id}>
        {data?.items?.map((item) => (
          <option key={item.value} value={item.value} />
        ))}
      </datalist>
    </>
  )
}

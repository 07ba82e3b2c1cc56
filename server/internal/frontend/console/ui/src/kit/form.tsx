import type { ComponentChildren, InputHTMLAttributes } from 'preact'
import { Icon } from './icon'
import { common } from './text'

/** Names the one control within it. */
export function Field({ label, hint, children }: { label: string; hint?: ComponentChildren; children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is a child
    <label class="field">
      <span>{label}</span>
      {children}
      {hint && <small>{hint}</small>}
    </label>
  )
}

interface Control<T> {
  value: T
  onChange: (value: T) => void
}

type InputProps = Control<string> & {
  mono?: boolean
  type?: 'text' | 'password' | 'number' | 'search' | 'datetime-local'
} & Pick<
    InputHTMLAttributes,
    'name' | 'placeholder' | 'required' | 'disabled' | 'min' | 'max' | 'step' | 'maxLength' | 'autocomplete' | 'aria-label'
  >

export function Input({ value, onChange, mono, ...rest }: InputProps) {
  const attributes = { autocomplete: 'off', spellcheck: false, ...rest } as InputHTMLAttributes
  return (
    <input {...attributes} class={mono ? 'mono' : undefined} value={value} onInput={(e) => onChange(e.currentTarget.value)} />
  )
}

export function TextArea({ value, onChange, placeholder }: Control<string> & { placeholder?: string }) {
  return (
    <textarea
      class="mono"
      rows={4}
      spellcheck={false}
      placeholder={placeholder}
      value={value}
      onInput={(e) => onChange(e.currentTarget.value)}
    />
  )
}

/** Chooses one file. It becomes empty when its value does. It covers the browser's control, which has the browser's language. */
export function FileInput({ value, onChange, accept }: Control<File | undefined> & { accept?: string }) {
  const clear = (input: HTMLInputElement | null) => {
    if (input && !value) input.value = ''
  }
  return (
    <div class="file">
      <input ref={clear} type="file" accept={accept} onChange={(e) => onChange(e.currentTarget.files?.[0])} />
      <b aria-hidden="true">{common.chooseFile}</b>
      <bdi aria-hidden="true">{value?.name}</bdi>
    </div>
  )
}

/** Outside a Field it needs a label. */
export function Select<T extends string>({
  value,
  onChange,
  options,
  label,
}: Control<T> & { options: [T, string][]; label?: string }) {
  return (
    <span class="select-box">
      <select aria-label={label} value={value} onChange={(e) => onChange(e.currentTarget.value as T)}>
        {options.map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
      <Icon name="down" />
    </span>
  )
}

export function Checkbox({ value, onChange, children }: Control<boolean> & { children: ComponentChildren }) {
  return (
    <label class="check">
      <input type="checkbox" checked={value} onChange={(e) => onChange(e.currentTarget.checked)} />
      <span>{children}</span>
    </label>
  )
}

/** The filter of a list. */
export function Search({ value, onChange, label }: Control<string> & { label: string }) {
  return (
    <span class="search">
      <Icon name="search" />
      <Input type="search" aria-label={label} placeholder={label} value={value} onChange={onChange} />
    </span>
  )
}

/** One choice among a few, each with an optional count. */
export function Chips<T extends string>({
  value,
  onChange,
  options,
  label,
}: Control<T> & { options: [T, string, string?][]; label: string }) {
  return (
    <fieldset class="chips" aria-label={label}>
      {options.map(([option, text, count]) => (
        <button key={option} type="button" aria-pressed={option === value} onClick={() => onChange(option)}>
          {text} {count && <span class="count">{count}</span>}
        </button>
      ))}
    </fieldset>
  )
}

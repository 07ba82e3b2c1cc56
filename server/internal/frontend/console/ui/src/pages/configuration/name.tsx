import { Field, Input } from '../../kit/form'
import { common } from '../../kit/text'
import { messages } from '../../lib/i18n'
import { configLink } from '../../lib/links'
import type { Name } from './model'

const t = messages({
  invalid: ['Use only A–Z, a–z, 0–9 and - _ : .', '只能使用英文字母、数字和 - _ : .'],
  exists: ['A configuration with this name exists.', '已存在同名配置。'],
  open: ['Open it in a new tab', '在新标签页打开'],
})

const invalid = (part: string) => /[^\w:.-]/.test(part)

/** Tells whether the server takes the name. The fields limit its length. */
export const validName = ({ dataId, group }: Name) => !!dataId && !invalid(dataId + group)

interface Props {
  typed: Name
  /** What the typed name stands for. */
  name: Name
  taken: boolean
  onChange: (typed: Name) => void
}

/** The name of a new configuration, and why it cannot have it. */
export function NameFields({ typed, name, taken, onChange }: Props) {
  return (
    <div class="columns">
      <div>
        <Field label="Data ID">
          <Input
            mono
            placeholder="app.yaml"
            maxLength={256}
            value={typed.dataId}
            onChange={(dataId) => onChange({ ...typed, dataId })}
          />
        </Field>
        <small class="refusal" role="status">
          {invalid(name.dataId) && t.invalid}
          {taken && (
            <>
              {t.exists}{' '}
              <a href={configLink(name)} target="_blank" rel="noopener">
                {t.open}
              </a>
            </>
          )}
        </small>
      </div>
      <div>
        <Field label={common.group}>
          <Input
            mono
            maxLength={128}
            placeholder={name.group}
            value={typed.group}
            onChange={(group) => onChange({ ...typed, group })}
          />
        </Field>
        <small class="refusal" role="status">
          {invalid(name.group) && t.invalid}
        </small>
      </div>
    </div>
  )
}

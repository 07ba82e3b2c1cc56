import { Facts, Text } from '../../kit/display'
import { Field, Input } from '../../kit/form'
import { Card } from '../../kit/layout'
import { attributes, type Version, words } from './model'

/** The attributes beside the editor. Those that few people use are offered only if the base has them. */
export function Attributes({ of, base, onEdit }: { of: Version; base: Version; onEdit?: (edits: Version) => void }) {
  const offered = attributes.filter((f) =>
    base[f] ? f !== 'type' && f !== 'schema' : ['description', 'app', 'tags'].includes(f),
  )
  return (
    <Card title={words.attributes}>
      {onEdit ? (
        offered.map((field) => (
          <Field key={field} label={words[field]}>
            <Input value={of[field] ?? ''} onChange={(value) => onEdit({ [field]: value })} />
          </Field>
        ))
      ) : (
        <Facts of={attributes.map((field) => [words[field], of[field] && <Text key={field}>{of[field]}</Text>])} />
      )}
    </Card>
  )
}

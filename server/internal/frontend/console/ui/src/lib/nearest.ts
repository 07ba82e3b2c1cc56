import { distance } from 'fastest-levenshtein'

/** Returns the item that has a text among its names, apart from letter case and one typo in three letters. */
export function nearest<T>(text: string, items: T[], namesOf: (item: T) => string[]): T | undefined {
  const typed = text.toLowerCase().slice(0, 128)
  return items
    .map((item) => ({ item, edits: Math.min(...namesOf(item).map((name) => distance(typed, name.toLowerCase()))) }))
    .filter(({ edits }) => edits <= typed.length / 3)
    .sort((a, b) => a.edits - b.edits)[0]?.item
}

/** Returns the namespace whose id or name is nearest to a text. */
export const meantNamespace = <N extends { id: string; name: string }>(text: string, known: N[]) =>
  nearest(text, known, (n) => [n.id, n.name])

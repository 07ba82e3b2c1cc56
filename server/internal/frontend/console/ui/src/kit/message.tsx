import type { Message } from '../lib/types.gen'

/** A sentence of the server in the present language. Commands stand between backticks in its text. */
export function Said({ text = '' }: { text: string | undefined; message: Message | null | undefined }) {
  return <bdi class="text">{text.split('`').map((part, n) => (n % 2 ? <code key={part}>{part}</code> : part))}</bdi>
}

import { capitalized, codeMark, english, quoteMark, withoutReference } from '../catalog/template'
import type { Failure } from '../lib/api'
import { atom, useAtom } from '../lib/atom'
import { language } from '../lib/i18n'
import type { Message } from '../lib/types.gen'
import { common } from './text'
import './message.css'

/** Returns a hook for a catalog that is loaded on its first use. The hook returns null if loading has failed. */
function onDemand<T>(load: () => Promise<T>) {
  const catalog = atom<T | null | undefined>(undefined)
  let requested = false
  return (needed: boolean) => {
    if (needed && !requested) void load().then(catalog.set, () => catalog.set(null))
    requested ||= needed
    return useAtom(catalog)
  }
}

const useChinese = onDemand(() => import('../catalog/chinese'))
const useErrors = onDemand(() => import('../catalog/failure'))

/** Shows a filled template. */
function Marked({ text }: { text: string }) {
  const quotes = (part: string) => part.split(quoteMark).map((words, n) => (n % 2 ? <q key={words}>{words}</q> : words))
  return <bdi class="text">{text.split(codeMark).map((part, n) => (n % 2 ? <code key={part}>{part}</code> : quotes(part)))}</bdi>
}

interface SaidProps {
  text: string | undefined
  message?: Message | null
  /** It is no part of a line, and so begins with a capital letter. A text with a message always does. */
  alone?: boolean
  /** The page has its reference to the manual already. */
  cited?: boolean
}

/** A sentence of the server in the present language. Without a message, as for the result of a probe, its text is looked up. */
export function Said({ text = '', message, alone = !!message, cited }: SaidProps) {
  const inChinese = useAtom(language) === 'zh'
  const chinese = useChinese(inChinese)
  if (!text || (inChinese && chinese === undefined)) return null
  const translated = inChinese && (message ? chinese?.sentence(message) : chinese?.phrase(text))
  const shortened = (sentence: string) => (cited ? withoutReference(sentence) : sentence)
  return <Marked text={translated ? shortened(translated) : english(shortened(alone ? capitalized(text, message) : text))} />
}

/** The cause of a failure and the next step. It leaves out the server's hint, which is for a terminal. */
export function FailureText({ of }: { of: Failure }) {
  const { body, origin } = of
  const worded = !origin.route && !body.reason && body.code !== 'internal' // by a page
  const catalog = useErrors(!worded && body.code !== 'offline')
  if (body.code === 'offline') return <>{origin.changes && common.uncertain}</>
  if (worded) return <Marked text={[body.text, body.hint].filter(Boolean).join('; ')} />
  if (catalog === undefined) return null
  const { sentence, original } = catalog?.explain(of) ?? { sentence: body.text }
  return (
    <>
      <Marked text={origin.subject ? `${origin.subject}: ${sentence}` : sentence} />
      {original && (
        <details class="original">
          <summary>{common.details}</summary>
          <samp lang="en">{original}</samp>
        </details>
      )}
    </>
  )
}

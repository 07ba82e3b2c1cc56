import { useState } from 'preact/hooks'
import { url } from '../lib/api'
import { shell } from '../lib/format'
import { messages } from '../lib/i18n'
import { defaultNamespace, type Params, place } from '../lib/router'
import { operatorName, session } from '../lib/session'
import { Button, Menu } from './button'
import { Icon } from './icon'
import { common } from './text'

const t = messages({
  title: ['Commands for this page', '本页对应的命令'],
})

type Word = string | false | undefined

/**
 * Returns a command of the command line for this server. inNamespace adds the present namespace.
 * Arguments that users have named go into an inner list, because they may look like flags.
 */
export function cli(words: (Word | Word[])[], inNamespace = false): string {
  const server = new URL('..', location.href).href.slice(0, -1)
  const { namespace } = place.get()
  const elsewhere = !/^http:\/\/(127\.0\.0\.1|localhost):8848$/.test(server)
  const other = inNamespace && namespace !== defaultNamespace
  const flags = [other && '--namespace', other && namespace, elsewhere && '--server', elsewhere && server]
  const names = words.filter((word) => Array.isArray(word)).flat()
  return names.some((name) => /^-/.test(name || ''))
    ? shell('rollcall', ...words.flatMap((word) => (Array.isArray(word) ? [] : word)), ...flags, '--', ...names)
    : shell('rollcall', ...words.flat(), ...flags)
}

/** Returns the curl command that reads a path below /rollcall/v1. */
export function curl(path: string, query?: Params): string {
  const { user, noUsers, identity } = session.get() ?? {}
  const login = !noUsers && (user === operatorName || identity ? 'USER' : user) // their names are no logins
  return shell('curl', '-s', login && '-u', login, url(path, query))
}

/** Returns whether a text was just copied, and the function that copies it. */
function useCopy(text: string) {
  const [copied, setCopied] = useState(false)
  const fill = (event: ClipboardEvent) => {
    event.preventDefault()
    event.clipboardData?.setData('text/plain', text)
  }
  const copy = () => {
    getSelection()?.selectAllChildren(document.activeElement ?? document.body) // Safari copies only with a selection
    addEventListener('copy', fill)
    setCopied(document.execCommand('copy')) // navigator.clipboard needs TLS
    removeEventListener('copy', fill)
    getSelection()?.removeAllRanges()
    setTimeout(() => setCopied(false), 2000)
  }
  return [copied, copy] as const
}

/** A small icon that copies a text. The label says what it copies. */
export function CopyButton({ text, label }: { text: string; label: string }) {
  const [copied, copy] = useCopy(text)
  return (
    <Button small kind="quiet" label={copied ? common.copied : label} onClick={copy}>
      <Icon name={copied ? 'check' : 'copy'} />
    </Button>
  )
}

/** Text to copy, such as a command. */
export function Code({ children }: { children: string }) {
  const [copied, copy] = useCopy(children)
  return (
    <div class="code" data-stay>
      <code>{children}</code>
      <Button small onClick={copy}>
        {copied ? common.copied : common.copy}
      </Button>
    </div>
  )
}

/** Offers the commands that show what a page shows. */
export function Commands({ of }: { of: string[] }) {
  return (
    <Menu face={<Icon name="terminal" />} label={t.title}>
      <div class="commands stack">
        <p class="muted">{t.title}</p>
        {of.map((command) => (
          <Code key={command}>{command}</Code>
        ))}
      </div>
    </Menu>
  )
}

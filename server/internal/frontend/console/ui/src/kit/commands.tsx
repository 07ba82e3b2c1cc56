import { useRef, useState } from 'preact/hooks'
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
  const { user, noUsers } = session.get() ?? {}
  const login = !noUsers && (user === operatorName ? 'USER' : user) // the operator has no password
  return shell('curl', '-s', login && '-u', login, url(path, query))
}

/** Text to copy, such as a command. */
export function Code({ children }: { children: string }) {
  const code = useRef<HTMLElement>(null)
  const [copied, setCopied] = useState(false)
  const copy = () => {
    if (code.current) getSelection()?.selectAllChildren(code.current)
    setCopied(document.execCommand('copy')) // navigator.clipboard needs TLS
    setTimeout(() => setCopied(false), 2000)
  }
  return (
    <div class="code" data-stay>
      <code ref={code}>{children}</code>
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

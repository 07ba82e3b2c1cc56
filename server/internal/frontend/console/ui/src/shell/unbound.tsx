import { Button } from '../kit/button'
import { Facts, Text } from '../kit/display'
import { Card, Page } from '../kit/layout'
import { FailureNotice, Notice } from '../kit/notice'
import { common } from '../kit/text'
import { askForLogin, call } from '../lib/api'
import { messages } from '../lib/i18n'
import { logInWith } from '../lib/oidc'
import { useAction } from '../lib/query'
import { loadSession, unboundIdentity } from '../lib/session'
import type { ProviderIdentity } from '../lib/types.gen'
import { useLogOut } from './logout'
import { loginText } from './text'

export const unboundText = messages({
  title: ['You have no access', '你没有访问权限'],
  why: ['No binding gives you a role', '没有任何绑定授予你角色'],
  ask: [
    'The provider has confirmed who you are. Send these details to an administrator, who can bind a role to one of your groups or to your subject.',
    '身份提供方已确认你的身份。请将以下信息发给管理员，由其为你所在的用户组或你的主体标识绑定角色。',
  ],
  provider: ['Provider', '身份提供方'],
  subject: ['Subject', '主体标识'],
  groups: ['Groups', '用户组'],
  none: ['The provider gave no groups.', '身份提供方未提供用户组。'],
  omitted: [
    'The provider left them out, because there are too many. Only a binding of your subject can apply.',
    '用户组过多，身份提供方已将其省略，因此只有针对主体标识的绑定才能生效。',
  ],
})
const t = unboundText

/** Tells a person without a role what an administrator needs for a binding. */
export function Unbound({ of }: { of: ProviderIdentity }) {
  const groups = of.groups?.length ? (
    <span key="groups" class="pairs">
      {of.groups.map((group) => (
        <bdi key={group} class="pair">
          {group}
        </bdi>
      ))}
    </span>
  ) : (
    t.none
  )
  return (
    <>
      <Notice tone="bad" title={t.why}>
        {t.ask}
      </Notice>
      <Facts
        of={[
          [t.provider, of.provider],
          [common.name, <Text whole>{of.name}</Text>],
          [
            t.subject,
            <Text whole mono>
              {of.subject}
            </Text>,
          ],
          [t.groups, of.groupsOmitted ? t.omitted : groups],
        ]}
      />
    </>
  )
}

/** Takes the place of all pages while a login has no role. */
export function UnboundPage({ of }: { of: ProviderIdentity }) {
  const [question, logOut] = useLogOut()
  // A new binding applies to this login, but a new group needs another one.
  const again = useAction(async () => {
    await loadSession()
    if (!unboundIdentity()) return
    const provider = (await call('GET providers', {})).items?.find((p) => p.name === of.provider)
    await (provider?.type === 'oidc' ? logInWith(provider) : askForLogin())
  })
  return (
    <div class="login wide">
      <Page title={t.title}>
        <Card>
          <Unbound of={of} />
          <FailureNotice of={again.failure} />
          <div class="row">
            <Button kind="primary" busy={again.busy} onClick={again.run}>
              {common.retry}
            </Button>
            <Button onClick={logOut}>{loginText.logOut}</Button>
          </div>
        </Card>
      </Page>
      {question}
    </div>
  )
}

import { plural } from '../lib/format'
import { messages } from '../lib/i18n'

/** Texts of the first start, and of the forms with a password. */
export const startText = messages({
  first: ['Create the first administrator', '创建第一个管理员'],
  user: ['User', '用户名'],
  password: ['Password', '密码'],
  rule: ['At least 10 characters, without the name or a common word.', '至少 10 个字符，不能包含用户名或常见单词。'],
  repeat: ['Repeat the password', '再次输入密码'],
  differs: ['The passwords differ.', '两次输入的密码不一致。'],
  used: ['This link was used or has expired', '此链接已被使用或已过期'],
  command: [
    'Run this on the machine of the node, and open the link that it prints in a new tab:',
    '请在节点所在的机器上运行以下命令，并在新标签页中打开它输出的链接：',
  ],
})

/** Texts of the login and the logout. */
export const loginText = messages({
  logIn: ['Log in', '登录'],
  logInWith: [(provider: string) => `Log in with ${provider}`, (provider) => `通过 ${provider} 登录`],
  or: ['or', '或'],
  logOut: ['Log out', '退出登录'],
  drafts: [
    (n: number) => `This tab has unpublished drafts of ${plural(n, 'configuration')}. Logging out discards them.`,
    (n) => `此标签页中有 ${n} 个配置的草稿尚未发布，退出登录将丢弃这些草稿。`,
  ],
  discard: ['Discard and log out', '丢弃并退出登录'],
  welcome: ['Welcome to Rollcall', '欢迎使用 Rollcall'],
  noUsers: ['There are no users yet.', '目前还没有任何用户。'],
  wrong: ['The user or the password is wrong', '用户名或密码错误'],
  forgotten: [
    'Check both. An administrator can set a new password, or enable a disabled user.',
    '请检查后重试。管理员可以重设密码，或启用被禁用的用户。',
  ],
  ended: ['Your session has ended', '登录已失效'],
  kept: ['Your input is kept. The page gets no updates until you log in.', '你的输入已保留。重新登录前，本页不会更新。'],
  stillValid: ['The logout has not taken effect', '退出登录尚未生效'],
  stillValidWhy: [
    'Your session may still be accepted, also after you close the browser.',
    '即使关闭浏览器，你的会话仍可能被接受。',
  ],
  noPassword: [
    'No password? This command prints a login link on the machine of a node:',
    '没有密码？在节点所在的机器上运行此命令可获得登录链接：',
  ],
})

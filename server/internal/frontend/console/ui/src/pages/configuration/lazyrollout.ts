import { lazy } from '../../kit/lazy'
import { messages } from '../../lib/i18n'

export const Rollout = lazy(() => import('./rollout').then((m) => m.Rollout))

export const rolloutText = messages({
  inSteps: ['In steps', '分批发布'],
  begin: ['Roll out', '开始分批发布'],
  explains: [
    'One address of each application gets it first, then a quarter, then all. It is withdrawn if a recipient ends or fails its check within 30 seconds.',
    '先发布到每个应用的一个地址，再到四分之一的地址，最后全量发布。若接收方在 30 秒内退出或未通过检查，变更将被撤回。',
  ],
})

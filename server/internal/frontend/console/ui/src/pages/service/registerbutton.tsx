import { lazy } from '../../kit/lazy'
import { Opener } from './dialogs'
import { type Props, registerText } from './register'

const Register = lazy(() => import('./registration').then((m) => m.Register))

export function RegisterButton({ primary, ...props }: Props & { primary?: boolean }) {
  return <Opener kind={primary ? 'primary' : undefined} dialog={<Register {...props} />}>{`${registerText.title}…`}</Opener>
}

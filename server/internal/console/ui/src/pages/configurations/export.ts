import { toastFailure } from '../../kit/toast'
import { type Query, request } from '../../lib/api'

/** Saves configurations as a zip. It reads all of it first, so that a broken export leaves no file. */
export async function download(selection: Query<'GET configs/export'>) {
  try {
    const href = URL.createObjectURL(await (await request('configs/export', selection)).blob())
    Object.assign(document.createElement('a'), { href, download: `configs-${selection.namespace}.zip` }).click()
    setTimeout(() => URL.revokeObjectURL(href), 60_000)
  } catch (error) {
    toastFailure(error)
  }
}

import type { ComponentChildren } from 'preact'
import { Menu } from './button'
import { Icon } from './icon'
import { common } from './text'

/** The menu of a row, for a column of the kind actions. of names the row for screen readers. */
export function RowMenu({ of, children }: { of: string; children: ComponentChildren }) {
  return (
    <Menu quiet face={<Icon name="more" />} label={`${common.more}: ${of}`}>
      {children}
    </Menu>
  )
}

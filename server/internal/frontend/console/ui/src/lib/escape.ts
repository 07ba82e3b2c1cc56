/** Control, format and direction characters, others without a width, and unusual spaces. A review must show them. */
export const invisible = /((?![\t\n ])[\p{Cc}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}])/gu

export function escapeOf(character: string) {
  const hex = (character.codePointAt(0) ?? 0).toString(16).padStart(4, '0')
  return character === '\r' ? '\\r' : hex.length > 4 ? `\\u{${hex}}` : `\\u${hex}`
}

/** Returns the ip:port in the id of an HTTP or UDP client. The id of a UDP client has a suffix, as in Nacos. */
export const addressOf = (id: string) => id.replace(/#true$/, '')

// The parts of a browser that src/lib uses when it is loaded. Import this file before it.

const stored = new Map<string, string>()

export const tab = Object.assign(new EventTarget(), { hidden: false })

Object.assign(globalThis, {
  document: tab,
  location: new URL('http://127.0.0.1/console/'),
  addEventListener() {},
  BroadcastChannel: class {
    postMessage() {}
  },
})
Object.defineProperty(globalThis, 'navigator', { value: { language: 'en' } })
Object.defineProperty(globalThis, 'sessionStorage', {
  value: {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => stored.set(key, value),
    removeItem: (key: string) => stored.delete(key),
    clear: () => stored.clear(),
  },
})

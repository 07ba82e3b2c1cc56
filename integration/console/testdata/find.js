// Functions that the tests call in the page.
window.probe = {
  // scope is the part of the page that takes input.
  scope: () => [...document.querySelectorAll('dialog[open], :popover-open')].at(-1) ?? document.body,

  // names are the ways in which a person may call a control.
  names: (e) =>
    [e.ariaLabel, e.innerText, e.firstChild?.textContent, ...[...(e.labels ?? [])].map((l) => l.querySelector('span')?.innerText)].map((n) => n?.trim()),

  // find returns the first enabled control with a name. One that begins with css= is a selector.
  find(name) {
    const css = name.startsWith('css=')
    const all = this.scope().querySelectorAll(css ? name.slice(4) : 'a, button, input, select, textarea, summary, [role=option]')
    return [...all].find((e) => e.checkVisibility() && !e.disabled && !e.ariaDisabled && (css || this.names(e).includes(name)))
  },

  // point returns the middle of a control, unless something covers it.
  point(name) {
    const e = this.find(name)
    e?.scrollIntoView({ block: 'nearest' })
    const box = e?.getClientRects()[0]
    const at = box && [box.x + box.width / 2, box.y + box.height / 2]
    return at && e.contains(document.elementFromPoint(...at)) ? at : []
  },

  // aim cancels the next click unless it hits a control, which live data can move at any time. missed ends that.
  aim(name) {
    let missed = false
    const guard = (event) => {
      missed = !this.find(name)?.contains(event.target)
      if (!missed) return
      event.preventDefault()
      event.stopImmediatePropagation()
    }
    addEventListener('click', guard, { capture: true, once: true })
    this.missed = () => {
      removeEventListener('click', guard, { capture: true })
      return missed
    }
    return true
  },

  choose(name, text) {
    const select = this.find(name)
    const option = [...(select?.options ?? [])].find((o) => o.text === text)
    if (!option) return false
    select.value = option.value
    return select.dispatchEvent(new Event('change', { bubbles: true }))
  },

  text: () => document.body.innerText.replace(/\s+/g, ' '),

  // truncated returns the texts within a selector that are not shown in full.
  truncated: (selector) =>
    [...document.querySelectorAll(`${selector} .text`)].filter((e) => e.scrollHeight > e.clientHeight + 1).map((e) => e.textContent),

  // lines returns the number of lines that the first occurrence of a word in a table takes.
  lines(word) {
    const texts = document.createTreeWalker(document.querySelector('tbody'), NodeFilter.SHOW_TEXT, (n) => n.data.includes(word) ? NodeFilter.FILTER_ACCEPT : NodeFilter.FILTER_SKIP)
    const [text, range] = [texts.nextNode(), new Range()]
    range.setStart(text, text.data.indexOf(word))
    range.setEnd(text, text.data.indexOf(word) + word.length)
    return range.getClientRects().length
  },

  async speak(language) {
    if (!document.documentElement.lang.startsWith(language)) document.querySelector('[data-language] button').click()
    await new Promise((resume) => requestAnimationFrame(() => setTimeout(resume)))
  },

  // faults returns the violations of axe-core, and the elements that make the page scroll sideways.
  async faults() {
    const { violations } = await axe.run({ resultTypes: ['violations'], preload: false })
    const out = violations.flatMap((v) => v.nodes.slice(0, 3).map((n) => `${v.id}: ${n.html.slice(0, 200)}: ${n.failureSummary}`))
    for (const box of [document.documentElement, ...document.querySelectorAll('dialog[open], .card')]) {
      if (box.scrollWidth > box.clientWidth + 1) out.push(`${box.scrollWidth} px in ${box.clientWidth}: ${box.outerHTML.slice(0, 200)}`)
    }
    return out
  },
}

// The question before a reload would block the tab. A test can dispatch the event itself.
addEventListener('beforeunload', (event) => event.isTrusted && event.stopImmediatePropagation())

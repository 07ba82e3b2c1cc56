package console

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const (
	patience = time.Minute // for anything that a page is expected to show
	uiFolder = "../../server/internal/frontend/console/ui"
)

// hostile is a text that must stay text and break no layout.
const hostile = `<script>alert(1)</script>"'<img src=x onerror=alert(2)> שלום مرحبا`

// tab is a page in a browser profile of its own, so it shares no cookies with other tests.
type tab struct {
	t    testing.TB
	ctx  context.Context
	base string // the URL of the console

	mu     sync.Mutex
	faults []string
}

// open shows a place of a node's console, such as "services?state=empty".
func open(t testing.TB, n *integration.Node, place string) *tab {
	t.Helper()
	b := newTab(t, "http://"+n.Addr()+"/console/")
	b.visit(place)
	return b
}

// openAs is open after the login of a new user with a role.
func openAs(t testing.TB, n *integration.Node, role, place string) *tab {
	t.Helper()
	user := fmt.Sprint(strings.ToLower(role), time.Now().UnixNano()%1e6)
	password := n.AddUser(t, user, role)
	b := open(t, n, "")
	b.logIn(user, password)
	b.visit(place)
	return b
}

// newTab returns an empty tab for the console at a URL.
func newTab(t testing.TB, base string) *tab {
	t.Helper()
	return attach(t, browser(t), base, chromedp.WithNewBrowserContext())
}

// sibling returns an empty tab in the same profile, which stays visible as in a window of its own.
func (b *tab) sibling() *tab {
	b.t.Helper()
	other := attach(b.t, b.ctx, b.base)
	for _, visible := range []*tab{b, other} {
		_, err := chromedp.Call(visible.ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
		require.NoError(b.t, err)
	}
	return other
}

func attach(t testing.TB, parent context.Context, base string, options ...chromedp.ContextOption) *tab { //nolint:revive // t comes first in helpers
	t.Helper()
	ctx, end := chromedp.NewContext(parent, options...)
	b := &tab{t: t, ctx: ctx, base: base}
	t.Cleanup(func() {
		end()
		b.mu.Lock()
		defer b.mu.Unlock()
		require.Empty(t, b.faults, "the page has logged errors")
	})
	b.do()
	probe, err := os.ReadFile("testdata/find.js")
	require.NoError(t, err)
	_, err = chromedp.Call(ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: string(probe)})
	require.NoError(t, err)
	messages := chromedp.Console(ctx)
	go func() { // ends with the tab
		for m, err := range messages {
			if err == nil {
				b.note(m)
			}
		}
	}()
	b.resize(1280, 800)
	return b
}

// note keeps errors, except those that tests cause on purpose: refused calls, and requests to a stopped node.
func (b *tab) note(m chromedp.ConsoleMessage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	failed, ofAPI := m.Type == "error" || m.Exception != nil, m.Source == "network" && strings.Contains(m.URL, "/rollcall/v1/")
	broken := strings.Contains(m.Text, "net::ERR_CONNECTION_") || strings.Contains(m.Text, "net::ERR_EMPTY_RESPONSE")
	stopped := broken && strings.HasPrefix(m.URL, b.base) // a browser loads the icon at any time
	if failed && !ofAPI && !stopped {
		b.faults = append(b.faults, m.URL+": "+m.Text)
	}
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	require.NoError(b.t, chromedp.Do(b.ctx, steps...))
}

// eval returns the value of an expression, in which each %s stands for an argument as JSON.
func eval[T any](b *tab, expression string, args ...any) T {
	b.t.Helper()
	for _, arg := range args {
		encoded, err := json.Marshal(arg)
		require.NoError(b.t, err)
		expression = strings.Replace(expression, "%s", strings.ReplaceAll(string(encoded), "%", `\u0025`), 1)
	}
	value, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	require.NoError(b.t, err, "%.200s", expression)
	return value
}

// reload returns when the new page has replaced the old one. chromedp may take an earlier change of the URL for its load.
func (b *tab) reload() {
	b.t.Helper()
	eval[bool](b, "window.replaced = true")
	b.do(chromedp.Reload())
	b.until("the page is loaded again", func() bool { // an evaluation fails during the reload
		loaded, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](`!window.replaced && document.readyState === "complete"`))
		return err == nil && loaded
	})
}

// until waits for a condition. A failure shows the text of the page.
func (b *tab) until(what string, holds func() bool) {
	b.t.Helper()
	tick := time.Tick(25 * time.Millisecond)
	for end := time.Now().Add(patience); !holds(); <-tick {
		if time.Now().After(end) {
			b.shoot("failed-" + strings.ReplaceAll(b.t.Name(), "/", "-"))
			require.FailNow(b.t, "waited in vain: "+what, "the page has: %.3000s", b.text())
		}
	}
}

// visit goes to a place. It keeps the page if the tab shows the console already.
func (b *tab) visit(place string) {
	b.t.Helper()
	if eval[bool](b, "location.href.startsWith(%s)", b.base) {
		eval[string](b, "location.hash = %s", "#/"+place)
	} else {
		b.do(chromedp.Navigate(b.base + "#/" + place))
	}
}

func (b *tab) logIn(user, password string) {
	b.t.Helper()
	if !b.offers("Password") {
		b.click("Log in")
	}
	b.fill("User", user)
	b.fill("Password", password)
	b.click("Log in")
	b.until("the login ends", func() bool { return !b.offers("Password") })
}

// commands returns the commands that the page offers, also those in a closed menu.
func (b *tab) commands() string {
	return eval[string](b, "[...document.querySelectorAll('.code code')].map((c) => c.textContent).join(' ')")
}

func (b *tab) text() string { return eval[string](b, "probe.text()") }

// sees waits until the page shows each text. Runs of white space count as one blank.
func (b *tab) sees(texts ...string) {
	b.t.Helper()
	for _, text := range texts {
		b.until("the page shows "+text, func() bool { return strings.Contains(b.text(), text) })
	}
}

// lacks waits until the page does not show a text.
func (b *tab) lacks(text string) {
	b.t.Helper()
	b.until("the page lacks "+text, func() bool { return !strings.Contains(b.text(), text) })
}

// offers reports whether there is an enabled control with a name now; see find in testdata/find.js.
func (b *tab) offers(name string) bool { return eval[bool](b, "!!probe.find(%s)", name) }

// click waits for a control and clicks it with the mouse, which then leaves the content.
func (b *tab) click(name string) {
	b.t.Helper()
	var at []float64
	b.until("the page offers "+name, func() bool { // at a place that is steady
		before := at
		at = eval[[]float64](b, "probe.point(%s)", name)
		if len(at) == 0 || !slices.Equal(at, before) {
			return false
		}
		eval[bool](b, "probe.aim(%s)", name)
		b.do(chromedp.MouseClickXY(at[0], at[1]), chromedp.MouseEvent(input.DispatchMouseEventTypeMouseMoved, 0, 0))
		missed, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool]("probe.missed()"))
		return err != nil || !missed // the evaluation fails if the click has loaded another page
	})
}

// fill replaces the text of a field.
func (b *tab) fill(name, text string) {
	b.t.Helper()
	b.until(name+" has the focus", func() bool { // a panel that scrolls into view can make a click miss
		b.click(name)
		return eval[bool](b, "!!probe.find(%s)?.contains(document.activeElement)", name)
	})
	eval[bool](b, "document.execCommand('selectAll')")
	_, err := chromedp.Call(b.ctx, input.InsertText, input.InsertTextParams{Text: text})
	require.NoError(b.t, err)
}

// choose picks an option of a select by its text.
func (b *tab) choose(name, option string) {
	b.t.Helper()
	b.until(name+" offers "+option, func() bool { return eval[bool](b, "probe.choose(%s, %s)", name, option) })
}

// press types keys; package kb has the special ones.
func (b *tab) press(keys string) {
	b.t.Helper()
	b.do(chromedp.KeyEvent(keys, func(event *input.DispatchKeyEventParams) {
		if event.Type == kb.KeyDown { // only after a raw one does a page that takes the key suppress its character
			event.Type = input.DispatchKeyEventTypeRawKeyDown
		}
	}))
}

func (b *tab) resize(width, height int64) { b.do(chromedp.EmulateViewport(width, height)) }

// look is a way to show a page.
type look struct {
	language, theme string
	width           int64
}

func (b *tab) show(l look) {
	b.t.Helper()
	b.resize(l.width, 800)
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: l.theme}, {Name: "prefers-reduced-motion", Value: "reduce"}},
	})
	require.NoError(b.t, err)
	eval[bool](b, "probe.speak(%s).then(() => true)", l.language)
}

// check fails for a violation of axe-core, and for content that is wider than its box. It tries both
// languages, both themes and a narrow screen; at full size in all combinations.
func (b *tab) check(name string) {
	b.t.Helper()
	if !eval[bool](b, "'axe' in window") {
		axe, err := os.ReadFile(filepath.Join(uiFolder, "node_modules/axe-core/axe.min.js"))
		require.NoError(b.t, err, "run make console-check")
		eval[bool](b, string(axe)+";true")
	}
	looks := []look{{"zh", "dark", 360}, {"en", "light", 1280}}
	if fullSize() {
		looks = append([]look{{"zh", "light", 360}, {"en", "dark", 360}, {"en", "light", 360}, {"zh", "dark", 1280}, {"zh", "light", 1280}, {"en", "dark", 1280}}, looks...)
	}
	for _, l := range looks {
		b.show(l)
		b.shoot(fmt.Sprintf("%s-%s-%s-%d", name, l.language, l.theme, l.width))
		require.Empty(b.t, eval[[]string](b, "probe.faults()"), "%s as %v", name, l)
	}
}

// shoot saves a screenshot if ROLLCALL_TEST_SHOTS names a folder.
func (b *tab) shoot(name string) {
	b.t.Helper()
	if folder := os.Getenv("ROLLCALL_TEST_SHOTS"); folder != "" {
		image, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
		require.NoError(b.t, err)
		require.NoError(b.t, os.MkdirAll(folder, 0o750))
		require.NoError(b.t, os.WriteFile(filepath.Join(folder, name+".png"), image, 0o600))
	}
}

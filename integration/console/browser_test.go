package console

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

//nolint:gochecknoglobals // one Chromium for all tests of the process
var chromium struct {
	once sync.Once
	ctx  context.Context
	err  error
	stop func()
}

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "3")
	flag.Parse()
	code := m.Run()
	if chromium.stop != nil {
		chromium.stop()
	}
	integration.RemoveBinary()
	os.Exit(code)
}

// browser returns the context of Chromium, which reaches only loopback and the namespaces of [integration.Network].
func browser(t testing.TB) context.Context {
	t.Helper()
	if testing.Short() {
		t.Skip("starts Chromium")
	}
	chromium.once.Do(func() {
		var path string
		if path, chromium.err = exec.LookPath("chromium"); chromium.err != nil {
			return
		}
		options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.IgnoreCertErrors,
			chromedp.Flag("lang", "en-US"), chromedp.Flag("no-proxy-server", true), chromedp.WSURLReadTimeout(patience),
			// Each window would otherwise render an address bar in a process of its own.
			chromedp.Flag("disable-features", "Translate,InitialWebUI,WebUIReloadButton,WebUIOmniboxPopup,WebUIOmniboxAimPopup"),
			chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE localhost, EXCLUDE 10.213.*"))
		allocator, endAllocator := chromedp.NewExecAllocator(context.Background(), options...)
		ctx, end := chromedp.NewContext(allocator)
		chromium.ctx, chromium.stop = ctx, func() { end(); endAllocator() }
		chromium.err = chromedp.Do(ctx)
	})
	require.NoError(t, chromium.err, "install chromium and fonts-noto-cjk")
	return chromium.ctx
}

// fullSize reports whether each view is checked in all languages, themes and widths.
func fullSize() bool { return os.Getenv("ROLLCALL_LONG") != "" }

package console

import (
	"path/filepath"
	"strings"
	"testing"

	"rollcall/integration"
)

// TestScreenshotsOfTheDemo writes the images of the READMEs; see `make console-screenshots`.
func TestScreenshotsOfTheDemo(t *testing.T) {
	folder := imageFolder(t)
	d := integration.StartDemo(t)
	base, login, _ := strings.Cut(d.ConsoleLink, "#/")
	b := newTab(t, base)
	b.visit(login)

	d.RequirePaste(t, d.Suggestions[3][0])
	b.visit("overview")
	b.sees("Changed before: demo-orders.yaml version 2", "Roll back…", "orders No instances")
	b.saveImage(filepath.Join(folder, "demo.png"), look{"en", "light", 1100}, 558)
	b.saveImage(filepath.Join(folder, "demo.zh.png"), look{"zh", "light", 1100}, 538)
}

// Command build bundles the console into ../dist. Run it in ui, after `npm ci`.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

func main() {
	out := flag.String("o", "../dist", "the directory that the built files replace")
	flag.Parse()
	if err := build(*out); err != nil {
		log.Fatal(err)
	}
}

func build(out string) error {
	if err := os.RemoveAll(out); err != nil {
		return err
	}
	// The editor shares no code with the application, which loads it by its URL.
	app, editor := api.Build(splitting(options(appEntry, out))), api.Build(options("src/editor.ts", out))
	if n := len(app.Errors) + len(app.Warnings) + len(editor.Errors) + len(editor.Warnings); n > 0 {
		return fmt.Errorf("esbuild has %d findings", n)
	}
	files, err := joinApp(app.OutputFiles)
	if err = cmp.Or(err, os.CopyFS(out, os.DirFS("static"))); err != nil {
		return err
	}
	for _, f := range append(files, editor.OutputFiles...) {
		if err := os.WriteFile(f.Path, f.Contents, 0o644); err != nil {
			return err
		}
	}
	return writeLicenses(out, app.Metafile+editor.Metafile)
}

func options(entry, out string) api.BuildOptions {
	return api.BuildOptions{
		EntryPoints: []string{entry}, Outdir: out, Bundle: true, Metafile: true, Format: api.FormatESModule,
		Target: api.ES2022, Charset: api.CharsetUTF8, LogLevel: api.LogLevelWarning, LegalComments: api.LegalCommentsNone,
		MinifyWhitespace: true, MinifyIdentifiers: true, MinifySyntax: true,
	}
}

// writeLicenses collects the licence of each package that is part of a script.
func writeLicenses(out, metafile string) error {
	var packages []string
	for _, match := range regexp.MustCompile(`"node_modules/((?:@[^/"]+/)?[^/"]+)/`).FindAllStringSubmatch(metafile, -1) {
		packages = append(packages, match[1])
	}
	if len(packages) == 0 {
		return errors.New("no package of node_modules is in the scripts: it must be a directory here, not a link")
	}
	slices.Sort(packages)
	var all strings.Builder
	for _, name := range slices.Compact(packages) {
		files, _ := filepath.Glob(filepath.Join("node_modules", name, "LICENSE*")) // the pattern is valid
		if len(files) != 1 {
			return fmt.Errorf("package %s has %d license files, want one", name, len(files))
		}
		text, err := os.ReadFile(files[0])
		if err != nil {
			return err
		}
		fmt.Fprintf(&all, "== %s\n\n%s\n\n", name, strings.TrimSpace(string(text)))
	}
	return os.WriteFile(filepath.Join(out, "licenses.txt"), []byte(all.String()), 0o644)
}

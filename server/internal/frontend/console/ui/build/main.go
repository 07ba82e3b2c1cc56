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
	// Each script is complete: the editor shares no code with the application, which loads it by its URL.
	entries, err := filepath.Glob("src/*.ts*")
	if err = cmp.Or(err, os.RemoveAll(out)); err != nil {
		return err
	}
	result := api.Build(api.BuildOptions{
		EntryPoints: entries, Outdir: out, Bundle: true, Write: true, Metafile: true, Format: api.FormatESModule,
		Target: api.ES2022, Charset: api.CharsetUTF8, LogLevel: api.LogLevelWarning, LegalComments: api.LegalCommentsNone,
		MinifyWhitespace: true, MinifyIdentifiers: true, MinifySyntax: true,
	})
	if n := len(result.Errors) + len(result.Warnings); n > 0 {
		return fmt.Errorf("esbuild has %d findings", n)
	}
	if err := os.CopyFS(out, os.DirFS("static")); err != nil {
		return err
	}
	return writeLicenses(out, result.Metafile)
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
		text, err := os.ReadFile(filepath.Join("node_modules", name, "LICENSE"))
		if err != nil {
			return err
		}
		fmt.Fprintf(&all, "== %s\n\n%s\n\n", name, strings.TrimSpace(string(text)))
	}
	return os.WriteFile(filepath.Join(out, "licenses.txt"), []byte(all.String()), 0o644)
}

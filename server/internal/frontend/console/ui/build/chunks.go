package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/evanw/esbuild/pkg/api"
)

// The first page needs only app.js, and each import() becomes a chunk that imports app.js. Left alone, esbuild would
// spread the shared code over many hashed files. The first load would then take several round trips, and would fail
// if a load balancer sent one of them to a node of another version.

const appEntry = "src/app.tsx"

// splitting makes each chunk import the whole application, so that esbuild puts all of that into one shared chunk.
func splitting(o api.BuildOptions) api.BuildOptions {
	const namespace = "chunk"
	o.Splitting, o.ChunkNames = true, "chunk-[hash]"
	o.Plugins = []api.Plugin{{Name: namespace, Setup: func(b api.PluginBuild) {
		root, rootErr := os.Getwd()
		b.OnResolve(api.OnResolveOptions{Filter: `^\.`}, func(a api.OnResolveArgs) (api.OnResolveResult, error) {
			if a.Kind != api.ResolveJSDynamicImport || rootErr != nil {
				return api.OnResolveResult{}, rootErr
			}
			path, err := filepath.Rel(root, filepath.Join(a.ResolveDir, a.Path)) // the hash covers the path
			return api.OnResolveResult{Path: filepath.ToSlash(path), Namespace: namespace}, err
		})
		b.OnLoad(api.OnLoadOptions{Filter: ".", Namespace: namespace}, func(a api.OnLoadArgs) (api.OnLoadResult, error) {
			contents := fmt.Sprintf("import %q; export * from %q", "./"+appEntry, "./"+a.Path)
			return api.OnLoadResult{Contents: &contents, ResolveDir: root}, nil
		})
	}}}
	return o
}

// joinApp gives the shared chunk the name app.js, which only imported it. It drops the styles of chunks: app.css has all.
func joinApp(files []api.OutputFile) ([]api.OutputFile, error) {
	var shared string
	for _, f := range files {
		if filepath.Base(f.Path) != "app.js" {
			continue
		}
		if match := regexp.MustCompile(`^import"\./(chunk-\w+\.js)";\s*$`).FindSubmatch(f.Contents); match != nil {
			shared = string(match[1])
		}
	}
	if shared == "" {
		return nil, errors.New("app.js is more than the import of one shared chunk")
	}
	var kept []api.OutputFile
	for _, f := range files {
		dir, name := filepath.Split(f.Path)
		if name == "app.js" || filepath.Ext(name) == ".css" && name != "app.css" {
			continue
		}
		if name == shared {
			f.Path = dir + "app.js"
		}
		f.Contents = bytes.ReplaceAll(f.Contents, []byte(shared), []byte("app.js"))
		kept = append(kept, f)
	}
	return kept, nil
}

package appconfig

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/config/attribute"
	"rollcall/internal/config/bundle"
	"rollcall/internal/system/durable"
	"rollcall/naming"
)

// exportResult is the result of appconfig export.
type exportResult struct {
	File           string `json:"file"`
	Namespace      string `json:"namespace"`
	Configurations int    `json:"configurations"`
	Encrypted      int    `json:"encrypted"` // by their clients
	Secret         int    `json:"secret"`    // further configurations, which it lists without their contents
	// WithPasswords are the files that seem to have passwords.
	WithPasswords []string `json:"withPasswords,omitempty"`
}

func newExport(t *cli.Tool) *cobra.Command {
	var selection api.ConfigSelection
	var force bool
	c := t.Command(cli.Spec{
		Name:  "export",
		Args:  []cli.Arg{cli.PathArg("DIR|FILE.zip")},
		Short: "Save the configurations of a namespace in a directory or a zip",
		Long: `Save the configurations of a namespace as files GROUP/DATAID, with their attributes in .metadata.yml; with
--group only those of one group. A name that ends in .zip gives a zip that Nacos can import too.

The files appear only when the export is complete, and only you can read them. Previous versions and gray
releases are not exported. "rollcall appconfig apply" publishes the files again. The metadata records each version,
so that apply does not overwrite a later one. Secret configurations are only listed there, without their contents.

With --force, an export into an existing directory keeps the other files and their attributes, and what
apply has published from that directory still counts as seen.`,
		Example: `  rollcall appconfig export ./configs
  rollcall appconfig export prod.zip -n prod --group SHOP`,
		Options: cli.Output,
		Check:   func(_ *cobra.Command, args []string) error { return checkExportTarget(filepath.Clean(args[0]), force) },
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			target := filepath.Clean(args[0])
			selection.Namespace, selection.Group = t.Namespace, namedGroup(t)
			saved, err := saveExport(target, func(w io.Writer) error { return cl.ExportConfigs(c.Context(), selection, w) })
			if err != nil {
				return err
			}
			files := saved.files
			result := exportResult{
				File: target, Namespace: t.Namespace, Configurations: len(files),
				Secret: saved.secrets, WithPasswords: saved.withPasswords,
			}
			warnOfPasswords(c, target, saved.withPasswords)
			for _, f := range files {
				if *f.DataKey != "" {
					result.Encrypted++
				}
			}
			if result.Encrypted > 0 {
				cli.Printf(c.ErrOrStderr(), "note: clients have encrypted %d of the contents. Rollcall imports them with their keys; "+
					"do not import them into Nacos, which ignores the keys\n", result.Encrypted)
			}
			if force && !isZipName(target) && selection.DataID == "" { // with --name, the other files are expected
				warnOfOtherFiles(c, target, files)
			}
			return t.Print(c.OutOrStdout(), result, func(w io.Writer) {
				cli.Printf(w, "exported %s of namespace %s to %s\n", countConfigs(len(files)), t.Namespace, target)
				if result.Secret > 0 {
					cli.Printf(w, "listed %s without content\n", cli.Counted(result.Secret, "secret configuration"))
				}
			})
		},
	})
	f := c.Flags()
	f.StringVar(&selection.DataID, "name", "", "only the data ids that match a pattern, in which * stands for any text")
	f.BoolVar(&selection.Partial, "partial", false, "leave out what you may not read, instead of failing")
	f.BoolVar(&force, "force", false, "replace the zip, or the same configurations in the directory")
	return c
}

func checkExportTarget(target string, force bool) error {
	info, err := os.Stat(target)
	switch {
	case target == "-":
		return cli.Usagef("an export is checked before it is kept, so it cannot go to standard output: name a directory or FILE.zip")
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case isZipName(target) && !info.Mode().IsRegular(), !isZipName(target) && !info.IsDir():
		return fmt.Errorf("%s exists and is of another kind: name a directory, or a file that ends in .zip", target)
	case force:
		return nil
	case !info.IsDir():
		return fmt.Errorf("%s exists: choose another name, or replace it with --force", target)
	}
	entries, err := os.ReadDir(target)
	if len(entries) > 0 {
		return fmt.Errorf("%s is not empty: choose another directory, or replace the files of the same names with --force", target)
	}
	return err
}

// savedExport describes what an export has written.
type savedExport struct {
	files         []bundle.File // without their contents, and with all attributes named
	secrets       int
	withPasswords []string
}

// saveExport fetches a zip into a private directory, verifies it, and moves it or its files to target.
func saveExport(target string, fetch func(io.Writer) error) (saved savedExport, err error) {
	asZip := isZipName(target) // the file behind a link may have any name
	target, err = durable.FollowLink(target)
	if err != nil {
		return saved, err
	}
	parent := filepath.Dir(target)
	info, err := os.Stat(target)
	merge := err == nil && info.IsDir()
	if merge { // it may be a mount, or in a directory that cannot be written
		parent = target
	}
	work := filepath.Join(parent, "..export-"+rand.Text()) // apply ignores such a name
	if err := os.Mkdir(work, 0o700); err != nil {
		return saved, cli.NotCreated(filepath.Join(parent, filepath.Base(target)), err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()

	complete, obsolete := filepath.Join(work, "complete"), ""
	b, err := fetchExport(filepath.Join(work, "fetched.zip"), fetch)
	if err == nil {
		defer func() { _ = b.Close() }() // it was only read
		saved = savedExport{files: b.Files, secrets: len(b.Secrets)}
		saved.withPasswords, err = pathsWithPasswords(b.Files)
	}
	if err == nil {
		files := slices.Concat(b.Files, b.Secrets)
		if asZip {
			err = writePrivate(complete, func(w io.Writer) error { return bundle.NewZipWriter(w, bundle.FormatNew).Copy(files) })
		} else {
			obsolete, err = unpackExport(files, complete, target, merge)
		}
	}
	if err == nil && merge {
		err = checkMergeTargets(complete, target)
	}
	if err == nil && merge {
		return saved, moveInto(target, path.Join(filepath.Base(work), filepath.Base(complete)), obsolete)
	}
	if err == nil {
		err = os.Rename(complete, target)
	}
	if err != nil {
		return saved, fmt.Errorf("%s was not written: %w", target, err)
	}
	return saved, durable.SyncDir(parent)
}

func writePrivate(name string, write func(io.Writer) error) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return cmp.Or(write(file), file.Sync(), file.Close())
}

// fetchExport saves a zip and verifies it. It names the attributes that the server has left out because they
// are empty, so that apply clears them. The caller closes the bundle.
func fetchExport(zip string, fetch func(io.Writer) error) (*bundle.Bundle, error) {
	if err := writePrivate(zip, fetch); err != nil {
		return nil, err
	}
	b, err := bundle.Open(zip, bundle.Options{})
	if err != nil {
		return nil, fmt.Errorf("the export could not be applied again: %w", err)
	}
	for n := range b.Files {
		values := &b.Files[n].Attributes
		for _, a := range attribute.All() {
			if value := a.Optional(values); *value == nil && value != &values.Type { // a type cannot be cleared
				*value = new("")
			}
		}
	}
	return b, nil
}

// unpackExport writes files into the new directory name. With merge, they fit into the directory target, and
// obsolete is that of [bundle.Writer.MergeInto].
func unpackExport(files []bundle.File, name, target string, merge bool) (obsolete string, err error) {
	if err := os.Mkdir(name, 0o700); err != nil {
		return "", err
	}
	root, err := os.OpenRoot(name)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, root.Close()) }()
	w := bundle.NewFolderWriter(root)
	if merge {
		obsolete, err = w.MergeInto(os.DirFS(target))
		if err != nil {
			return "", fmt.Errorf("the attributes of its files would be lost, so correct this or choose another directory: %w", err)
		}
	}
	return obsolete, w.Copy(files)
}

// checkMergeTargets fails if a group or a file of an export is a link in target, or if a group is a file there. The
// user has not named such a link, and it could lead to any file, such as that of another configuration.
func checkMergeTargets(export, target string) error {
	return fs.WalkDir(os.DirFS(export), ".", func(relative string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		const fix = "remove it, or choose another directory"
		name := filepath.Join(target, relative)
		switch info, missing := os.Lstat(name); {
		case missing != nil:
		case e.IsDir() && !info.IsDir():
			return fmt.Errorf("%s is a link or a file, where a group needs its directory: %s", name, fix)
		case info.Mode()&fs.ModeSymlink != 0:
			return fmt.Errorf("%s is a link, which the export would replace by a file: %s", name, fix)
		}
		return nil //nolint:nilerr // a missing target is created
	})
}

// moveInto moves the files of the directory from, which is within target, to the same places in target. It then
// removes the file obsolete, if that is not empty.
func moveInto(target, from, obsolete string) error {
	root, err := os.OpenRoot(target) // follows no link that leaves target
	if err != nil {
		return err
	}
	err = fs.WalkDir(root.FS(), from, func(name string, e fs.DirEntry, err error) error {
		to := "." + strings.TrimPrefix(name, from)
		switch {
		case err != nil:
			return err
		case e.IsDir():
			return root.MkdirAll(to, 0o700)
		}
		return root.Rename(name, to)
	})
	if err == nil && obsolete != "" {
		err = root.Remove(obsolete)
	}
	if err := errors.Join(err, root.Close()); err != nil {
		return fmt.Errorf("%s has only a part of the export: %w", target, err)
	}
	return nil
}

// warnOfOtherFiles names the files in a directory that are not from the export, and that apply would publish.
func warnOfOtherFiles(c *cobra.Command, dir string, exported []bundle.File) {
	b, err := bundle.Open(dir, bundle.Options{DefaultGroup: naming.DefaultGroup})
	if err != nil {
		cli.Printf(c.ErrOrStderr(), "warning: other files in %s keep it from being applied: %v\n", dir, err)
		return
	}
	fresh := make(map[[2]string]bool, len(exported))
	for _, f := range exported {
		fresh[[2]string{f.Group, f.DataID}] = true
	}
	for _, f := range b.Files {
		if f.Tags != nil && attribute.MarksSecret(*f.Tags) {
			const text = "warning: %s is secret, and apply refuses its file: delete that, and change its passwords\n"
			cli.Printf(c.ErrOrStderr(), text, filepath.Join(dir, f.Path))
		} else if !fresh[[2]string{f.Group, f.DataID}] {
			cli.Printf(c.ErrOrStderr(), "warning: %s is not from this export, and stays; apply would publish it\n", filepath.Join(dir, f.Path))
		}
	}
}

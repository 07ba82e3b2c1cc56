package appconfig

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"rollcall/internal/config/contents"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/config/syntax"
	"rollcall/internal/text/textfile"
)

// checkedFile is the result of appconfig check for one file.
type checkedFile struct {
	File string `json:"file"`
	api.SyntaxVerdict
}

func newCheck(t *cli.Tool) *cobra.Command {
	var kind string
	c := t.Command(cli.Spec{
		Name:  "check",
		Args:  []cli.Arg{cli.PathArg("FILE").Repeated()},
		Short: "Find syntax errors in files, without a server",
		Reads: true,
		Long: `Find the first syntax error of each YAML, JSON, XML, TOML or properties file, as a node would.
The extension of a file decides its format, and - is standard input. The exit status is 1 if a file
is broken, unreadable, blank, too large or not UTF-8, or if no file has a known format.
Valid YAML that Spring Boot cannot load gets a warning, which does not change the exit status.`,
		Example: "  rollcall appconfig check conf/*.yaml\n  rollcall appconfig check --type json - < rules",
		Options: cli.Output,
		Offline: true,
		Check: func(*cobra.Command, []string) error {
			if kind != "" && syntax.FormatOf(kind, "") == "" {
				return cli.Usagef("type is %q: it must be yaml, json, xml, toml or properties", kind)
			}
			return nil
		},
		Run: func(c *cobra.Command, files []string) error {
			var results []checkedFile
			var broken []string
			for _, file := range files {
				result := checkFile(c, file, kind)
				results = append(results, result)
				if result.Broken {
					broken = append(broken, file)
				}
			}
			err := t.PrintList(c, results, broken, func(w io.Writer) { writeCheckedFiles(w, results) })
			switch {
			case len(broken) > 0:
				return fmt.Errorf("%d of %d files cannot be published as they are", len(broken), len(files))
			case !slices.ContainsFunc(results, func(r checkedFile) bool { return r.Format != "" }):
				return errors.New("no file was checked: name the format with --type")
			}
			return err
		},
	})
	cli.StringFlag(c.Flags(), input.Word, &kind, "type", "", "yaml, json, xml, toml or properties; empty: by the extension of each file")
	formats := cli.Words("yaml", "json", "xml", "toml", "properties")
	cli.CompleteFlag(c, "type", formats)
	return c
}

// checkFile reports a file that cannot be read or published as broken, without a line.
func checkFile(c *cobra.Command, file, kind string) checkedFile {
	result := checkedFile{file, api.SyntaxVerdict{Format: syntax.FormatOf(kind, file)}}
	var content string
	var err error
	if file == "-" {
		content, err = textfile.VerbatimFrom("standard input", c.InOrStdin())
	} else {
		content, err = textfile.Verbatim(file)
	}
	if err != nil {
		result.Broken, result.Message = true, err.Error()
	} else if err := contents.Check(content); err != nil {
		result.Broken, result.Message = true, file+": "+err.Error()
	} else if fault := syntax.Check(result.Format, content); fault != nil {
		result.Broken, result.Warning = !fault.Warning, fault.Warning
		result.Line, result.Column, result.Message = fault.Line, fault.Column, fault.Message
	}
	return result
}

func writeCheckedFiles(w io.Writer, results []checkedFile) {
	for _, r := range results {
		switch {
		case r.Warning:
			cli.Printf(w, "%s:%d:%d: warning: Spring Boot cannot load this: %s\n", r.File, r.Line, r.Column, r.Message)
		case r.Line > 0:
			cli.Printf(w, "%s:%d:%d: %s\n", r.File, r.Line, r.Column, r.Message)
		case r.Broken:
			cli.Printf(w, "%s\n", r.Message) // it names the file
		case r.Format == "":
			cli.Printf(w, "%s: not checked, because the extension names no format\n", r.File)
		default:
			cli.Printf(w, "%s: valid %s\n", r.File, r.Format)
		}
	}
}

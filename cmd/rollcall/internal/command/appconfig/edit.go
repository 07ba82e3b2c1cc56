package appconfig

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// editCommand has the options of appconfig edit.
type editCommand struct {
	writeOptions
	wait  *listenerWait
	force bool
}

func newEdit(t *cli.Tool) *cobra.Command {
	e := &editCommand{writeOptions: writeOptions{tool: t}, wait: newListenerWait(t)}
	c := t.Command(cli.Spec{
		Name:  "edit",
		Args:  []cli.Arg{dataIDArg(t)},
		Short: "Change a configuration in your editor, and publish it",
		Long: `Open a configuration in the editor of VISUAL, or else of EDITOR, and publish the file when the editor ends.
Nothing is published if the file is unchanged or empty, if the editor fails, or if somebody else has published
in the meantime. The syntax is checked as for rollcall appconfig set.

If your edit cannot be published, its file is kept, and the error shows how to publish it later.`,
		Example: `  rollcall appconfig edit shop.yaml --note 'raise the pool' --wait
  VISUAL='code --wait' rollcall appconfig edit shop.yaml -n test`,
		Options: cli.Output,
		Call:    checkingNamespace(t, e.run),
	})
	e.noteFlags(c)
	e.wait.addFlag(c)
	e.wait.addRolloutFlags(c)
	c.Flags().BoolVar(&e.force, "force", false, forceUsage)
	return c
}

func (e *editCommand) run(c *cobra.Command, cl *admin.Client, args []string) error {
	t, k := e.tool, keyOf(e.tool, args[0])
	config, err := e.readEditable(c, cl, k)
	if err != nil {
		return err
	}
	path, err := writeDraft(t.Env, config.ConfigState)
	if err != nil {
		return err
	}
	if names := cli.NamesOf(config.Releases, func(s api.ConfigState) string { return s.Release }); len(names) > 0 {
		mentionReleases(c, k, &api.GrayReleases{Count: len(names), Names: names})
	}
	failure := runEditor(c.Context(), t.Env, path)
	raw, err := os.ReadFile(path)
	saved := string(raw)
	unchanged := isUnedited(config.Content, saved)
	worthless := errors.Is(err, fs.ErrNotExist) || err == nil && (unchanged || isBlank(saved))
	if files, _ := os.ReadDir(filepath.Dir(path)); worthless && failure != nil && len(files) > 1 { // such as the swap file of vim
		return fmt.Errorf("nothing was published, because %w\nThe files of the editor are kept in %s", failure, filepath.Dir(path))
	}
	if worthless {
		removeDraft(c, path)
	}
	switch {
	case failure != nil && worthless:
		return fmt.Errorf("nothing was published, because %w", failure)
	case failure != nil:
		return e.keepDraft(c, fmt.Errorf("nothing was published, because %w", failure), config, path)
	case unchanged:
		t.Progress(c, "note: an editor that returns at once needs its option to wait, as in VISUAL='code --wait'")
		if printsProposalID(t, c) {
			return nil
		}
		return t.Confirm(c, "nothing was published, because the file is unchanged", nil)
	case worthless:
		return fmt.Errorf("nothing was published, because the file is empty. To remove the configuration, use %s", hint.Config("remove", k))
	}
	result, err := e.publishDraft(c, cl, k, config.Number, path)
	if err != nil {
		return e.keepDraft(c, err, config, path)
	}
	removeDraft(c, path) // after a withdrawal, the history has the edit
	if len(config.Releases) > 0 {
		result.Gray = nil // they have been mentioned
	}
	return e.reportPublication(c, cl, e.wait, k, result)
}

// readEditable returns the live version, or the reason why it cannot be edited here.
func (e *editCommand) readEditable(c *cobra.Command, cl *admin.Client, k naming.ServiceKey) (api.Config, error) {
	config, err := cl.Consistent().ReadConfig(c.Context(), k)
	set := hint.Config("set", k) + " FILE"
	switch {
	case cli.HasCode(err, api.CodeNotFound):
		return config, fmt.Errorf("%w\nTo create it, use %s", err, set)
	case err != nil:
		return config, err
	case config.Number == 0:
		return config, fmt.Errorf("%s has only gray releases: publish its main content with %s", configText(k), set)
	case config.DataKey != "":
		return config, fmt.Errorf("%s is encrypted for its clients: publish the new ciphertext with %s --data-key KEY", configText(k), set)
	case !e.tool.Terminals.In || !e.tool.Terminals.Err:
		return config, cli.Usagef("there is no terminal for an editor: in a script, use %s", set)
	case editorOf(e.tool.Env) == "":
		return config, errors.New("there is no editor: set VISUAL or EDITOR, for example with export EDITOR=vi")
	case !e.propose && cli.ReadApproval(c.Context(), cl, k.Namespace).RequiredFor(k):
		return config, errNeedsApproval(c, k.Namespace)
	}
	return config, nil
}

// publishDraft publishes a file in the place of a version.
func (e *editCommand) publishDraft(
	c *cobra.Command, cl *admin.Client, k naming.ServiceKey, number int64, path string,
) (none api.ConfigChanged, err error) {
	content, err := readContent(c, []string{path})
	if err != nil {
		return none, err
	}
	if err := e.wait.begin(c, cl, k); err != nil {
		return none, err
	}
	return cl.ChangeConfig(c.Context(), k, api.ConfigChange{
		Content: &content, Type: new(""), Force: e.force, RolloutOptions: e.wait.rollout.options(),
		ConfigWrite: api.ConfigWrite{Note: e.note, Propose: e.propose, IfNumber: &number},
	})
}

// keepDraft adds to an error where the edit is, and the commands that publish it.
func (e *editCommand) keepDraft(c *cobra.Command, err error, config api.Config, path string) error {
	k := keyOf(e.tool, config.DataID)
	command := func(verb, rest string) string { return hint.Config(verb, k) + e.tool.GivenServer() + " " + rest }
	file := hint.Quote(path)
	set := file
	if e.note != "" {
		set += " --note " + hint.Quote(e.note)
	}
	if e.wait.rollout.on && !cli.LacksApproval(err) {
		set += " --rollout"
	}
	if e.propose {
		set += " --propose"
	} else if cli.LacksApproval(err) { // approval was turned on during the edit
		err, set = errors.New(approvalText(k.Namespace)), file+" --note "+hint.Quote(cmp.Or(e.note, "REASON"))+" --propose"
	}
	steps := fmt.Sprintf("Compare it with the live version, and publish it when the cause is fixed:\n  %s\n  %s",
		command("diff", file), command("set", fmt.Sprint(set, " --if-number ", config.Number)))
	if cli.HasCode(err, api.CodeConflict) {
		steps = fmt.Sprintf("Show the other change and merge it into your file. Then publish, with the VERSION that you have merged:\n  %s\n  %s",
			command("diff", fmt.Sprint("--from-number ", config.Number)), command("set", set+" --if-number VERSION"))
	}
	if c.Context().Err() != nil { // the program does not print that error
		err = errors.New("interrupted, so the edit may not have been published")
	}
	return cli.WithNextStep(err, "Your edit is kept in "+path+". "+steps)
}

// removeDraft removes the directory of [writeDraft].
func removeDraft(c *cobra.Command, path string) {
	if err := os.RemoveAll(filepath.Dir(path)); err != nil {
		cli.Printf(c.ErrOrStderr(), "warning: a copy of the configuration is left: %v\n", err)
	}
}

// isUnedited reports whether a saved draft has the original content. It ignores an added final line break, because
// many editors end the last line whenever they save.
func isUnedited(original, saved string) bool {
	if strings.HasSuffix(original, "\n") {
		return saved == original
	}
	return saved == original || saved == original+"\n" || saved == original+"\r\n"
}

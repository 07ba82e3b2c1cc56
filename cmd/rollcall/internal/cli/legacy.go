package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/input"
)

// This file serves the commands that have no Spec yet.

const declared = "declared"

// ReadFlags lists -o and --jq in the help of commands that print a result, and of those below them.
func (*Tool) ReadFlags(commands ...*cobra.Command) { showFlags(commands, "output", "jq") }

// ScopeFlags lists --namespace and --group in the help of commands, and of those below them.
func (*Tool) ScopeFlags(commands ...*cobra.Command) { showFlags(commands, "namespace", "group") }

// NamespaceFlag lists --namespace without --group.
func (*Tool) NamespaceFlag(commands ...*cobra.Command) { showFlags(commands, "namespace") }

// YesFlag lists --yes in the help of commands that ask for confirmation.
func (*Tool) YesFlag(commands ...*cobra.Command) { showFlags(commands, "yes") }

func showFlags(commands []*cobra.Command, names ...string) {
	for _, c := range commands {
		for _, name := range names {
			annotate(c, "flag:"+name, "shown")
		}
	}
}

func annotate(c *cobra.Command, key, value string) {
	if c.Annotations == nil {
		c.Annotations = make(map[string]string)
	}
	c.Annotations[key] = value
}

// Offline marks a command that calls no server. Its help lists only these of the options that find one.
func Offline(c *cobra.Command, flags ...string) *cobra.Command {
	annotate(c, "offline", "true")
	showFlags([]*cobra.Command{c}, flags...)
	return c
}

// Annotated reports whether a command, or one above it, has an annotation.
func Annotated(c *cobra.Command, key string) bool {
	return c != nil && (c.Annotations[key] != "" || Annotated(c.Parent(), key))
}

// listsFlag reports whether the help of a command lists a common option.
func listsFlag(c *cobra.Command, name string) bool {
	finds := slices.Contains([]string{"server", "context", "data-dir", "ca"}, name)
	return Annotated(c, "flag:"+name) || finds && !Annotated(c, "offline")
}

// ArrangeHelp groups the commands by task, and makes each help list only the options that do something.
func ArrangeHelp(root *cobra.Command) {
	addExamples(root)
	usage := root.UsageFunc()
	root.SetUsageFunc(func(c *cobra.Command) error {
		t := ToolOf(c)
		if t == nil {
			return usage(c)
		}
		common := t.command.PersistentFlags()
		common.VisitAll(func(f *pflag.Flag) { f.Hidden = !listsFlag(c, f.Name) })
		defer common.VisitAll(func(f *pflag.Flag) { f.Hidden = false })
		err := usage(c)
		if !Annotated(c, "offline") {
			Printf(c.OutOrStderr(), "\nA flag overrides a variable, and a variable overrides the context.\nROLLCALL_TOKEN, if set, is sent instead of a login.\n")
		}
		return err
	})
}

// CompleteArguments gives each command of the tree the completion that the names of its arguments and its
// options call for, unless it has its own.
func CompleteArguments(c *cobra.Command) {
	for _, sub := range c.Commands() {
		CompleteArguments(sub)
	}
	t := ToolOf(c)
	if t == nil {
		return
	}
	words := strings.Fields(strings.NewReplacer("[", "", "]", "", "...", "").Replace(c.Use))[1:]
	if c.ValidArgsFunction != nil || len(words) == 0 {
		return
	}
	switch {
	case words[0] == "SERVICE" && len(words) > 1 && words[1] == "IP:PORT":
		c.ValidArgsFunction = t.CompleteAddresses
	case strings.HasPrefix(words[0], "SERVICE"):
		c.ValidArgsFunction = t.CompleteServices
	case words[0] == "DATAID":
		c.ValidArgsFunction = func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 { // such as the file of appconfig set
				return nil, cobra.ShellCompDirectiveDefault
			}
			return t.CompleteConfigs(c, args, prefix)
		}
	case words[0] == "NODE":
		c.ValidArgsFunction = FirstArgument(t.completeNodes)
	case words[0] == "CONTEXT":
		c.ValidArgsFunction = FirstArgument(t.CompleteContexts)
	}
}

func FirstArgument(complete cobra.CompletionFunc) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return complete(c, args, prefix)
	}
}

func (t *Tool) completeNodes(c *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	return t.Complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
		nodes, err := cl.Nodes(ctx)
		return NamesOf(nodes, NodeName), err
	})
}

func NodeName(n api.NodeState) string { return n.Name }

// CheckUsage makes every mistake in the name, the arguments and the flags of a command and of those below
// it a [usageError]. Cobra would answer some with the help text and success.
func CheckUsage(c *cobra.Command) {
	for _, sub := range c.Commands() {
		CheckUsage(sub)
	}
	group, check := !c.Runnable(), c.Args
	if group {
		c.RunE = func(c *cobra.Command, _ []string) error {
			c.PrintErrf("%s\n\n%s\n", cmp.Or(c.Long, c.Short), c.UsageString())
			return Usagef("%s needs a command: %s", c.CommandPath(), strings.Join(commandNames(c), ", "))
		}
	}
	if check == nil {
		check = cobra.NoArgs
	}
	c.Args = func(c *cobra.Command, args []string) error {
		if group && len(args) > 0 {
			return UnknownCommand(c, args[0])
		}
		if n := slices.Index(args, ""); n >= 0 { // a variable of the shell that is not set
			return WithUsage(c, fmt.Errorf("argument %d is empty", n+1))
		}
		if err := check(c, args); err != nil {
			return wrongArguments(c, args, err)
		}
		return WithUsage(c, errors.Join(c.ValidateRequiredFlags(), c.ValidateFlagGroups()))
	}
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		if group && c.Flags().NArg() > 0 { // the flag may be one of the command that was meant
			return UnknownCommand(c, c.Flags().Arg(0))
		}
		return flagError(c, err)
	})
}

// wrongArguments replaces the errors of cobra, which count arguments or take them for commands.
func wrongArguments(c *cobra.Command, args []string, err error) error {
	if ExitCode(err) == 2 {
		return err
	}
	if text := err.Error(); !strings.Contains(text, "arg(s)") && !strings.HasPrefix(text, "unknown command") {
		return WithUsage(c, err)
	}
	names := strings.Fields(c.Use)[1:]
	if n := slices.IndexFunc(names, func(name string) bool { return name[0] == '-' }); n >= 0 {
		names = names[:n]
	}
	required := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name[0] == '[' })
	if len(args) < len(required) {
		err = fmt.Errorf("%s is missing", required[len(args)])
	} else if len(args) < len(names) {
		err = fmt.Errorf("%s is missing", names[len(args)])
	} else if len(args) > len(names) {
		extra := args[len(names)]
		err = fmt.Errorf("unexpected argument %q", extra)
		if slices.Contains(args, "true") || slices.Contains(args, "false") {
			err = fmt.Errorf("%w: write a truth value as --flag=false", err)
		}
	}
	return WithUsage(c, err)
}

// pathArgument matches the placeholder of an argument that may be a path, such as DIR|FILE.zip.
var pathArgument = regexp.MustCompile(`FILE|DIR|PATH`)

// ReadAsSettings makes the flags and arguments of a command, and of those below it, read values as settings do.
func ReadAsSettings(c *cobra.Command) {
	for _, sub := range c.Commands() {
		ReadAsSettings(sub)
	}
	check, names := c.Args, strings.Fields(c.Use)[1:]
	c.Args = func(c *cobra.Command, args []string) error {
		if err := check(c, args); err != nil {
			return err
		}
		for n, text := range args {
			name := "argument"
			if n < len(names) {
				name = strings.Trim(names[n], "[]")
			} else if len(names) > 0 && strings.Contains(names[len(names)-1], "...") {
				name = strings.Trim(names[len(names)-1], "[]")
			}
			var err error
			if args[n], err = readArgument(name, text); err != nil {
				return WithUsage(c, fmt.Errorf("%s is %q: %w", name, text, err))
			}
		}
		return nil
	}
}

// readArgument reads an argument by its placeholder in the usage line. The name of a file may be any text,
// because it often comes from a pattern of the shell.
func readArgument(placeholder, text string) (string, error) {
	k := input.Text
	switch {
	case pathArgument.MatchString(placeholder):
		if strings.HasPrefix(text, "~/") && !input.PathExists(text) {
			return input.ExpandHome(text)
		}
		return text, nil
	case placeholder == "ACTION" || placeholder == "SCENARIO":
		k = input.Word
	}
	value, err := k.Parse(text)
	return fmt.Sprint(value), err
}

// ReadWaitArguments lets every --wait of the tree take the next argument, if that is a duration and the
// command has its arguments without it. pflag accepts an optional value only after an equals sign.
func ReadWaitArguments(c *cobra.Command) {
	for _, sub := range c.Commands() {
		ReadWaitArguments(sub)
	}
	f := c.Flags().Lookup("wait")
	if f == nil {
		return
	}
	v, ok := f.Value.(*waitValue)
	if !ok {
		return
	}
	check, run := c.Args, c.RunE
	var rest []string
	c.Args = func(c *cobra.Command, args []string) error {
		if v.next >= 0 && v.next < len(args) {
			rest = slices.Delete(slices.Clone(args), v.next, v.next+1)
			if limit, err := time.ParseDuration(args[v.next]); err == nil && limit >= 0 && check(c, rest) == nil {
				v.limit = limit
				return nil
			}
		}
		rest = args
		return check(c, rest)
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		if v.byDefault && !f.Changed && ToolOf(c).OnTerminal() {
			v.limit = v.def
		}
		return run(c, rest)
	}
}

// AskFirst makes a command whose RunE is set ask on a terminal. Each %s of consequence is one of its arguments.
func (t *Tool) AskFirst(c *cobra.Command, consequence string) *cobra.Command {
	t.YesFlag(c)
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		text := consequence
		for _, arg := range args {
			text = strings.Replace(text, "%s", arg, 1)
		}
		if err := t.ConfirmOnTerminal(c, text); err != nil {
			return err
		}
		return run(c, args)
	}
	return c
}

// Act returns a command that makes calls to the server and prints what was done, unless that is empty.
func (t *Tool) Act(use, short, long string, args cobra.PositionalArgs, call func(*cobra.Command, *client.Admin, []string) (done string, err error)) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Long: long, Args: args,
		RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			done, err := call(c, cl, args)
			if err != nil || done == "" {
				return err
			}
			return t.Confirm(c, done, nil)
		},
	}
}

// ToolOf returns the options of a command; nil: it has none of them.
func ToolOf(c *cobra.Command) *Tool {
	if f := c.Flag("server"); f != nil {
		if v, ok := f.Value.(*serverValue); ok {
			return v.t
		}
	}
	return nil
}

// PinFirst turns the failover off, for a command that concerns the node that it is sent to.
func (t *Tool) PinFirst() error {
	if err := t.Check(); err != nil {
		return err
	}
	t.Servers = []string{t.Server}
	return nil
}

func concernsOneNode(c *cobra.Command) bool {
	return c.Name() == "healthcheck" || strings.HasSuffix(c.Use, "[NODE]") && c.Parent().Name() == "node"
}

// stringFlagKind returns the kind of a flag of the type string; empty: it has none. A name has one kind in all commands.
func stringFlagKind(name string) input.Kind {
	for k, names := range map[input.Kind]string{
		input.Path: "ca config data-dir file password-file secret-file token-file",
		input.Word: "kind output protect-threshold sort state type",
		input.List: "clusters",
		input.Tags: "tags",
		// A second --server must replace the first, which may be that of an alias for another cluster.
		input.Text: "actor address app client cluster command context data-id data-key description group grpc-service holding ip jq " +
			"name namespace node note path reason search server server-name since tag to-namespace until user username",
	} {
		if slices.Contains(strings.Fields(names), name) {
			return k
		}
	}
	return ""
}

func legacyKind(f *pflag.Flag) input.Kind {
	if k := stringFlagKind(f.Name); k != "" && f.Value.Type() == "string" {
		return k
	}
	return input.TypeKind(f.Value.Type())
}

// Legacy completes the commands without a Spec.
func Legacy(root *cobra.Command) {
	for _, c := range root.Commands() {
		if c.Annotations[declared] == "" {
			ArrangeHelp(c)
			CompleteArguments(c)
			CheckUsage(c)
			ReadAsSettings(c)
			ReadWaitArguments(c)
			explainErrors(c)
		}
	}
}

func explainErrors(c *cobra.Command) {
	for _, sub := range c.Commands() {
		explainErrors(sub)
	}
	if run, t := c.RunE, ToolOf(c); run != nil && t != nil {
		c.RunE = func(c *cobra.Command, args []string) error {
			err := t.explain(&Spec{OneNode: concernsOneNode(c), ReadsNacos: c.Name() == "import"}, run(c, args))
			if hint := TruthValueHint(c); hint != "" && ExitCode(err) == 1 && !strings.Contains(c.Use, "VALUE") {
				return fmt.Errorf("%w\n%s", err, hint)
			}
			return err
		}
	}
}

package access

import (
	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// CA returns the command ca.
func CA(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "ca",
		Short: "Print the CA certificate of the cluster, which clients with TLS have to trust",
		Reads: true,
		Example: `  rollcall ca > ca.pem
  rollcall ca --server n1:8848`,
		Commands: []*cobra.Command{newCARotate(t)},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			text, err := cl.Authority(c.Context())
			c.Print(text)
			return err
		},
	})
}

// caStep is a step of a rotation, which a flag with its name selects.
type caStep struct {
	name                     api.CAStep
	usage, consequence, done string
}

func caSteps() []caStep {
	const (
		endsLogins = ", and everybody who uses `rollcall login` must log in again"
		distribute = ": give the clients that trust it the output of `rollcall ca`"
	)
	return []caStep{
		{
			name: api.CASwitch, usage: "step 2: let the nodes use the new CA",
			consequence: "Clients that trust only the old CA will no longer connect",
			done:        "the nodes use the new CA: when all clients have reconnected, run `rollcall ca rotate --drop`",
		},
		{
			name: api.CADrop, usage: "step 3: delete the old CA",
			consequence: "This deletes the old CA" + endsLogins,
			done:        "dropped the old CA" + distribute + ", and repeat `rollcall login`",
		},
		{
			name: api.CAAbort, usage: "delete the new CA, and return to the old one",
			consequence: "This deletes the new CA",
			done:        "the nodes use the old CA, and the new one is deleted",
		},
		{
			name: api.CANow, usage: "replace the CA at once, without an overlap",
			consequence: "No client will connect with TLS until it trusts the new CA" + endsLogins,
			done:        "replaced the CA" + distribute + ", and repeat `rollcall login`",
		},
	}
}

func newCARotate(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:  "rotate",
		Short: "Replace the CA of the cluster, in three steps",
		Long: `Replace the CA of the cluster. Without a flag, the command creates the new CA, and "rollcall ca"
prints both. When all clients trust both, continue with --switch, and then with --drop. Clients
trust the old CA until you give them the output of "rollcall ca" once more.`,
		Example: `  rollcall ca rotate
  rollcall ca rotate --switch
  rollcall ca rotate --drop`,
		Options: cli.Yes,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			for _, step := range caSteps() {
				if selected, _ := c.Flags().GetBool(string(step.name)); selected {
					if err := t.ConfirmOnTerminal(c, step.consequence); err != nil {
						return err
					}
					return printChange(t, c, step.done, cl.Do(c.Context(), endpoint.RotateCA, nil, api.CARotation{Step: step.name}))
				}
			}
			const done = "created a new CA: give all clients the output of `rollcall ca`, " +
				"and then run `rollcall ca rotate --switch`"
			return printChange(t, c, done, cl.Do(c.Context(), endpoint.RotateCA, nil, api.CARotation{Step: api.CAPrepare}))
		},
	})
	var flags []string
	for _, step := range caSteps() {
		c.Flags().Bool(string(step.name), false, step.usage)
		flags = append(flags, string(step.name))
	}
	c.MarkFlagsMutuallyExclusive(flags...)
	return c
}

package access

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/admin"
)

// Logout returns the command logout.
func Logout(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "logout",
		Short: "Revoke and forget the saved token for the cluster",
		Long: `Revoke the saved token for the cluster of --server on all nodes, and forget it. If the cluster cannot
store that, the command exits with 1: commands no longer use the token, and the next logout revokes it.
"rollcall user logout" ends all sessions of a user.`,
		Example: `  rollcall logout
  rollcall logout --context prod`,
		Run: func(c *cobra.Command, _ []string) error { return logOut(t, c) },
	})
}

func logOut(t *cli.Tool, c *cobra.Command) error {
	var id admin.Identity
	cl, unreachable := t.Anonymous()
	if unreachable == nil {
		id, unreachable = cl.Identify(c.Context())
	}
	ofCluster := func(l profile.Login) bool { return len(l.Cluster) > 0 && bytes.Equal(l.Cluster, id.Cluster) }
	selected := func(key string, l profile.Login) bool {
		context, madeAt := profile.SplitLoginKey(key)
		if t.Profile != nil && context != "" {
			return context == t.ContextName
		}
		return cli.NamesServer(t.Servers, madeAt) || ofCluster(l)
	}
	unfinished := slices.DeleteFunc(t.Profiles.Logouts(), func(l profile.Logout) bool {
		if len(id.Cluster) > 0 { // the token of a previous cluster at this address must not fail every logout
			return !ofCluster(l.Login)
		}
		return !selected(l.Key, l.Login)
	})
	logouts, err := t.Profiles.BeginLogouts(selected)
	if err != nil {
		return err
	}
	logouts = append(logouts, unfinished...)
	if len(logouts) == 0 {
		return errors.Join(fmt.Errorf("no token is saved for %s", t.Server), unreachable)
	}
	revoked, err := t.Revoke(c.Context(), logouts)
	switch {
	case err != nil:
		return err
	case revoked < len(logouts):
		c.Println("logged out on this machine")
	default:
		c.Println("logged out, and revoked the token on all nodes")
	}
	return nil
}

package link

import (
	"context"
	"math/rand/v2"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/cmd/rollcall/internal/move/linkconfig"
	"rollcall/internal/admin"
)

const followFlag = "follow-configs"

// configs returns the settings for the configurations of a link whose sides are complete.
func (o *command) configs(c *cobra.Command) linkconfig.Config {
	there := o.cfg.Sides[link.There]
	return linkconfig.Config{
		Servers: there.Servers, OneWay: o.cfg.OneWay, Problems: o.cfg.Problems, Print: o.cfg.Print,
		Here:   o.cfg.Sides[link.Here].String(),
		Follow: o.follow || there.Nacos && !c.Flags().Changed(followFlag),
		Connect: func(ctx context.Context) (admins [2]*admin.Client, err error) {
			for side, r := range o.cfg.Sides {
				if admins[side], err = o.reach(ctx, r); err != nil {
					break
				}
			}
			return admins, err
		},
	}
}

// reach returns a client of a node of a side that answers, with the credentials of the link. The order is random,
// so that a node which answers but fails is not chosen every time.
func (o *command) reach(ctx context.Context, r link.Registry) (admin *admin.Client, err error) {
	for _, n := range rand.Perm(len(r.Servers)) {
		if admin, err = o.tool.Admin(r.Servers[n]); err != nil {
			return nil, err
		}
		if _, err = admin.Identify(ctx); err != nil {
			continue
		}
		if r.NewToken != nil {
			token, err := r.NewToken(ctx)
			return admin.WithToken(token), err
		}
		if r.Username == "" {
			return o.tool.WithToken(admin, r.Token, r.TokenFile)
		}
		return admin.WithNacosLogin(ctx, r.Username, r.Password)
	}
	return nil, err
}

package appconfig

import (
	"rollcall/api"
	"rollcall/naming"
)

// readAtOnce is the number of configurations of one request. Usual names then fit into the URL that a proxy accepts.
const readAtOnce = 100

// readAhead fetches configurations for [diffCommand.readListed] with one request for each namespace, and drops the
// previous ones. It ignores errors, because a proxy may refuse the URL of many long names. readListed then asks for
// each, and reports a cause that remains.
func (d *diffCommand) readAhead(configs []*api.ConfigState) {
	names := make(map[string][]string)
	for _, s := range configs {
		names[s.Namespace] = append(names[s.Namespace], s.Group+"/"+s.DataID)
	}
	d.fetched = make(map[naming.ServiceKey]api.ConfigState)
	for namespace := range names {
		found, _ := d.local.ReadContents(d.command.Context(), namespace, names[namespace])
		for _, s := range found {
			d.fetched[keyOfState(&s)] = s
		}
	}
}

// readListed returns a listed configuration with its content and all attributes. A local read is enough if it has the
// listed version.
func (d *diffCommand) readListed(listed *api.ConfigState) (api.Config, error) {
	ctx := d.command.Context()
	k := keyOfState(listed)
	s, ok := d.fetched[k]
	if !ok {
		c, _ := d.local.ReadConfig(ctx, k) // the consistent read reports an error
		s = c.ConfigState
	}
	if s.Number == listed.Number && s.MD5 == listed.MD5 {
		return api.Config{ConfigState: s}, nil
	}
	// A load balancer has chosen a node that lags, or the configuration has changed since it was listed.
	return d.server.ReadConfig(ctx, k)
}

// unread returns the configurations whose contents a comparison of some pairs is going to read.
func unread(pairs []diffPair) (configs []*api.ConfigState) {
	for _, p := range pairs {
		for _, s := range []*api.ConfigState{p.from.stored, p.to.stored} {
			if p.from.md5 != p.to.md5 && s != nil && s.Content == "" && s.Release == "" {
				configs = append(configs, s)
			}
		}
	}
	return configs
}

func keyOfState(s *api.ConfigState) naming.ServiceKey {
	return naming.ServiceKey{Namespace: s.Namespace, Group: s.Group, Name: s.DataID}
}

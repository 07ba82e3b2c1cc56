package appconfig

import (
	"rollcall/api"
	"rollcall/naming"
)

// readAtOnce is the number of configurations of one request. Usual names then fit into the URL that a proxy accepts.
const readAtOnce = 100

// readAhead fetches configurations for [diffCommand.read] with one request for each namespace, and drops the previous
// ones. It ignores errors, such as that of a 0.6.0 node: read then asks for each, and reports the cause.
func (d *diffCommand) readAhead(configs []*api.ConfigState) {
	names := make(map[string][]string)
	for _, s := range configs {
		names[s.Namespace] = append(names[s.Namespace], s.Group+"/"+s.DataID)
	}
	d.fetched = make(map[naming.ServiceKey]api.ConfigState)
	for namespace := range names {
		found, _ := d.server.ReadContents(d.command.Context(), namespace, names[namespace])
		for _, s := range found {
			d.fetched[keyOfState(&s)] = s
		}
	}
}

// read returns a configuration with its content and all attributes.
func (d *diffCommand) read(k naming.ServiceKey) (api.Config, error) {
	if s, ok := d.fetched[k]; ok {
		return api.Config{ConfigState: s}, nil
	}
	return d.server.ReadConfig(d.command.Context(), k)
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

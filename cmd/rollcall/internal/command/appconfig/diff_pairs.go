package appconfig

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/bundle"
	"rollcall/naming"
)

// listedSide returns the side of a configuration in a list, which has only the common attributes.
func (d *configDiff) listedSide(s api.ConfigState) configSide {
	return configSide{
		label: s.Namespace + "/" + s.Group + "/" + s.DataID, md5: s.MD5,
		attributes: bundle.Attributes{Type: &s.Type, App: &s.App, Description: &s.Description, Tags: &s.Tags},
		content: func() (string, error) {
			c, err := d.server.ReadConfig(d.command.Context(), naming.ServiceKey{Namespace: s.Namespace, Group: s.Group, Name: s.DataID})
			return c.Content, err
		},
	}
}

// readSide returns the side of a version that was read with its content. The mark of a removal is absent.
func (d *configDiff) readSide(c api.Config) configSide {
	if c.Content == "" {
		return configSide{}
	}
	side := d.listedSide(c.ConfigState)
	side.content = func() (string, error) { return c.Content, nil }
	a := &side.attributes
	a.DataKey, a.Use, a.Effect, a.Schema = &c.DataKey, &c.Use, &c.Effect, &c.Schema
	return side
}

// presentSide reads a configuration, which need not exist.
func (d *configDiff) presentSide(k naming.ServiceKey) (configSide, error) {
	c, err := d.server.ReadConfig(d.command.Context(), k)
	if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeNotFound && !client.LacksRoute(err) {
		return configSide{}, nil
	}
	return d.readSide(c), err
}

// listed returns the sides of the configurations of a namespace, or of --group.
func (d *configDiff) listed(namespace string) (map[[2]string]configSide, error) {
	if err := naming.CheckNamespace(namespace); err != nil { // a list would take * for all
		return nil, cli.Usage(err)
	}
	all, err := d.server.FindConfigs(d.command.Context(), api.ConfigsQuery{Namespace: namespace, Group: namedGroup(d.Tool, d.command)})
	sides := make(map[[2]string]configSide, len(all))
	for _, s := range all {
		sides[[2]string{s.Group, s.DataID}] = d.listedSide(s)
	}
	return sides, err
}

// paired returns the sorted pairs of two sets. With all it includes those that only the first set has.
func paired(from, to map[[2]string]configSide, all bool) []configPair {
	var pairs []configPair
	for name, side := range to {
		pairs = append(pairs, configPair{name[0], name[1], from[name], side})
	}
	for name, side := range from {
		if _, both := to[name]; all && !both {
			pairs = append(pairs, configPair{group: name[0], dataID: name[1], from: side})
		}
	}
	slices.SortFunc(pairs, func(a, b configPair) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.dataID, b.dataID))
	})
	return pairs
}

// files compares the server with a folder or a zip.
func (d *configDiff) files(source string) error {
	b, err := openConfigFiles(d.Tool, d.command, d.server, source, d.Namespace, false)
	if err != nil {
		return err
	}
	defer func() { _ = b.Close() }() // it was only read
	stored, err := d.listed(d.Namespace)
	if err != nil {
		return err
	}
	files := make(map[[2]string]configSide, len(b.Files))
	for _, f := range b.Files {
		name := [2]string{f.Group, f.DataID}
		files[name] = configSide{label: f.Path, md5: f.MD5, attributes: f.Attributes, content: f.Content}
		if side, exists := stored[name]; exists && cmp.Or(f.DataKey, f.Use, f.Effect, f.Schema) != nil { // which a list lacks
			full, err := d.presentSide(naming.ServiceKey{Namespace: d.Namespace, Group: f.Group, Name: f.DataID})
			if err != nil {
				return err
			}
			side.attributes = full.attributes
			stored[name] = side
		}
	}
	if d.prune {
		if err := d.addGrayOnly(stored, files); err != nil {
			return err
		}
	}
	err = d.show(paired(stored, files, d.prune))
	if len(b.Unrecognized) > 0 && (err == nil || errors.Is(err, cli.ErrDifferent)) {
		return errUnrecognized(source)
	}
	return err
}

// addGrayOnly adds the configurations that have only gray releases and no file, because prune removes those too.
func (d *configDiff) addGrayOnly(stored, files map[[2]string]configSide) error {
	ctx := d.command.Context()
	gray, err := d.server.FindConfigs(ctx, api.ConfigsQuery{Namespace: d.Namespace, Group: namedGroup(d.Tool, d.command), Gray: true})
	for _, s := range gray {
		name := [2]string{s.Group, s.DataID}
		if _, hasFile := files[name]; hasFile || s.Release == "" {
			continue
		}
		side := d.listedSide(s)
		side.label += " (gray release " + s.Release + ")"
		side.content = func() (string, error) {
			c, err := d.server.ReadConfigVersion(ctx, naming.ServiceKey{Namespace: s.Namespace, Group: s.Group, Name: s.DataID}, s.Number)
			return c.Content, err
		}
		stored[name] = side
	}
	return err
}

// file compares a configuration with a file.
func (d *configDiff) file(k naming.ServiceKey, name string) error {
	content, err := configContent(d.command, []string{name})
	if err != nil {
		return err
	}
	stored, err := d.presentSide(k)
	if err != nil {
		return err
	}
	file := configSide{label: name, md5: bundle.Checksum([]byte(content)), content: func() (string, error) { return content, nil }}
	return d.show([]configPair{{k.Group, k.Name, stored, file}})
}

// versions compares two versions of a configuration.
func (d *configDiff) versions(k naming.ServiceKey) error {
	version := func(number int64) (configSide, error) {
		c, err := d.server.ReadConfigVersion(d.command.Context(), k, number)
		side := d.readSide(c)
		side.label += fmt.Sprintf(" (version %d)", number)
		return side, err
	}
	p := configPair{group: k.Group, dataID: k.Name}
	var err error
	if p.from, err = version(d.fromNumber); err != nil {
		return err
	}
	if d.command.Flags().Changed("to-number") {
		p.to, err = version(d.toNumber)
	} else {
		p.to, err = d.presentSide(k)
	}
	if err != nil {
		return err
	}
	return d.show([]configPair{p})
}

// namespaces compares the configurations of two namespaces, or only that of a key with a name.
func (d *configDiff) namespaces(k naming.ServiceKey) error {
	if d.toNamespace == k.Namespace {
		return cli.Usagef("--to-namespace is %s, and so is --namespace: name two namespaces", k.Namespace)
	}
	var sides [2]map[[2]string]configSide
	for n, namespace := range []string{k.Namespace, d.toNamespace} {
		var err error
		if sides[n], err = d.selected(naming.ServiceKey{Namespace: namespace, Group: k.Group, Name: k.Name}); err != nil {
			return err
		}
	}
	if len(sides[0])+len(sides[1]) == 0 {
		return fmt.Errorf("neither %s nor %s has such a configuration: check the names and --group; a namespace is an id, not a name", k.Namespace, d.toNamespace)
	}
	return d.show(paired(sides[0], sides[1], true))
}

// selected is [configDiff.listed], or for a key with a name just that configuration.
func (d *configDiff) selected(k naming.ServiceKey) (map[[2]string]configSide, error) {
	if k.Name == "" {
		return d.listed(k.Namespace)
	}
	side, err := d.presentSide(k)
	if side.content == nil {
		return nil, err
	}
	return map[[2]string]configSide{{k.Group, k.Name}: side}, err
}

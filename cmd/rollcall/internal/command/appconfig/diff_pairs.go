package appconfig

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/config/attribute"
	"rollcall/internal/config/bundle"
	"rollcall/naming"
)

// listedSide returns the side of a configuration in a list, which has only the common attributes.
func (d *diffCommand) listedSide(s api.ConfigState) diffSide {
	return diffSide{
		label: s.Namespace + "/" + s.Group + "/" + s.DataID, md5: s.MD5, attributes: onlyListed(attribute.Of(&s)), stored: &s,
		secret: s.Secret,
		content: func() (string, error) {
			c, err := d.readListed(&s)
			return c.Content, err
		},
	}
}

// onlyListed drops the attributes that come only with the content.
func onlyListed(values attribute.Values) attribute.Values {
	for _, a := range attribute.All() {
		if !a.Listed {
			*a.Optional(&values) = nil
		}
	}
	return values
}

// readSide returns the side of a version that was read with its content. The mark of a removal is absent.
func (d *diffCommand) readSide(c api.Config) diffSide {
	if c.Content == "" {
		return diffSide{}
	}
	side := d.listedSide(c.ConfigState)
	side.content = func() (string, error) { return c.Content, nil }
	attributes := c.ConfigState
	attributes.Content = "" // they can outlast the side
	side.attributes = attribute.Of(&attributes)
	return side
}

// presentSide reads a configuration, which need not exist.
func (d *diffCommand) presentSide(k naming.ServiceKey) (diffSide, error) {
	return d.sideIfPresent(d.server.ReadConfig(d.command.Context(), k))
}

// sideIfPresent returns the side for the result of a read.
func (d *diffCommand) sideIfPresent(c api.Config, err error) (diffSide, error) {
	if cli.HasCode(err, api.CodeNotFound) {
		return diffSide{}, nil
	}
	return d.readSide(c), err
}

// listed returns the sides of the configurations of a namespace, or of --group.
func (d *diffCommand) listed(namespace string) (map[[2]string]diffSide, error) {
	if err := naming.CheckNamespace(namespace); err != nil { // a list would take * for all
		return nil, cli.Usage(err)
	}
	all, err := d.server.FindConfigs(d.command.Context(), api.ConfigsQuery{Namespace: namespace, Group: namedGroup(d.Tool)})
	sides := make(map[[2]string]diffSide, len(all))
	for _, s := range all {
		sides[[2]string{s.Group, s.DataID}] = d.listedSide(s)
	}
	return sides, err
}

// paired returns the sorted pairs of two sets. With all it includes those that only the first set has.
func paired(from, to map[[2]string]diffSide, all bool) []diffPair {
	var pairs []diffPair
	for name, side := range to {
		pairs = append(pairs, diffPair{name[0], name[1], from[name], side})
	}
	for name, side := range from {
		if _, both := to[name]; all && !both {
			pairs = append(pairs, diffPair{group: name[0], dataID: name[1], from: side})
		}
	}
	slices.SortFunc(pairs, func(a, b diffPair) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.dataID, b.dataID))
	})
	return pairs
}

// files compares the server with a directory or a zip.
func (d *diffCommand) files(source string) error {
	b, err := openFiles(d.Tool, d.command, d.server, source, d.Namespace, false)
	if err != nil {
		return err
	}
	defer func() { _ = b.Close() }() // it was only read
	stored, err := d.listed(d.Namespace)
	if err != nil {
		return err
	}
	files := make(map[[2]string]diffSide, len(b.Files))
	var incomplete []*api.ConfigState // the files name attributes that the list lacks
	for _, f := range b.Files {
		name := [2]string{f.Group, f.DataID}
		files[name] = diffSide{label: f.Path, md5: f.MD5, attributes: f.Attributes, content: f.Content}
		if side, exists := stored[name]; exists && f.Attributes != onlyListed(f.Attributes) {
			incomplete = append(incomplete, side.stored)
		}
	}
	if err := d.completeAttributes(stored, incomplete); err != nil {
		return err
	}
	if d.prune {
		if err := d.addGrayOnly(stored, files); err != nil {
			return err
		}
	}
	d.addSecrets(b, stored, files)
	err = d.show(paired(stored, files, d.prune))
	if len(b.Unrecognized) > 0 && (err == nil || errors.Is(err, cli.ErrDifferent)) {
		return errUnrecognized(source)
	}
	return err
}

// addSecrets completes the side of the files. It agrees with each secret configuration, which apply neither writes nor
// prunes. One that the files list and the server lacks is a difference.
func (d *diffCommand) addSecrets(b *bundle.Bundle, stored, files map[[2]string]diffSide) {
	for _, f := range b.Secrets {
		name := [2]string{f.Group, f.DataID}
		if stored[name].secret {
			continue
		}
		// A list leaves out what the caller may not read, and the job of a pull request should not read secrets.
		_, err := d.presentSide(naming.ServiceKey{Namespace: d.Namespace, Group: f.Group, Name: f.DataID})
		if cli.HasCode(err, api.CodeForbidden) {
			const note = "note: the secret %s/%s is not compared, because you may not read it\n"
			cli.Printf(d.command.ErrOrStderr(), note, f.Group, f.DataID)
			continue
		}
		files[name] = diffSide{md5: "unknown", secret: true, content: func() (string, error) { return "", nil }}
	}
	for name, side := range stored {
		if _, hasFile := files[name]; side.secret && !hasFile {
			files[name] = side
		}
	}
}

// completeAttributes gives the sides of some listed configurations all their attributes.
func (d *diffCommand) completeAttributes(sides map[[2]string]diffSide, configs []*api.ConfigState) error {
	for some := range slices.Chunk(configs, readAtOnce) {
		d.readAhead(some)
		for _, s := range some {
			full, err := d.sideIfPresent(d.readListed(s))
			if err != nil {
				return err
			}
			name := [2]string{s.Group, s.DataID}
			side := sides[name]
			side.attributes = full.attributes
			sides[name] = side
		}
	}
	return nil
}

// addGrayOnly adds the configurations that have only gray releases and no file, because prune removes those too.
func (d *diffCommand) addGrayOnly(stored, files map[[2]string]diffSide) error {
	ctx := d.command.Context()
	gray, err := d.server.FindConfigs(ctx, api.ConfigsQuery{Namespace: d.Namespace, Group: namedGroup(d.Tool), Gray: true})
	for _, s := range gray {
		name := [2]string{s.Group, s.DataID}
		if _, hasFile := files[name]; hasFile || s.Release == "" {
			continue
		}
		side := d.listedSide(s)
		side.label += " (gray release " + s.Release + ")"
		side.content = func() (string, error) {
			c, err := d.server.ReadConfigVersion(ctx, keyOfState(&s), s.Number)
			return c.Content, err
		}
		stored[name] = side
	}
	return err
}

// file compares a configuration with a file.
func (d *diffCommand) file(k naming.ServiceKey, name string) error {
	content, err := readContent(d.command, []string{name})
	if err != nil {
		return err
	}
	stored, err := d.presentSide(k)
	if err != nil {
		return err
	}
	file := diffSide{label: name, md5: bundle.Checksum([]byte(content)), content: func() (string, error) { return content, nil }}
	return d.show([]diffPair{{k.Group, k.Name, stored, file}})
}

// versions compares two versions of a configuration.
func (d *diffCommand) versions(k naming.ServiceKey) error {
	version := func(number int64) (diffSide, error) {
		c, err := d.server.ReadConfigVersion(d.command.Context(), k, number)
		side := d.readSide(c)
		side.label += fmt.Sprintf(" (version %d)", number)
		return side, err
	}
	from, err := version(d.fromNumber)
	if err != nil {
		return err
	}
	p := diffPair{group: k.Group, dataID: k.Name, from: from}
	if d.command.Flags().Changed("to-number") {
		p.to, err = version(d.toNumber)
	} else {
		p.to, err = d.presentSide(k)
	}
	if err != nil {
		return err
	}
	return d.show([]diffPair{p})
}

// namespaces compares the configurations of two namespaces, or only that of a key with a name.
func (d *diffCommand) namespaces(k naming.ServiceKey) error {
	var sides [2]map[[2]string]diffSide
	for n, namespace := range []string{k.Namespace, d.toNamespace} {
		selected, err := d.selected(naming.ServiceKey{Namespace: namespace, Group: k.Group, Name: k.Name})
		if err != nil {
			return err
		}
		sides[n] = selected
	}
	if len(sides[0])+len(sides[1]) == 0 {
		return fmt.Errorf("neither %s nor %s has such a configuration: check the names and --group; a namespace is an id, not a name",
			k.Namespace, d.toNamespace)
	}
	return d.show(paired(sides[0], sides[1], true))
}

// selected is [diffCommand.listed], or for a key with a name just that configuration.
func (d *diffCommand) selected(k naming.ServiceKey) (map[[2]string]diffSide, error) {
	if k.Name == "" {
		return d.listed(k.Namespace)
	}
	side, err := d.presentSide(k)
	if side.content == nil {
		return nil, err
	}
	return map[[2]string]diffSide{{k.Group, k.Name}: side}, err
}

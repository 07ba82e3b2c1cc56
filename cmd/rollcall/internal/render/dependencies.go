package render

import (
	"context"
	"regexp"
	"slices"

	"rollcall/internal/protocol/applied"
	"rollcall/naming"
)

// A drain must leave an instance in each selection of a template, and one in the file. A selection tells the nodes what
// it needs. An if does not, so its effect is read from the result.

// reportDependencies tells the nodes which parts of the lists a content depends on. Until the program has it, that is
// done only for new subscriptions: a guard with the next file is better than none.
func (v *view) reportDependencies(t *Template, content []byte, isLoaded bool) {
	isDue := func(key naming.ServiceKey) bool { return isLoaded || !v.inputs.services[key].hasDependencies }
	if !slices.ContainsFunc(v.sources().Services, isDue) {
		return
	}
	inFile := v.partlyWritten(content)
	substitutes := v.substitutes(t, inFile)
	for key, l := range v.lists {
		if !isDue(key) {
			continue
		}
		parts := slices.Clone(l.selections)
		if keys := slices.Concat(inFile[key], substitutes[key]); len(keys) > 0 {
			parts = append(parts, applied.Selection{Instances: sample(keys, applied.MaxSelectedInstances)})
		}
		v.inputs.services[key].hasDependencies = true
		v.inputs.hooks.Selected(key, parts)
	}
}

// partlyWritten returns the instances in a content, for the lists of which it has only a part. For the others, the
// selections are better: they also cover the instances that the file does not have yet.
func (v *view) partlyWritten(content []byte) map[naming.ServiceKey][]naming.InstanceKey {
	words := wordsOf(content)
	parts := make(map[naming.ServiceKey][]naming.InstanceKey)
	for key, l := range v.lists {
		written := l.written(words)
		isComplete := len(written) == len(l.selected()) && len(l.usable) == len(l.inTraffic)
		if len(written) > 0 && !isComplete {
			parts[key] = written
		}
	}
	return parts
}

// substitutes returns the instances that would take the places of others, as in a template that writes only the first.
func (v *view) substitutes(
	t *Template, gone map[naming.ServiceKey][]naming.InstanceKey,
) map[naming.ServiceKey][]naming.InstanceKey {
	if len(gone) == 0 {
		return nil
	}
	trial := v.inputs.view()
	trial.contents = v.contents
	trial.listings = v.listings
	trial.used = slices.Clone(v.used)
	trial.isClosed = true
	for key, l := range v.lists {
		trial.lists[key] = l.without(gone[key])
	}
	content, _ := t.execute(context.Background(), trial) // after an error, the file would have no substitute
	words := wordsOf(content)
	found := make(map[naming.ServiceKey][]naming.InstanceKey)
	for key := range gone {
		found[key] = trial.lists[key].written(words)
	}
	return found
}

// without returns the list as a new round would see it if some instances were gone.
func (l *list) without(gone []naming.InstanceKey) *list {
	isGone := make(map[naming.InstanceKey]bool)
	for _, key := range gone {
		isGone[key] = true
	}
	rest := new(list)
	usable := slices.DeleteFunc(slices.Clone(l.usable), func(i *naming.Instance) bool { return isGone[i.Key()] })
	rest.show(usable, 1, func(string) {})
	return rest
}

// written returns the instances that are in a content. Neither test suffices alone: a template can ask for an address
// only to compare it, and the content can have an address for another service.
func (l *list) written(words map[string]bool) []naming.InstanceKey {
	var byAddress, byIP []naming.InstanceKey
	for n, i := range l.shown {
		if !*i.isLocated {
			continue
		}
		if words[i.Address()] {
			byAddress = append(byAddress, l.usable[n].Key())
		}
		if words[i.IP()] {
			byIP = append(byIP, l.usable[n].Key())
		}
	}
	if len(byAddress) == 0 { // the file has no ports, or has them apart
		return byIP
	}
	return byAddress
}

// sample returns at most count elements, evenly spaced. A drain that leaves one of them leaves one of all.
func sample[T any](all []T, count int) []T {
	some := make([]T, min(count, len(all)))
	for n := range some {
		some[n] = all[n*len(all)/len(some)]
	}
	return some
}

var (
	// addressWord matches an address or a host, and other words.
	addressWord = regexp.MustCompile(`\[[0-9A-Fa-f:.]+\]:[0-9]+|[0-9A-Za-z.:-]+`)
	// innerAddress matches an address or a host within a word, as in tcp:10.0.0.7:80 or web-10.0.0.7.
	innerAddress = regexp.MustCompile(`(?:[0-9]+\.){3}[0-9]+(?::[0-9]+)?|[A-Za-z][0-9A-Za-z.-]*:[0-9]+$`)
)

func wordsOf(content []byte) map[string]bool {
	words := make(map[string]bool)
	for _, word := range addressWord.FindAllString(string(content), -1) {
		if words[word] {
			continue
		}
		words[word] = true
		for _, inner := range innerAddress.FindAllString(word, -1) {
			words[inner] = true
		}
	}
	return words
}

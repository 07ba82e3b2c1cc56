// Package keydiff compares two contents of a configuration by their keys.
package keydiff

import (
	"context"
	"errors"
	"slices"

	"rollcall/api"
	"rollcall/internal/config/passwords"
	"rollcall/internal/config/syntax"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/parsing"
)

// The limits of an answer.
const (
	maxItems     = 500
	maxTextBytes = 500 // of a key or a value
)

var (
	errEncrypted = errors.New("the content is encrypted")
	errSecret    = errors.New("the content is secret")
)

// Side is a configuration in one namespace. Version is nil if it does not exist there.
type Side struct {
	Key     naming.ServiceKey
	Version *appconfig.Version
}

// Differ compares contents. It has its own queue, so that comparisons cannot delay publications.
type Differ struct{ queue *parsing.Queue }

// New returns a Differ with an empty queue.
func New() *Differ { return &Differ{parsing.NewQueue()} }

// Compare compares the sides "here" and "there". A content without readable keys is no error: the result has the
// reason. It fails with [parsing.ErrBusy], or with the error of ctx.
func (d *Differ) Compare(ctx context.Context, sides [2]Side, showSecrets bool) (api.KeyComparison, error) {
	out, properties, err := d.compare(ctx, sides, maxItems)
	arguments := passwords.Arguments{}
	for _, p := range slices.Concat(properties[:]...) {
		arguments.Add(p.Key, p.Value)
	}
	for n := range out.Items {
		item := &out.Items[n]
		item.Secret = slices.ContainsFunc([]string{item.Here, item.There}, func(value string) bool {
			return passwords.IsSecret(item.Key, value) || arguments.IsSecret(item.Key, value)
		})
		for _, value := range []*string{&item.Here, &item.There} {
			if item.Secret && !showSecrets && *value != "" {
				*value = passwords.Mask
			}
		}
		for _, text := range []*string{&item.Key, &item.Here, &item.There} {
			out.Truncated = out.Truncated || len(*text) > maxTextBytes
			*text = printable.Clip(*text, maxTextBytes)
		}
	}
	return out, err
}

// Count returns the counts of [Differ.Compare], or nil if it fails or skips the keys.
func (d *Differ) Count(ctx context.Context, sides [2]Side) *api.KeyCounts {
	out, _, err := d.compare(ctx, sides, 0)
	if err != nil || out.Skipped != "" {
		return nil
	}
	return &out.Counts
}

// compare also returns the properties of both sides.
func (d *Differ) compare(
	ctx context.Context, sides [2]Side, limit int,
) (out api.KeyComparison, properties [2][]syntax.Property, err error) {
	for n, side := range sides {
		properties[n], err = d.flatten(ctx, side)
		if reason := reasonOf(err); reason != "" {
			out = api.KeyComparison{Items: []api.ComparedKey{}, Skipped: reason, SkippedIn: side.Key.Namespace}
			return out, properties, nil
		}
		if err != nil {
			return out, properties, err
		}
	}
	return diff(properties[0], properties[1], limit), properties, nil
}

func (d *Differ) flatten(ctx context.Context, s Side) ([]syntax.Property, error) {
	switch {
	case s.Version == nil:
		return nil, nil
	case s.Version.Marked():
		return nil, errSecret
	case s.Version.Encrypted(s.Key):
		return nil, errEncrypted
	}
	return d.queue.Flatten(ctx, syntax.FormatOf(s.Version.Type, s.Key.Name), s.Version.Content)
}

// reasonOf returns "" unless err is caused by a content.
func reasonOf(err error) string {
	switch {
	case errors.Is(err, errEncrypted):
		return api.KeysEncrypted
	case errors.Is(err, errSecret):
		return api.KeysSecret
	case errors.Is(err, syntax.ErrNoKeys):
		return api.KeysOtherFormat
	case errors.Is(err, syntax.ErrUnparsable):
		return api.KeysUnparsable
	case errors.Is(err, syntax.ErrTooLarge):
		return api.KeysTooLarge
	}
	return ""
}

// diff counts all keys, and lists at most limit.
func diff(here, there []syntax.Property, limit int) (out api.KeyComparison) {
	var missing, different []api.ComparedKey
	add := func(list *[]api.ComparedKey, count *int, item api.ComparedKey) {
		*count++
		if len(*list) < limit {
			*list = append(*list, item)
		}
	}
	unmatched := make(map[string]string, len(there))
	for _, p := range there {
		unmatched[p.Key] = p.Value
	}
	counts := &out.Counts
	for _, p := range here {
		switch value, ok := unmatched[p.Key]; {
		case !ok:
			add(&missing, &counts.OnlyHere, api.ComparedKey{Key: p.Key, State: api.ComparedOnlyHere, Here: p.Value})
		case value != p.Value:
			add(&different, &counts.Different, api.ComparedKey{Key: p.Key, State: api.ComparedDifferent, Here: p.Value, There: value})
		default:
			counts.Equal++
		}
		delete(unmatched, p.Key)
	}
	for _, p := range there {
		if _, ok := unmatched[p.Key]; ok {
			add(&missing, &counts.OnlyThere, api.ComparedKey{Key: p.Key, State: api.ComparedOnlyThere, There: p.Value})
		}
	}
	all := slices.Concat(missing, different)
	out.Items = append([]api.ComparedKey{}, all[:min(len(all), limit)]...)
	out.Truncated = counts.OnlyHere+counts.OnlyThere+counts.Different > limit
	return out
}

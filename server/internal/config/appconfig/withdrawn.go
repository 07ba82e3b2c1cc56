package appconfig

import (
	"cmp"
	"slices"

	"rollcall/naming"
)

// refuseWithdrawn makes a conflict of each item of an apply that repeats the content of a withdrawn rollout. Nobody
// knows which file of a rollout was the cause, so other content for one of them allows another rollout of all.
func (s *Store) refuseWithdrawn(items []Item, plan []Outcome, w Write) error {
	repeated := make(map[int][]*Version) // by item
	revised := make(map[string]bool)     // by rollout
	for n, item := range items {
		if item.Base == nil || item.Base.Source == "" || plan[n].Err != nil {
			continue
		}
		stops, err := view(s, item.Key, (*snapshot).withdrawals)
		if err != nil {
			return err
		}
		content := cmp.Or(plan[n].Version, new(Version)).MD5()
		for _, stop := range stops {
			if stop.Rollout.Rejected == content || item.Base.Blind { // a comparison would test a guess
				repeated[n] = append(repeated[n], stop)
			} else {
				revised[stop.Rollout.ID] = w.Rollout != nil
			}
		}
	}
	for n, stops := range repeated {
		stops = slices.DeleteFunc(stops, func(stop *Version) bool { return revised[stop.Rollout.ID] })
		plan[n].addConflict(items[n].Key, stops, w)
	}
	return nil
}

func (o *Outcome) addConflict(k naming.ServiceKey, unseen []*Version, w Write) {
	switch {
	case len(unseen) == 0:
	case w.Discard == DiscardAll:
		o.Discarded = append(o.Discarded, unseen...)
	default:
		*o = Outcome{Effect: EffectFailed, Err: &ConflictError{k, unseen}}
	}
}

// withdrawals returns the stops that have rejected the content of a rollout since the present main content.
func (c *snapshot) withdrawals() ([]*Version, error) {
	since := c.Live.Find("").Number
	if c.Last == since {
		return nil, nil
	}
	history, err := c.history()
	return slices.DeleteFunc(history, func(v *Version) bool {
		return v.Number < since || v.Rollout == nil || v.Rollout.Rejected == ""
	}), err
}

package appconfig

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// CollectionHarm has the evidence against gray releases that people promote, by NAMESPACE/GROUP/DATAID/RELEASE.
// Package rollout finds it.
const CollectionHarm = "appconfig-harm"

// Harm is evidence against the content of a gray release. It applies until the release ends or gets other content.
type Harm struct {
	Key      naming.ServiceKey `json:"-"`
	Release  string            `json:"-"`
	Number   int64             `json:"number"` // of the version; a checksum would confirm a guess of the content
	Evidence *api.Message      `json:"evidence"`
}

func harmKey(k naming.ServiceKey, release string) consistency.RecordKey {
	return consistency.RecordKey{Collection: CollectionHarm, Name: recordKey(k).Name + "/" + release}
}

// RecordHarm stores evidence.
func (s *Store) RecordHarm(ctx context.Context, h Harm) error {
	value, err := json.Marshal(h)
	if err != nil {
		return err
	}
	return s.records.Direct().Update(ownWork(ctx), consistency.Update{RecordKey: harmKey(h.Key, h.Release), Value: value})
}

// HarmOf returns the evidence against a gray release; nil if there is none.
func (s *Store) HarmOf(k naming.ServiceKey, release string) *api.Message {
	evidence, _ := view(s, k, func(c *snapshot) (*api.Message, error) { return c.harm(release) })
	return evidence
}

func (c *snapshot) harm(release string) (*api.Message, error) {
	var h Harm
	if json.Unmarshal(c.store.records.Record(harmKey(c.key, release)).Value, &h) != nil {
		return nil, nil //nolint:nilerr // there is no record
	}
	history, err := c.history()
	harmful := versionIn(history, h.Number)
	live := versionIn(history, c.Live.Find(release).Number)
	if harmful == nil || live == nil || harmful.MD5() != live.MD5() {
		return nil, err
	}
	return h.Evidence, nil
}

// Harms returns the stored evidence. What no longer applies has no Evidence.
func (s *Store) Harms() (all []Harm) {
	for _, r := range s.records.Records(naming.ServiceKey{}, CollectionHarm) {
		k := keyOf(r.Name)
		var release string
		k.Name, release, _ = strings.Cut(k.Name, "/")
		all = append(all, Harm{Key: k, Release: release, Evidence: s.HarmOf(k, release)})
	}
	return all
}

// DropObsoleteHarm deletes the evidence that no longer applies.
func (s *Store) DropObsoleteHarm(ctx context.Context) (err error) {
	for _, h := range s.Harms() {
		if _, unreadable := s.load(h.Key); h.Evidence == nil && unreadable == nil {
			deletion := consistency.Update{RecordKey: harmKey(h.Key, h.Release), Delete: true}
			err = errors.Join(err, s.records.Direct().Update(ownWork(ctx), deletion))
		}
	}
	return err
}

// checkHarm refuses the promotion of a gray release that has harmed its recipients.
func (d *draft) checkHarm(w Write) error {
	if d.next.Action != Promoted || w.DespiteHarm {
		return nil
	}
	for _, l := range d.base.releases() {
		if l.Number != d.next.Origin {
			continue
		}
		evidence, err := d.base.harm(l.Rule.Name())
		if evidence == nil {
			return err
		}
		k := d.base.key
		return &api.Error{
			Code: api.CodeConflict, Reason: api.ReasonHarm, Field: "force",
			Text: fmt.Sprintf("the gray release of %s has harmed a recipient: %s", k.Name, message.Text(evidence)),
			Hint: "end it with " + hint.Config("gray stop", k) + "; if it was not the cause, add --force",
		}
	}
	return nil
}

package transfer

import (
	"context"
	"fmt"

	"rollcall/api"
	"rollcall/internal/config/bundle"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// Disclosure says how much of a content a diff shows. The zero value shows nothing.
type Disclosure uint8

// The disclosures.
const (
	Hidden Disclosure = iota
	Masked            // without the values that look like passwords
	Plain
)

// DisclosureOf returns the disclosure of a configuration. No request reveals a secret one.
func DisclosureOf(store *appconfig.Store, k naming.ServiceKey, showSecrets bool) Disclosure {
	switch {
	case store.IsSecret(k):
		return Hidden
	case showSecrets:
		return Plain
	}
	return Masked
}

// refusingSecret returns an edit that fails for a secret configuration, whose content must not be in a repository.
func (c *Change) refusingSecret(item appconfig.Item) func(*appconfig.Config) error {
	return func(config *appconfig.Config) error {
		if err := item.Edit(config); err != nil {
			return err
		}
		if !config.Marked() && !c.Store.IsSecret(item.Key) {
			return nil
		}
		text := "it is secret, so no file may have its content. Delete the file, change the passwords that it has " +
			"exposed, and publish them with " + hint.Config("set", item.Key)
		return &naming.InvalidError{Fault: naming.FaultState, Field: "content", Text: text}
	}
}

// requireSecrets fails unless the namespace has each secret configuration that a bundle lists. Applications that refer
// to its keys would not start.
func (c *Change) requireSecrets(ctx context.Context, namespace string, listed []bundle.File) error {
	for _, f := range listed {
		k := naming.ServiceKey{Namespace: namespace, Group: f.Group, Name: f.DataID}
		if err := appconfig.CheckKey(k); err != nil {
			return err
		}
		if !c.MayRead(k) { // the answer would show what exists
			if err := c.AllowWrite(k); err != nil {
				return err
			}
		}
		v, err := c.Store.Get(ctx, k)
		if err != nil {
			return err
		}
		const format = "nothing was written: the files list %s/%s as secret, but the namespace %s %s"
		switch set := hint.Config("set", k) + " --secret"; {
		case v == nil:
			text := fmt.Sprintf(format, k.Group, k.Name, namespace, "does not have it")
			return &api.Error{Code: api.CodeConflict, Text: text, Hint: "publish its content first: " + set}
		case !v.Marked():
			text := fmt.Sprintf(format, k.Group, k.Name, namespace, "has it without that mark")
			return &api.Error{Code: api.CodeConflict, Text: text, Hint: "mark it first: " + set + " --keep-content"}
		}
	}
	return nil
}

package appconfig

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"rollcall/internal/config/contents"

	"rollcall/internal/config/attribute"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

// Config is a content with its attributes. The store sets the times and the author.
type Config struct {
	Content     string `json:"content"`
	Type        string `json:"type,omitempty"` // one of Types
	Description string `json:"description,omitempty"`
	App         string `json:"app,omitempty"`
	Tags        string `json:"tags,omitempty"`    // separated by commas
	DataKey     string `json:"dataKey,omitempty"` // of a client that encrypts its contents
	// Notes of Nacos's console, which are only stored.
	Use    string `json:"use,omitempty"`
	Effect string `json:"effect,omitempty"`
	Schema string `json:"schema,omitempty"`

	CreatedMs  int64  `json:"createdMs,omitempty"`
	ModifiedMs int64  `json:"modifiedMs"`
	User       string `json:"user,omitempty"` // author of the last change
	From       string `json:"from,omitempty"` // the address of that client

	stored exemption // zero unless it was read from a version that exceeds a limit
}

// same reports whether an update changes nothing.
func (c *Config) same(o *Config) bool {
	differs := func(a attribute.Attribute) bool { return *a.Text(c) != *a.Text(o) }
	return c.Content == o.Content && !slices.ContainsFunc(attribute.All(), differs)
}

// ErrChanged means that the stored content is not the one that a client expected.
var ErrChanged = errors.New("the configuration has changed since it was read: read it again, and repeat the change")

// ErrMissing means that a configuration does not exist.
var ErrMissing = errors.New("the configuration does not exist")

// MaxNote is the limit of [Write.Note], in characters.
const MaxNote = 256

const (
	maxID      = 256
	maxGroup   = 128
	maxTags    = 5
	maxDataKey = 4 << 10 // it has to fit into the headers that proxies and clients accept
	maxAuthor  = 256     // a client without a login names it itself
)

func invalid(field, format string, args ...any) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: field, Text: fmt.Sprintf(format, args...)}
}

// invalidValue is invalid for a text that begins with the field. format continues after it.
func invalidValue(field, format string, args ...any) *naming.InvalidError {
	predicate := fmt.Sprintf(format, args...)
	return &naming.InvalidError{Fault: naming.FaultValue, Field: field, Text: field + " " + predicate, Predicate: predicate}
}

// blank returns the error for a value that has only white space.
func blank(field, value string) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: field, Rule: naming.RuleRequired, Value: value, Text: field + " is blank: give it a value"}
}

// tooMuch returns the error for an amount above its limit. what describes the amount.
func tooMuch(fault naming.Fault, rule naming.Rule, field, what string, limit int) error {
	err := invalidValue(field, "has %s: the limit is %d. Shorten it", what, limit)
	err.Fault, err.Rule, err.Detail = fault, rule, strconv.Itoa(limit)
	return err
}

// MaxTag is the limit of one of [Config.Tags], in characters.
const MaxTag = 64

// CheckKey refuses names that clients cannot use.
func CheckKey(k naming.ServiceKey) error {
	for _, f := range [...]struct {
		name, value string
		most        int
	}{{"dataId", k.Name, maxID}, {"group", k.Group, maxGroup}} {
		switch {
		case strings.TrimSpace(f.value) == "":
			return blank(f.name, f.value)
		case len(f.value) > f.most:
			return tooMuch(naming.FaultParam, naming.RuleLength, f.name, fmt.Sprint(len(f.value), " bytes"), f.most)
		case strings.ContainsFunc(f.value, func(r rune) bool { return !nameRune(r) }):
			text := fmt.Sprintf("%s is %q: it must consist of ASCII letters, digits and the signs _ - . :", f.name, naming.Clip(f.value))
			return &naming.InvalidError{Fault: naming.FaultParam, Field: f.name, Rule: naming.RuleCharacters, Text: text}
		}
	}
	return naming.CheckNamespace(k.Namespace)
}

func nameRune(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_:.", r)
}

// Encrypted reports whether a client has encrypted the content of a configuration.
func (c *Config) Encrypted(k naming.ServiceKey) bool {
	return c.DataKey != "" || strings.HasPrefix(k.Name, "cipher-")
}

// KeyFitsHeader reports whether an HTTP header can carry the data key. Stored keys can be older than that rule.
func (c *Config) KeyFitsHeader() bool {
	return len(c.DataKey) <= maxDataKey && !strings.ContainsFunc(c.DataKey, unicode.IsControl)
}

// check refuses a configuration that is not allowed, and brings its type into the protocol's form.
func (c *Config) check() error {
	if !slices.Contains(contents.Types(), c.Type) { // SDKs pass on any text, and rely on this
		c.Type = "text"
	}
	if err := contents.CheckText(c.Content); err != nil {
		return err
	}
	tags := strings.Count(attribute.WithSecret(c.Tags, false), ",") + 1
	isLong := func(tag string) bool { return utf8.RuneCountInString(tag) > MaxTag }
	described := utf8.RuneCountInString(c.Description)
	switch {
	case described > attribute.MaxDescription:
		return tooMuch(naming.FaultValue, naming.RuleLength, "desc", fmt.Sprint(described, " characters"), attribute.MaxDescription)
	case tags > maxTags:
		return tooMuch(naming.FaultValue, naming.RuleCount, "config_tags", fmt.Sprint(tags, " tags"), maxTags)
	case slices.ContainsFunc(strings.Split(c.Tags, ","), isLong):
		return tooMuch(naming.FaultValue, naming.RuleLength, "config_tags", "a tag with too many characters", MaxTag)
	case !c.KeyFitsHeader():
		return invalidValue("encryptedDataKey",
			"must have at most %d bytes and no control characters, and has %d bytes. Encode it as Base64 on one line", maxDataKey, len(c.DataKey))
	}
	for _, a := range attribute.All() {
		if err := checkText(a.Param, *a.Text(c), a.Limit); err != nil {
			return err
		}
	}
	return nil
}

// checkText refuses a value that is not UTF-8, or has more characters than a limit that is not 0.
func checkText(field, value string, most int) error {
	if !utf8.ValidString(value) {
		return invalidValue(field, "is not UTF-8. Convert it, for example with iconv")
	}
	if most > 0 && utf8.RuneCountInString(value) > most {
		return invalidValue(field, "has %d characters: the limit is %d. Shorten it", utf8.RuneCountInString(value), most)
	}
	return nil
}

// exemption has the values of a stored version that an older release has accepted, and that can exceed a
// limit of today. Its content can, because each byte that was not UTF-8 is stored as three.
type exemption struct{ checksum, app, dataKey string }

func (v *Version) exemption() exemption { return exemption{v.Checksum, v.App, v.DataKey} }

// exempt lets the values of a stored version pass in each copy of its Config, also under another name.
func (v *Version) exempt() {
	if probe := v.Config; probe.check() != nil && v.HasContent() {
		v.stored = v.exemption()
	}
}

// checkChange is [Config.check] for the values that no version of the configuration has already.
func (c *snapshot) checkChange(next *Config) error {
	if next.check() == nil {
		return nil
	}
	history, _ := c.history() // a version that cannot be read exempts nothing
	exemptions := []exemption{next.stored}
	for _, v := range history {
		exemptions = append(exemptions, v.exemption())
	}
	rest, checksum := *next, gray.SumOf(next.Content).String()
	for _, e := range exemptions {
		if e.checksum == checksum {
			rest.Content = "stored"
		}
		if e.app == rest.App {
			rest.App = ""
		}
		if e.dataKey == rest.DataKey {
			rest.DataKey = ""
		}
	}
	return rest.check()
}

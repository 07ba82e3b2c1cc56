package appconfig

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"rollcall/consistency"
	"rollcall/internal/config/syntax"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// SyntaxMode says what happens to a publication with a syntax error.
type SyntaxMode string

// The modes.
const (
	SyntaxOff    SyntaxMode = "off"
	SyntaxWarn   SyntaxMode = "warn" // publish it; see [Result.Warning]
	SyntaxRefuse SyntaxMode = "refuse"
)

// SyntaxError refuses a content. It is a [*naming.InvalidError] too.
type SyntaxError struct {
	Fault *syntax.Error
	next  string // the next step
}

// Error names the format, the line and the column, and nothing of the content. See [ForAuthor].
func (e *SyntaxError) Error() string { return e.text(e.Fault.Place()) }

// Unwrap returns the [*naming.InvalidError].
func (e *SyntaxError) Unwrap() error { return invalid("content", "%s", e.Error()) }

func (e *SyntaxError) text(fault string) string {
	return "content is not valid " + fault + ". " + e.next
}

// ForAuthor returns the text of a [*SyntaxError] with the parser's message; false: err is none. The message may quote
// the content: write it into the answer only, and never into another error, which could reach a log.
func ForAuthor(err error) (string, bool) {
	e, ok := errors.AsType[*SyntaxError](err)
	if !ok {
		return "", false
	}
	text := e.text(e.Fault.Error())
	if item, ok := errors.AsType[*itemError](err); ok {
		return item.text(text), true
	}
	return text, true
}

// settings is the record of a namespace.
type settings struct {
	Syntax SyntaxMode `json:"syntax"`
}

func settingsKey(namespace string) consistency.RecordKey {
	return consistency.RecordKey{Collection: CollectionSettings, Name: namespace}
}

// SyntaxMode returns the mode of a namespace.
func (s *Store) SyntaxMode(namespace string) SyntaxMode {
	var stored settings
	_ = json.Unmarshal(s.records.Record(settingsKey(namespace)).Value, &stored) // there may be none
	return cmp.Or(stored.Syntax, SyntaxWarn)
}

// SetSyntaxMode sets the mode of a namespace.
func (s *Store) SetSyntaxMode(ctx context.Context, tx *consistency.Tx, namespace string, mode SyntaxMode) error {
	if mode != SyntaxOff && mode != SyntaxWarn && mode != SyntaxRefuse {
		return invalid("mode", "mode is %q: it must be off, warn or refuse", naming.Clip(string(mode)))
	}
	fields, err := consistency.Fields(settings{mode})
	if err = cmp.Or(naming.CheckNamespace(namespace), err); err != nil {
		return err
	}
	return s.write(ctx, tx, consistency.Update{RecordKey: settingsKey(namespace), Set: fields})
}

// formatOf returns the format in which a publication is checked. An unknown or missing type is stored as text,
// but the application goes on parsing the content as before, so the type that it replaces still decides.
func formatOf(k naming.ServiceKey, c, before *Config, w Write) string {
	format := syntax.FormatOf(c.Type, k.Name)
	if w.unknownType == nil {
		return format
	}
	return cmp.Or(format, syntax.FormatOf(*w.unknownType, ""), syntax.FormatOf(before.Type, ""))
}

// checkSyntax returns the fault of a content, or a [*SyntaxError] if the mode refuses it. Among warnings,
// only a template is refused, and only by the mode of the namespace. Content that the client has encrypted is not checked.
func (s *Store) checkSyntax(ctx context.Context, k naming.ServiceKey, c, before *Config, w Write) (*syntax.Error, error) {
	mode, format := w.Syntax, formatOf(k, c, before, w)
	if mode == "" {
		mode = s.SyntaxMode(k.Namespace)
	}
	if mode == SyntaxOff || format == "" || c.Encrypted(k) {
		return nil, nil
	}
	work := w.work.on(c.Content)
	if work.format != format {
		fault, err := s.checks.Check(ctx, format, c.Content)
		if err != nil {
			return nil, err
		}
		work.format, work.fault = format, fault
	}
	fault := work.fault
	if fault != nil && fault.Template && mode == SyntaxRefuse && s.SyntaxMode(k.Namespace) == SyntaxRefuse {
		fault = new(*fault)
		fault.Warning = false
	}
	if fault == nil || fault.Warning || mode != SyntaxRefuse {
		return fault, nil
	}
	next := "Correct it, or force the publication"
	if w.Syntax == "" {
		next = fmt.Sprintf("Correct it: the namespace %s refuses syntax errors, see rollcall appconfig syntax -n %[1]s", k.Namespace)
	}
	return nil, &SyntaxError{fault, next}
}

// warn reports a publication with a syntax error. It leaves out the message, which may quote the content.
func (s *Store) warn(k naming.ServiceKey, fault *syntax.Error, w Write) {
	if s.broken.Inc(); s.warnings.Allow() {
		problem.Passing(s.log, "a configuration with a syntax error was published",
			"dataId", k.Name, "group", k.Group, "namespace", k.Namespace,
			"format", fault.Format, "line", fault.Line, "column", fault.Column, "user", w.User, "from", w.From)
	}
}

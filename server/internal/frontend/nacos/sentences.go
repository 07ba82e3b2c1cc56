package nacos

import (
	"errors"
	"strings"

	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/nacostext"
)

const changed = "Cas publish fail, server md5 may have changed."

// refusals has the answer for each reason of package access. Clients log these words.
var refusals = map[access.Reason]string{ //nolint:gochecknoglobals // a constant table
	access.ReasonLogin:     "user not found!",
	access.ReasonAddress:   "user not found! {text}",
	access.ReasonToken:     "token invalid!",
	access.ReasonSignature: "Invalid signature",
	access.ReasonExpired:   "token expired!",
	access.ReasonRights:    "authorization failed!",
}

// Text returns the text of an error for a client of Nacos. An error for which Nacos has no
// sentence keeps its own.
func Text(err error) string {
	own, sentence := "", ""
	if invalid, ok := errors.AsType[*naming.InvalidError](err); ok {
		own, sentence = invalid.Text, nacostext.Of(invalid)
	} else if why, ok := access.Refused(err); ok {
		own, sentence = why.Text, strings.Replace(refusals[why.Reason], "{text}", why.Text, 1)
	} else if errors.Is(err, appconfig.ErrChanged) {
		own, sentence = appconfig.ErrChanged.Error(), changed
	}
	if sentence == "" {
		return err.Error()
	}
	return strings.Replace(err.Error(), own, sentence, 1) // keeps the words of wrapping errors
}

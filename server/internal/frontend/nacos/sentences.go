package nacos

import (
	"errors"

	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/nacostext"
)

const changed = "Cas publish fail, server md5 may have changed."

// refusals has the answer for each reason of package access. Clients log these words.
var refusals = map[access.Reason]string{ //nolint:gochecknoglobals // a constant table
	access.ReasonLogin:     "user not found!",
	access.ReasonAddress:   "user not found!",
	access.ReasonToken:     "token invalid!",
	access.ReasonSignature: "Invalid signature",
	access.ReasonExpired:   "token expired!",
	access.ReasonRights:    "authorization failed!",
}

// Text returns the text of an error for a client of Nacos: the sentence that Nacos has for its cause, or else its own.
func Text(err error) string {
	if sentence := sentenceOf(err); sentence != "" {
		return sentence
	}
	return err.Error()
}

// sentenceOf returns the sentence of Nacos for the cause of an error; empty if there is none.
func sentenceOf(err error) string {
	if invalid, ok := errors.AsType[*naming.InvalidError](err); ok {
		return nacostext.Of(invalid)
	}
	if why, ok := access.Refused(err); ok {
		if why.Reason == access.ReasonAddress { // the text has the next step
			return refusals[why.Reason] + " " + why.Text
		}
		return refusals[why.Reason]
	}
	if errors.Is(err, appconfig.ErrChanged) {
		return changed
	}
	return ""
}

package account

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"time"
	"unicode/utf8"

	"rollcall/internal/text/printable"
	"rollcall/naming"
)

const maxDescription = 200 // characters

// TokenID returns the ID of an application's token. Tokens are random, so that a simple hash protects them.
func TokenID(token string) string {
	sum := sha256.Sum256([]byte(token))
	return hex.EncodeToString(sum[:])
}

// CheckDescription returns an error for a text that cannot describe a token.
func CheckDescription(text string) error {
	err := &naming.InvalidError{Fault: naming.FaultAccount, Field: "description"}
	switch length := utf8.RuneCountInString(text); {
	case length > maxDescription:
		err.Rule = naming.RuleLength
		err.Detail = strconv.Itoa(maxDescription)
		err.Text = fmt.Sprintf("description has %d characters, the limit is %d: shorten it", length, maxDescription)
	case !utf8.ValidString(text) || printable.Text(text) != text:
		err.Rule = naming.RuleCharacters
		err.Text = fmt.Sprintf("description is %q: it must be one line without control characters", naming.Clip(text))
	default:
		return nil
	}
	return err
}

// ParseTTL reads the lifetime of a token. It refuses zero and an empty text, because an unset variable of a script
// must not make a token that never expires.
func ParseTTL(text string) (time.Duration, error) {
	ttl, err := time.ParseDuration(text)
	if err != nil || ttl < time.Second {
		return 0, invalid("ttl", fmt.Sprintf("ttl is %q: it must be a duration of at least 1s, such as 2160h for 90 days. "+
			"Omit it for a token that never expires", naming.Clip(text)))
	}
	return ttl, nil
}

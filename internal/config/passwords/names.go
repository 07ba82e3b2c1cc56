package passwords

import (
	"regexp"
	"slices"
	"strings"
)

// words are the parts of a name that suggest a credential.
const words = `auth|cookie|token|key|secret|pass|pwd|credential|session|sig|jwt|bearer|salt|密码|密钥`

var (
	suggestive = strings.Split(words, "|") //nolint:gochecknoglobals // it is constant
	// lookalikes matches the common words that only contain one of those.
	lookalikes = regexp.MustCompile(`author(?:$|[^i]|ity)|design|assign|signal|bypass|key(?:word|space)|max.?tokens|` +
		`(?:routing|binding|partition|sharding|primary|public|cache).?keys?`)
	// shortName matches the end of a path that is a secret key in Alibaba's and Huawei's clouds.
	shortName = regexp.MustCompile(`(?:^|[\W_])sk$`)
	// describing matches the end of a name whose value is about a credential, such as token-uri. Such a value is judged
	// by its text alone.
	describing = regexp.MustCompile(`(?i)(?:serializer|prefix|suffix|uri|urls?|type|paths?|location|algorithm|class|` +
		`resolver|scope|client.?id|(?:white|allow|black|deny).?list)(?:\[\d+\])?$`)
)

// isSuggestive reports whether a text has a word that suggests a credential.
func isSuggestive(text string) bool {
	text = strings.ToLower(text)
	if strings.HasSuffix(text, "sk") && shortName.MatchString(text) {
		return true
	}
	isIn := func(word string) bool { return strings.Contains(text, word) }
	if !slices.ContainsFunc(suggestive, isIn) {
		return false
	}
	text = lookalikes.ReplaceAllLiteralString(text, " ")
	return slices.ContainsFunc(suggestive, isIn)
}

// isSecretName reports whether the value of a key or a flag is a credential.
func isSecretName(name string) bool { return isSuggestive(name) && !describing.MatchString(name) }

package naming

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"math"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Limits of the protocol (http.md 1.7).
const (
	maxNamespaceLen = 64
	maxServiceLen   = 512
	maxGroupLen     = 128
	maxClusterLen   = 64
	maxIPLen        = 128
	maxWeight       = 10000

	// DefaultMetadataLimit is the maximum length of all keys and values in the metadata
	// of one instance, in characters.
	DefaultMetadataLimit = 1024
)

// maxClusters bounds a list of clusters, which each push to its subscriber repeats.
const maxClusters = 10_000

// badValue returns the error for a value that breaks a rule. must completes the sentence "it must".
func badValue(fault Fault, rule Rule, field, value, must string) *InvalidError {
	predicate := fmt.Sprintf("is %q: it must %s", Clip(value), must)
	return &InvalidError{Fault: fault, Field: field, Rule: rule, Value: value, Text: label(field) + " " + predicate, Predicate: predicate}
}

// label returns the name of a field for people.
func label(field string) string {
	plain := map[string]string{"namespaceId/tenant": "namespace", "namespaceShowName": "namespaceName", "Metadata": "metadata"}
	return cmp.Or(plain[field], field)
}

func illegal(field, value, must string) error {
	return badValue(FaultParam, RuleCharacters, field, value, must)
}

// padded is the error for a value that is valid without the blanks around it.
func padded(field, value string) error {
	return badValue(FaultParam, RuleBlanks, field, value, "have no spaces around it")
}

func tooLong(field string, length, limit int) error {
	predicate := fmt.Sprintf("has %d characters: the limit is %d. Shorten it", length, limit)
	return &InvalidError{
		Fault: FaultParam, Field: field, Rule: RuleLength, Detail: strconv.Itoa(limit), Text: label(field) + " " + predicate, Predicate: predicate,
	}
}

// TooMany returns the error for a list or a map of a request that has more items than its limit.
func TooMany(field string, count int, items string, limit int) *InvalidError {
	predicate := fmt.Sprintf("has %d %s: the limit is %d. Send fewer in one request", count, items, limit)
	return &InvalidError{
		Fault: FaultValue, Field: field, Rule: RuleCount, Detail: strconv.Itoa(limit),
		Text: label(field) + " " + predicate, Predicate: predicate,
	}
}

// CheckNamespace validates a namespace id: letters, digits, _ and -, at most 64.
func CheckNamespace(s string) error {
	const field = "namespaceId/tenant"
	if textLen(s) > maxNamespaceLen {
		return tooLong(field, textLen(s), maxNamespaceLen)
	}
	if s == "" || !all(s, func(c byte) bool { return wordByte(c) || c == '-' }) {
		return illegal(field, s, "consist of ASCII letters, digits, _ and -")
	}
	return nil
}

// CheckService validates a service name without a group. White space, Chinese characters (U+4E00
// to U+9FA5), a leading @, an @@, and more than 512 characters are invalid.
func CheckService(s string) error {
	const field = "serviceName"
	if textLen(s) > maxServiceLen {
		return tooLong(field, textLen(s), maxServiceLen)
	}
	if s == "" || s[0] == '@' || strings.Contains(s, Separator) || !cleanText(s) {
		return illegal(field, s, "be a name in UTF-8 without white space, ASCII control characters, Chinese characters, @@ or a leading @")
	}
	return nil
}

// CheckGroup validates a group: letters, digits, - _ : and ., at most 128.
func CheckGroup(s string) error {
	const field = "group"
	if textLen(s) > maxGroupLen {
		return tooLong(field, textLen(s), maxGroupLen)
	}
	if s == "" || !all(s, func(c byte) bool { return wordByte(c) || c == '-' || c == ':' || c == '.' }) {
		return illegal(field, s, "consist of ASCII letters, digits and the signs _ - . :")
	}
	return nil
}

// CheckKey validates the three parts of a service key.
func CheckKey(k ServiceKey) error {
	if err := CheckNamespace(k.Namespace); err != nil {
		return err
	}
	if err := CheckService(k.Name); err != nil {
		return err
	}
	return CheckGroup(k.Group)
}

// CheckClusters validates a comma separated list of clusters: names of letters, digits, _ and -, at
// most 64 each, and at most 10,000 names. A blank list is valid.
func CheckClusters(list string) error {
	if strings.TrimSpace(list) == "" {
		return nil
	}
	if count := strings.Count(list, ",") + 1; count > maxClusters {
		return TooMany("clusters", count, "names", maxClusters)
	}
	for name := range strings.SplitSeq(list, ",") {
		if err := checkCluster(name); err != nil {
			return err
		}
	}
	return nil
}

func checkCluster(name string) error {
	const field = "cluster"
	if textLen(name) > maxClusterLen {
		return tooLong(field, textLen(name), maxClusterLen)
	}
	switch trimmed := strings.Trim(name, " "); {
	case trimmed == "" || !all(trimmed, func(c byte) bool { return wordByte(c) || c == '-' }):
		return illegal(field, name, "consist of ASCII letters, digits and -")
	case trimmed != name:
		return padded(field, name)
	}
	return nil
}

// CheckPort validates a port: 0 to 65535.
func CheckPort(p int) error {
	if p < 0 || p > math.MaxUint16 {
		return badPort(strconv.Itoa(p))
	}
	return nil
}

func badPort(value string) error {
	return badValue(FaultParam, RuleRange, "port", value, "be a number from 0 to 65535")
}

// ParsePort parses and validates a port, which may have white space around it.
func ParsePort(s string) (int, error) {
	p, err := strconv.Atoi(strings.TrimSpace(s))
	if err != nil {
		return 0, badPort(s)
	}
	return p, CheckPort(p)
}

// CheckWeight validates a weight: 0 to 10000, not NaN.
func CheckWeight(w float64) error {
	if w >= 0 && w <= maxWeight {
		return nil
	}
	return badValue(FaultWeight, RuleRange, "weight", fmt.Sprint(w), "be a number from 0 to 10000")
}

// CheckMetadata validates metadata: UTF-8, with at most limit characters in all keys and values.
func CheckMetadata(m map[string]string, limit int) error { return checkMetadata(maps.All(m), limit) }

func checkMetadata(m iter.Seq2[string, string], limit int) error {
	const field = "Metadata"
	n := 0
	for k, v := range m {
		if !utf8.ValidString(k) || !utf8.ValidString(v) {
			text := fmt.Sprintf("metadata has the entry %q: its key and its value must be UTF-8", Clip(k))
			return &InvalidError{Fault: FaultParam, Field: field, Rule: RuleCharacters, Text: text}
		}
		if k != MetaStart || len(v) > StartLength {
			n += textLen(k) + textLen(v)
		}
	}
	if n > limit {
		return tooLong(field, n, limit)
	}
	return nil
}

// CheckInstance validates a registration, for all protocols. metadataLimit is in characters, see
// [CheckMetadata].
func CheckInstance(i *Registration, metadataLimit int) error {
	if err := CheckIP(i.IP); err != nil {
		return err
	}
	if err := CheckPort(i.Port); err != nil {
		return err
	}
	if err := checkMetadata(i.Metadata.All(), metadataLimit); err != nil {
		return err
	}
	if !utf8.ValidString(i.ID) {
		return illegal("instanceId", i.ID, "be UTF-8")
	}
	if textLen(i.ID) > maxServiceLen {
		return tooLong("instanceId", textLen(i.ID), maxServiceLen)
	}
	if err := checkCluster(i.Cluster); err != nil {
		return err
	}
	if !all(i.Cluster, func(c byte) bool { return wordByte(c) && c != '_' || c == '-' }) {
		return badValue(FaultInstance, RuleCharacters, "clusterName", i.Cluster, "consist of ASCII letters, digits and -")
	}
	if err := CheckWeight(i.Weight); err != nil {
		return err
	}
	return checkBehaviour(i)
}

// CheckChange checks the fields of a change by themselves. metadataLimit is in characters,
// see [CheckMetadata].
func CheckChange(c *Change, metadataLimit int) error {
	if c.Weight != nil {
		if err := CheckWeight(*c.Weight); err != nil {
			return err
		}
	}
	return CheckMetadata(c.Metadata, metadataLimit)
}

// CheckOverride checks an override as [CheckChange] does, and its metadata together with
// those of the published instance.
func CheckOverride(o *Override, i *Registration, metadataLimit int) error {
	if err := CheckChange((*Change)(o), metadataLimit); err != nil {
		return err
	}
	return checkBehaviour(o.Apply(i))
}

// checkBehaviour validates the metadata keys that the registry evaluates.
func checkBehaviour(i *Registration) error {
	interval := i.BeatInterval(DefaultBeatInterval)
	if i.BeatTimeout() < interval || i.DeleteTimeout() < interval {
		return badValue(FaultInstance, RuleConflict, MetaBeatInterval, fmt.Sprint(interval.Milliseconds()), fmt.Sprintf(
			"be at most %s (%d) and %s (%d)", MetaBeatTimeout, i.BeatTimeout().Milliseconds(), MetaDeleteTimeout, i.DeleteTimeout().Milliseconds()))
	}
	if g := i.Metadata.Get(MetaIDGenerator); g != "" && g != "simple" && g != "snowflake" {
		return badValue(FaultInstance, RuleUnknown, MetaIDGenerator, g, "be simple or snowflake")
	}
	return nil
}

// cleanText reports whether s is UTF-8 without white space, ASCII control characters and Chinese
// characters (U+4E00 to U+9FA5).
func cleanText(s string) bool {
	for _, r := range s {
		if r <= ' ' || r == 0x7f || r == utf8.RuneError || r >= 0x4E00 && r <= 0x9FA5 || r > 0x7f && unicode.IsSpace(r) {
			return false
		}
	}
	return true
}

func wordByte(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '_'
}

func all(s string, ok func(byte) bool) bool {
	for n := range len(s) {
		if !ok(s[n]) {
			return false
		}
	}
	return true
}

// textLen returns the length in UTF-16 units, like the limits of the protocol.
func textLen(s string) int {
	n := 0
	for _, r := range s {
		n++
		if r > 0xFFFF {
			n++
		}
	}
	return n
}

package appconfig

import (
	"strings"

	"rollcall/naming"
)

// sameDefinition reports whether two contents are Dubbo's definition of an interface, and differ at most in
// the process that published them. The data id of a definition is INTERFACE:VERSION:GROUP:provider:APP.
func sameDefinition(k naming.ServiceKey, a, b string) bool {
	parts := strings.Split(k.Name, ":")
	return len(parts) == 5 && parts[3] == "provider" && withoutProcess(a) == withoutProcess(b)
}

// withoutProcess blanks the parameters of a definition that describe its process. It does not parse the
// JSON, which is large; Dubbo writes it without spaces.
func withoutProcess(definition string) string {
	head, rest, ok := strings.Cut(definition, `"parameters":{`)
	if !ok {
		return definition
	}
	for _, field := range []string{`"pid":"`, `"timestamp":"`, `"bind.ip":"`, `"bind.port":"`, `"ipv6":"`} {
		before, value, _ := strings.Cut(rest, field)
		if end := strings.IndexByte(value, '"'); end >= 0 {
			rest = before + field + value[end:]
		}
	}
	return head + `"parameters":{` + rest
}

package syntax

import "strings"

// checkProperties finds the one thing that java.util.Properties refuses: \u
// without four hexadecimal digits. The libraries for Go refuse more than that,
// such as an empty key or a backslash at the end of the file.
func checkProperties(text string) *Error {
	var (
		offset    int
		continued bool // the logical line has text and goes on in the next line
		escape    int  // the offset of the last backslash that starts an escape
		missing   int  // the digits that this escape still needs
	)
	malformed := func() *Error {
		return errorAt(text, escape, `\u needs four hexadecimal digits; write \\ for a backslash`)
	}
	for line := range strings.Lines(text) {
		offset += len(line)
		line = strings.TrimLeft(line, " \t\f")
		start := offset - len(line)
		line = strings.TrimSuffix(line, "\n")
		if !continued && (strings.HasPrefix(line, "#") || strings.HasPrefix(line, "!")) {
			continue
		}
		goesOn := (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
		if goesOn {
			line = line[:len(line)-1]
		}
		continued = goesOn && (continued || line != "")
		for i := 0; i < len(line); i++ {
			switch {
			case missing > 0 && !strings.Contains("0123456789abcdefABCDEF", line[i:i+1]):
				return malformed()
			case missing > 0:
				missing--
			case line[i] == '\\':
				escape = start + i
				if i++; line[i] == 'u' {
					missing = 4
				}
			}
		}
		if missing > 0 && !goesOn {
			break
		}
	}
	if missing > 0 {
		return malformed()
	}
	return nil
}

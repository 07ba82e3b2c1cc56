package bundle

import (
	"strings"
)

// expression computes a value for a row.
type expression func(*row) value

func constant(v value) expression { return func(*row) value { return v } }

// expression reads a literal, a column or a call of a function. It leaves operators to the caller.
func (s *script) expression(depth int) expression {
	s.skipWords("n", "_binary", "_utf8", "_utf8mb3", "_utf8mb4") // character sets that leave the bytes as they are
	if s.kind == literal {
		var text, escaped strings.Builder
		for ; s.kind == literal; s.next() { // adjacent strings are one
			text.WriteString(s.text)
			if strings.Contains(s.raw, `\`) {
				escaped.WriteString(s.raw[1 : len(s.raw)-1])
			}
		}
		raw := escaped.String()
		return constant(value{text: text.String(), escaped: raw, stray: hasStrayBackslash(raw)})
	}
	if s.kind == sign {
		return constant(value{unknown: true})
	}
	switch name := s.name(); {
	case s.is("(") && depth < maxNesting:
		return s.call(name, depth)
	case name == "null", name == "default":
		return constant(value{null: true})
	case strings.Trim(name, "0123456789") == "":
		return constant(value{text: name})
	case isColumn(name):
		return func(r *row) value { return r.column(name) }
	}
	return constant(value{unknown: true})
}

// call reads the arguments of a function. Only REPLACE and CONCAT, with which seed scripts edit contents, have a known result.
func (s *script) call(name string, depth int) expression {
	const argumentSize = 64 // bytes in memory
	var arguments []expression
	known := name == "replace" || name == "concat"
	s.next()
	s.list(func() {
		known = known && len(arguments) < maxColumns && s.room > 0
		if known {
			s.room -= argumentSize
			arguments = append(arguments, s.expression(depth+1))
			known = s.is(",") || s.is(")")
		}
		s.skipItem()
	})
	s.expect(")")
	if !known || name == "replace" && len(arguments) != 3 {
		return constant(value{unknown: true})
	}
	texts := make([]string, len(arguments))
	return func(r *row) value {
		size, escaped, stray := 0, "", false
		for n, argument := range arguments {
			v := argument(r)
			if v.null || v.unknown {
				return v
			}
			texts[n], size = v.text, size+len(v.text)
			if escaped == "" || v.stray {
				escaped, stray = v.escaped, v.stray
			}
		}
		if name == "replace" && texts[1] != "" {
			size += strings.Count(texts[0], texts[1]) * len(texts[2])
		}
		s.spend(size + 1)
		switch {
		case s.room < 0:
			return value{unknown: true}
		case name == "concat":
			return value{text: strings.Join(texts, ""), escaped: escaped, stray: stray}
		case texts[1] == "":
			return value{text: texts[0], escaped: escaped, stray: stray}
		}
		return value{text: strings.ReplaceAll(texts[0], texts[1], texts[2]), escaped: escaped, stray: stray}
	}
}

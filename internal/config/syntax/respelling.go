package syntax

import "strings"

// respelling is a text with some parts replaced for a parser. No replacement adds or removes a line end.
type respelling struct {
	text   string
	out    strings.Builder
	copied int     // the length of the start of text that out stands for
	shifts []shift // in ascending order
}

// shift is the end of a replacement that has changed the length, as an offset in the original and in the result.
type shift struct{ original, result int32 }

// replace replaces a part of the text. It must not start before the end of the previous one.
func (r *respelling) replace(start, end int, with string) {
	r.out.WriteString(r.text[r.copied:start])
	r.out.WriteString(with)
	r.copied = end
	if len(with) != end-start {
		r.shifts = append(r.shifts, shift{int32(end), int32(r.out.Len())})
	}
}

// pad inserts spaces, unless the result would be out of proportion to the text.
func (r *respelling) pad(offset, spaces int) {
	if spaces > 0 && r.out.Len()+spaces < 2*len(r.text)+LargeText {
		r.replace(offset, offset, strings.Repeat(" ", spaces))
	}
}

// result returns the text with all replacements.
func (r *respelling) result() string { return r.out.String() + r.text[r.copied:] }

// original returns the offset in the text of an offset in the result. It is at most the end of a replacement that
// contains it.
func (r *respelling) original(offset int) int {
	var last shift
	limit := len(r.text)
	for _, next := range r.shifts {
		if int(next.result) > offset {
			limit = int(next.original)
			break
		}
		last = next
	}
	return min(int(last.original)+offset-int(last.result), limit)
}

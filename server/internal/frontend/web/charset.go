package web

import (
	"cmp"
	"strings"
	"unicode/utf8"

	textencoding "golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/simplifiedchinese"
)

// decode converts all values to UTF-8 from the charset of the parameter encoding or else of the
// content type. It refuses bytes that are not valid in that charset.
//
// Clients declare charsets that they do not use: the Node.js SDK sends UTF-8 as GBK (protocol/config.md 2).
// So a form that is valid UTF-8 is read as that, except for [shortGBK].
func (p Params) decode(declared, agent string) error {
	invalid := ""
	for name, value := range p {
		if !utf8.ValidString(name) {
			return badParam(name, "its name is not valid UTF-8")
		}
		if !utf8.ValidString(value) && (invalid == "" || name < invalid) {
			invalid = name
		}
	}
	label := cmp.Or(p["encoding"], declared, "UTF-8")
	isUTF8 := strings.EqualFold(label, "UTF-8")
	if invalid == "" && isUTF8 {
		return nil
	}
	charset, err := htmlindex.Get(label)
	switch {
	case invalid == "" && !p.shortGBK(charset, agent):
		return nil
	case isUTF8:
		return badParam(invalid, "it is not valid UTF-8: convert it, or name its charset in Content-Type")
	case err != nil:
		return badParam(invalid, "it is not valid UTF-8, and its charset '"+Printable(label)+"' is unknown: convert it to UTF-8")
	}
	for name, value := range p {
		text, err := charset.NewDecoder().String(value)
		if err != nil || strings.ContainsRune(text, utf8.RuneError) { // decoders replace invalid bytes
			return badParam(name, "it is not valid "+strings.TrimSpace(label)+": convert it to UTF-8")
		}
		p[name] = text
	}
	return nil
}

// shortGBK reports whether a form that is valid UTF-8 is in the GBK that it declares. Some Chinese
// words in GBK are valid UTF-8 of two bytes for each character, while Chinese in UTF-8 has three.
func (p Params) shortGBK(charset textencoding.Encoding, agent string) bool {
	if charset != simplifiedchinese.GBK && charset != simplifiedchinese.GB18030 || strings.Contains(strings.ToLower(agent), "node") {
		return false
	}
	for _, value := range p {
		if strings.ContainsFunc(value, func(r rune) bool { return utf8.RuneLen(r) > 2 }) {
			return false
		}
	}
	return true
}

package bundle

import (
	"fmt"
	"regexp"
	"strings"

	"rollcall/internal/text/printable"
)

const fromNacos = "read the Nacos that uses the database with rollcall appconfig import, " +
	"or apply a zip exported from the Nacos console"

var errEscapes = fmt.Errorf("%w: its backslashes may not be escapes", ErrUnreadable)

// dialect is the evidence of which database a file is for. Only MySQL reads a backslash in a string as an escape.
type dialect struct {
	mysql   bool // it has syntax that only MySQL uses
	unusual bool // it has a spelling that MySQL accepts, but that the tools of other databases write
}

// dialectOf fails at the first sign of another database outside strings and comments.
func dialectOf(text string) (d dialect, err error) {
	s := &scanner{rest: text, skim: true}
	last, statement := ";", ""
	for s.next(); s.kind != endOfDump; s.next() {
		this := s.shape()
		if last == ";" && this == "delimiter" {
			s.skipRoutines()
			continue
		}
		if other := s.otherDatabase(last, this); other != "" {
			return d, faultf(ErrUnreadable, "line %d: %q is a sign of %s, so the file is not for MySQL. Instead, %s",
				s.line, s.text, other, fromNacos)
		}
		if last == ";" {
			statement = this
		}
		switch {
		case this == "`" && statement != "create", // SQLite repeats the definition of a table as it was typed
			statement == "set" && last == "names" && this != "'", // PostgreSQL needs the quotes
			this == "auto_increment", last == "engine" && this == "=":
			d.mysql = true
		case s.text == "CONFIG_INFO", last == "n" && this == "'", s.text == "VALUES" && strings.HasPrefix(s.rest, "("):
			d.unusual = true
		}
		last = this
	}
	d.mysql = d.mysql || s.conditional
	return d, nil
}

// shape returns the current token in lower case, or only its quote.
func (s *scanner) shape() string {
	if s.raw != "" {
		return s.raw[:1]
	}
	return strings.ToLower(s.text)
}

// otherDatabase returns the database that the shapes of the last and the current token point to, or "". MySQL allows
// most of these words as names, so their position matters.
func (s *scanner) otherDatabase(last, this string) string {
	if s.kind != word && this != "[" && this != ":" {
		return ""
	}
	before := func(text string) bool { return strings.HasPrefix(s.rest, text) }
	first := last == ";"
	isType := last == `"` || isColumn(last)
	switch {
	case first && this == "copy", oneOf(this, "bigserial bytea timestamptz"), this == ":" && before(":"),
		before(".") && oneOf(this, "public pg_catalog"), this == "e" && before("'"),
		last == "set" && oneOf(this, "standard_conforming_strings client_encoding search_path"):
		return "PostgreSQL"
	case first && this == "pragma", oneOf(this, "autoincrement sqlite_sequence"):
		return "SQLite"
	case first && oneOf(this, "rem prompt"), isType && oneOf(this, "clob nclob number"),
		before("(") && oneOf(this, "varchar2 nvarchar2 to_date to_timestamp to_clob empty_clob"),
		last == "set" && this == "define", last == "." && s.text == "CONFIG_INFO":
		return "Oracle or DM"
	case this == "[" && (last == "." || oneOf(last, "use table insert into")),
		first && this == "go", this == "dbo" && before("."),
		last == "set" && oneOf(this, "ansi_nulls quoted_identifier nocount"):
		return "SQL Server"
	case first && this == "comment", last == "on" && this == "conflict", this == "identity_insert",
		last == "begin" && this == "transaction", this == "unistr" && before("("):
		return "another database"
	}
	return ""
}

func oneOf(word, words string) bool {
	for w := range strings.SplitSeq(words, " ") {
		if w == word {
			return true
		}
	}
	return false
}

// hasStrayBackslash reports whether a string has an escape that no tool for MySQL writes, such as \d.
func hasStrayBackslash(raw string) bool {
	for {
		_, raw, _ = strings.Cut(raw, `\`)
		if raw == "" || !strings.Contains(`0bnrtZ\'"`, raw[:1]) {
			return raw != ""
		}
		raw = raw[1:]
	}
}

// garbled matches what a wrong character set leaves: replacements, or UTF-8 that was read as Latin-1.
var garbled = regexp.MustCompile(`\x{fffd}|\?\?|[\x{c2}-\x{ef}][\x{80}-\x{bf}\x{152}-\x{2dc}\x{2013}-\x{2122}]`)

// checkContent fails if the backslashes of a row are probably not escapes. It returns a warning if the content may be
// damaged. A wrong checksum alone gives none, because projects edit their dumps and leave the column as it is.
func (d dialect) checkContent(r *row, f File) (warning string, err error) {
	content, stored := r.get("content"), strings.ToLower(r.get("md5").text)
	fits := func(text string) bool {
		return stored != "" &&
			(Checksum([]byte(text)) == stored || Checksum([]byte(strings.ReplaceAll(text, "\n", "\r\n"))) == stored)
	}
	if fits(content.text) {
		return "", nil
	}
	const ifMySQL = "If the file is for MySQL, begin it with SET NAMES utf8mb4; otherwise " + fromNacos
	name, raw := printable.Text(f.Path), content.escaped
	switch {
	case raw != "" && fits(strings.ReplaceAll(raw, "''", "'")):
		return "", faultf(errEscapes, "the column md5 of %s shows that its backslashes are not escapes, "+
			"so the file is not for MySQL. Instead, %s", name, fromNacos)
	case raw != "" && !d.mysql:
		text := fmt.Sprintf("%s has backslashes, which only MySQL reads as escapes. %s", name, ifMySQL)
		mixed := strings.Contains(raw, "\n") && strings.Count(content.text, "\n") > strings.Count(raw, "\n")
		if content.stray || mixed || d.unusual { // a tool escapes all line ends, or none
			return "", faultf(errEscapes, "%s", text)
		}
		return text, nil
	case stored != "" && (content.stray || garbled.MatchString(content.text)):
		return fmt.Sprintf("the column md5 does not match %s, which seems to have lost characters or backslashes. "+
			"Check it, or dump it again with --default-character-set=utf8mb4", name), nil
	}
	return "", nil
}

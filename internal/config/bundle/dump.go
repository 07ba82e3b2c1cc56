package bundle

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rollcall/internal/config/attribute"
	"rollcall/internal/text/printable"
	"rollcall/internal/text/textfile"
)

const (
	maxDumpSize      = MaxSize // with all other tables
	defaultNamespace = "public"
)

var (
	fillsConfigTable = regexp.MustCompile(`(?im)(^\x{feff}?|;|\*/)\s*` +
		`((insert|replace)\s+(\w+\s+){0,3}|copy\s+|create\s+table\s+(if\s+not\s+exists\s+)?)` +
		"(\\S+\\.)?[`\"[]?config_info\\b")
	editsConfigTable = regexp.MustCompile("(?i)(update|delete\\s+from)\\s+(\\S+\\.)?`?config_info\\b")
	mysqldumpHeader  = regexp.MustCompile(`(?m)^\x{feff}?-- (MySQL|MariaDB) dump \d`)
)

// isDump reports whether a text has a statement that creates or fills config_info.
func isDump(raw []byte) bool {
	named := bytes.Contains(raw, []byte(configTable)) || bytes.Contains(raw, []byte("CONFIG_INFO")) // much faster than the pattern
	return named && fillsConfigTable.Match(raw)
}

// dumpText returns a dump as the mysql client sends it, which reads CRLF as LF also within strings. The result need
// not be UTF-8, because other tables may have binary columns.
func dumpText(raw []byte) (string, error) {
	if bytes.HasPrefix(raw, []byte("\xff\xfe")) || bytes.HasPrefix(raw, []byte("\xfe\xff")) { // PowerShell redirects as UTF-16
		text, err := textfile.ReadFrom("it", bytes.NewReader(raw))
		if err != nil {
			return "", faultf(ErrEncoding, "%v", err)
		}
		raw = []byte(text)
	}
	if bytes.Contains(raw, []byte("\r--")) && !bytes.Contains(raw, []byte("\n")) { // a comment would never end
		return "", faultf(ErrUnreadable, "its lines end with CR only. Save it with LF or CRLF")
	}
	if !isDump(raw) && !editsConfigTable.Match(raw[:min(len(raw), 1<<20)]) {
		return "", faultf(ErrUnreadable, "it is not a zip file, and not a MySQL dump in UTF-8 "+
			"with the table config_info. For another database, %s", fromNacos)
	}
	if mysqldumpHeader.Match(raw[:min(len(raw), 1<<10)]) && !bytes.Contains(raw, []byte("\n-- Dump completed")) {
		return "", faultf(ErrUnreadable, "line %d: mysqldump ends with the line \"-- Dump completed\", which is missing, so the dump is "+
			"probably truncated. Copy or dump it again, or add that line if you have shortened it", 1+bytes.Count(raw, []byte("\n")))
	}
	return strings.ReplaceAll(string(raw), "\r\n", "\n"), nil
}

// readDump returns the rows of config_info as files.
func readDump(raw []byte, o Options) (*Bundle, error) {
	text, err := dumpText(raw)
	if err != nil {
		return nil, err
	}
	d, err := dialectOf(text)
	if err != nil {
		return nil, err
	}
	b, err := d.read(text, o)
	if errors.Is(err, ErrUnreadable) && !errors.Is(err, errEscapes) && !d.mysql {
		return nil, fmt.Errorf("%w. For another database, %s", err, fromNacos)
	}
	return b, err
}

// Script returns a dump without the rows of other tables. It has the same files, in the same lines.
func (b *Bundle) Script() []byte {
	return []byte(strings.ReplaceAll(strings.Join(b.script, ""), "\r\n", "\r\r\n")) // the reader drops one CR
}

func (d dialect) read(text string, o Options) (*Bundle, error) {
	s, err := runDump(text)
	if err != nil {
		return nil, err
	}
	if len(s.rows) == 0 {
		return nil, faultf(ErrEmpty, "it is a MySQL dump without rows of config_info. Dump the table with its data")
	}
	b := &Bundle{Dump: true, script: append(s.kept, s.tail), Files: make([]File, 0, len(s.rows))}
	c := collector{Bundle: b, skip: o.SkipInvalid}
	if mysqldumpHeader.MatchString(text[:min(len(text), 1<<10)]) && strings.Contains(text, "\n-- WHERE: ") {
		b.Guesses = append(b.Guesses, "the dump was made with --where, so it may lack configurations")
	}
	if s.patch > 0 {
		const guess = "line %d patches a table that the file does not create, so it applies only to the rows of the file"
		b.Guesses = append(b.Guesses, fmt.Sprintf(guess, s.patch))
	}
	rows, err := b.newestRows(s.rows)
	if err != nil {
		return nil, err
	}
	doubtful := 0
	for _, r := range rows {
		content := []byte(r.get("content").text)
		f, err := r.file(content)
		if err != nil {
			return nil, err
		}
		warning, err := d.checkContent(r, f)
		if err != nil {
			return nil, err
		}
		if warning != "" {
			doubtful++
			if doubtful == 1 {
				b.Warnings = []string{warning}
			}
		}
		c.add(content, f)
	}
	if doubtful > 1 {
		b.Warnings[0] += fmt.Sprintf(" (%d such rows)", doubtful)
	}
	if err := c.end(); err != nil {
		return nil, err
	}
	return b, nil
}

// newestRows leaves one row for each configuration. The default namespace can have rows under both "" and "public",
// and the version of Nacos decides which of them it updates. It fails unless each other content is known to be older.
func (b *Bundle) newestRows(rows []*row) ([]*row, error) {
	const mostNamed = 10
	newest := make(map[rowKey]*row, len(rows))
	for _, r := range rows {
		k := r.key().withDefaults()
		if other := newest[k]; other == nil || r.supersedes(other) {
			newest[k] = r
		}
	}
	for _, r := range rows {
		k := r.key().withDefaults()
		used := newest[k]
		if r.get("content").text == used.get("content").text {
			continue
		}
		name := printable.Text(k.group + "/" + k.dataID)
		if at := r.modified(); at.IsZero() || at.Equal(used.modified()) {
			return nil, faultf(ErrDuplicate, "line %d: %s has another content in line %d, and gmt_modified does not show "+
				"which is newer. Remove the row that your applications do not read", r.line, name, used.line)
		}
		if len(b.Guesses) < mostNamed {
			const guess = "%s has two contents, in the namespaces '' and public: line %d is used, and line %d is not"
			b.Guesses = append(b.Guesses, fmt.Sprintf(guess, name, used.line, r.line))
		}
	}
	return slices.DeleteFunc(rows, func(r *row) bool { return newest[r.key().withDefaults()] != r }), nil
}

func (k rowKey) withDefaults() rowKey {
	return rowKey{cmp.Or(k.tenant, defaultNamespace), cmp.Or(k.group, defaultGroup), k.dataID}
}

// file returns the configuration of a row. NULL clears an attribute, and a missing column does not name it.
func (r *row) file(content []byte) (File, error) {
	k, text := r.key().withDefaults(), r.get("content").text
	f := File{
		Namespace: k.tenant, Group: k.group, DataID: k.dataID, Size: len(content), MD5: Checksum(content),
		Path:     fmt.Sprintf("%s/%s/%s (line %d)", k.tenant, k.group, k.dataID, r.line),
		IfAbsent: r.ifAbsent,
		Content:  func() (string, error) { return text, nil },
	}
	columns := []field{{"data_id", nil}, {"group_id", nil}, {"tenant_id", nil}, {"content", nil}}
	for _, a := range attribute.All() {
		if a.Column != "" {
			columns = append(columns, field{a.Column, a.Optional(&f.Attributes)})
		}
	}
	for _, c := range columns {
		switch v, set := r.get(c.name), r.has(c.name); {
		case v.unknown:
			return f, faultf(ErrUnreadable, "line %d: only a database can compute the value of %s. %s", r.line, c.name, dumpAgain)
		case (!set || v.null) && c.name == "data_id", !set && c.name == "content": // a content of NULL is blank
			return f, faultf(ErrUnreadable, "line %d: the row has no %s. Add it, or remove the row", r.line, c.name)
		case set && c.value != nil:
			*c.value = new(v.text)
		}
	}
	if f.Type != nil {
		f.Type = Named(typeName(strings.TrimSpace(*f.Type)))
	}
	return f, nil
}

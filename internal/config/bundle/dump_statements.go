package bundle

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

const (
	configTable = "config_info"

	// Limits that keep the cost of a dump in proportion to its size.
	maxColumns    = 64
	maxEdits      = 1000    // statements UPDATE and DELETE, each of which visits all rows
	maxNesting    = 32      // of functions
	spareComputed = 4 << 20 // bytes that functions may return beyond the size of the dump
)

// script runs the statements of a dump on the table config_info.
type script struct {
	scanner
	start    int    // line of the current statement
	open     int    // line of a BEGIN or LOCK TABLES that has not ended
	database string // of the last USE
	owner    string // the database of the rows
	columns  []string
	rows     []*row
	byKey    map[rowKey]*row
	edits    int
	room     int // bytes that functions may still return

	whole     bool       // the file has created or emptied the table, so it has all rows
	patch     int        // line of the first statement whose effect depends on rows outside the file
	unmatched []deletion // each must select a row that the file inserts later

	kept []string // the text before tail, without the rows of other tables
	tail string
}

// deletion is a DELETE statement.
type deletion struct {
	line  int
	where []pair
}

// runDump runs all statements, and leaves the rows that config_info has after them.
func runDump(text string) (*script, error) {
	s := &script{scanner: scanner{rest: text}, byKey: map[rowKey]*row{}, room: len(text) + spareComputed, tail: text}
	for s.next(); s.kind != endOfDump; s.next() {
		s.start = s.line
		if s.is("delimiter") {
			s.skipRoutines()
			continue
		}
		s.statement()
		if !s.is(";") {
			s.unsupported()
		}
	}
	if s.open > 0 {
		s.truncated(s.open, "transaction or table lock")
	}
	for _, d := range s.unmatched {
		s.start = d.line
		if !slices.ContainsFunc(s.rows, func(r *row) bool { return s.selects(d.where, r) }) {
			s.missingRow()
		}
	}
	s.rows = slices.DeleteFunc(s.rows, func(r *row) bool { return r.deleted })
	return s, s.err
}

func (s *script) missingRow() {
	s.fail(ErrUnreadable, s.start, "the statement changes a row that the file does not contain, "+
		"so the file is a patch. Make that change with rollcall appconfig set or remove, "+
		"or run the file on its database and dump config_info")
}

// unsupported fails at the current token.
func (s *script) unsupported() {
	line := s.line
	s.skipStatement()
	if s.kind == endOfDump {
		s.fail(ErrUnreadable, s.start, "the statement that begins here does not end with a semicolon, so the dump is probably truncated. "+
			"Copy or dump it again")
	}
	s.fail(ErrUnreadable, line, "this is not valid SQL, or not a form that dumps use. %s", dumpAgain)
}

const dumpAgain = "Correct it, or load the file into MySQL and dump config_info with mysqldump"

func (s *script) expect(texts ...string) {
	if !slices.ContainsFunc(texts, s.is) {
		s.unsupported()
	}
	s.next()
}

func (s *script) skipStatement() {
	for s.kind != endOfDump && !s.is(";") {
		s.next()
	}
}

// skipOther passes over the rest of a statement that must not change config_info. Without its semicolon, it would
// hide the next one. writes says that the statement itself can change any table that it names.
func (s *script) skipOther(writes bool) {
	for ; s.kind != endOfDump && !s.is(";"); s.next() {
		writes = writes || s.is("insert") || s.is("replace") || s.is("update") || s.is("delete") || s.is("truncate") || s.is("drop")
		if writes && s.kind != literal && strings.EqualFold(s.text, configTable) {
			s.hiddenChange(s.line)
		}
	}
}

var beginsWithChange = regexp.MustCompile(`(?i)^\s*(insert|replace|update|delete|truncate)\b[^(=]*\bconfig_info\b`)

var usualDelimiter = regexp.MustCompile(`(?im)(\A|^[ \t]*delimiter)[ \t]+;[ \t]*$`)

// skipRoutines passes over the definitions of procedures and triggers, which have a delimiter of their own.
func (s *scanner) skipRoutines() {
	end := usualDelimiter.FindStringIndex(s.rest)
	if end == nil {
		s.truncated(s.line, "DELIMITER block")
		return
	}
	block := strings.TrimSpace(s.take(end[1]))
	delimiter, _, _ := strings.Cut(block, "\n")
	for statement := range strings.SplitSeq(block, strings.TrimSpace(delimiter)) {
		if beginsWithChange.MatchString(statement) {
			s.hiddenChange(s.line)
		}
	}
}

// statement reads up to the semicolon, unless the statement has a form that it does not know.
func (s *script) statement() {
	if s.kind != word {
		return
	}
	switch verb := strings.ToLower(s.text); verb {
	case "insert", "replace":
		s.insert(verb == "replace")
	case "update", "delete":
		s.edit(verb == "delete")
	case "create":
		s.create()
	case "drop", "truncate":
		s.drop(verb == "truncate")
	case "use":
		s.next()
		s.database = s.name()
	case "begin", "start", "lock":
		s.open = s.start
		s.skipOther(false)
	case "commit", "unlock":
		s.open = 0
		s.skipOther(false)
	case "set":
		rest := s.rest
		s.skipOther(false)
		s.checkSettings(s.start, "SET "+rest[:len(rest)-len(s.rest)])
	case "grant", "revoke":
		for s.kind != endOfDump && !s.is(";") && !s.is("on") { // the privileges are named like statements
			s.next()
		}
		s.skipOther(false)
	case "alter", "analyze", "change", "do", "flush", "optimize", "select", "show":
		s.skipOther(false)
	}
}

// name reads the name of a database, table or column, in lower case.
func (s *script) name() string {
	if s.kind == sign || s.kind == endOfDump {
		s.unsupported()
	}
	if strings.HasPrefix(s.raw, `"`) && !s.conditional { // mysqldump --compatible=ansi writes such names too
		s.fail(ErrUnreadable, s.line, "a name is in double quotes, so the file is not for MySQL")
	}
	name := strings.ToLower(s.text)
	s.next()
	return name
}

// table reads the name of a table, and reports whether it is config_info.
func (s *script) table() bool {
	database, table := s.database, s.name()
	if s.is(".") {
		s.next()
		database, table = table, s.name()
	}
	if table != configTable {
		return false
	}
	if len(s.byKey) > 0 && database != s.owner && database != "" && s.owner != "" {
		s.fail(ErrDuplicate, s.start, "the databases %.64q and %.64q both have config_info. Dump only one of them", s.owner, database)
	}
	s.owner = database
	return true
}

// list reads items that are separated by commas.
func (s *script) list(item func()) {
	for item(); s.is(","); item() {
		s.next()
	}
}

// skipItem passes over tokens up to the comma or parenthesis that ends an item of a list.
func (s *script) skipItem() {
	for depth := 0; s.kind != endOfDump && !s.is(";") && (depth > 0 || !s.is(",") && !s.is(")")); s.next() {
		if s.is("(") {
			depth++
		} else if s.is(")") {
			depth--
		}
	}
}

func (s *script) addColumn(columns []string) []string {
	if len(columns) == maxColumns {
		s.fail(ErrLimit, s.line, "config_info has more than %d columns, so it is not the Nacos table", maxColumns)
	}
	name := s.name()
	if slices.Contains(columns, name) {
		s.fail(ErrDuplicate, s.start, "the statement has the column %.64q twice. Remove one", name)
	}
	return append(columns, name)
}

func (s *script) create() {
	s.open = 0 // it commits
	s.next()
	defer s.skipOther(false)
	if !s.is("table") {
		return
	}
	s.next()
	mayExist := s.is("if")
	s.skipWords("if", "not", "exists")
	ours := s.table()
	if !ours || !s.is("(") {
		return
	}
	s.next()
	s.columns, s.whole = nil, s.whole || !mayExist
	s.list(func() {
		if !slices.ContainsFunc(strings.Fields("primary unique key index constraint fulltext foreign check"), s.is) {
			s.columns = s.addColumn(s.columns)
		}
		s.skipItem()
	})
}

// skipWords passes over optional keywords, and reports whether IGNORE was among them.
func (s *script) skipWords(words ...string) (ignore bool) {
	for slices.ContainsFunc(words, s.is) {
		ignore = ignore || s.is("ignore")
		s.next()
	}
	return ignore
}

func (s *script) drop(truncate bool) {
	s.next()
	if truncate || s.is("table") {
		s.skipWords("table", "if", "exists")
		s.list(func() {
			ours := s.table()
			if ours {
				s.rows, s.byKey = nil, map[rowKey]*row{}
				s.whole, s.patch, s.unmatched = true, 0, nil
			}
		})
	} else if s.is("database") || s.is("schema") {
		s.skipWords("database", "schema", "if", "exists")
		if len(s.byKey) > 0 && (s.owner == "" || strings.EqualFold(s.text, s.owner)) {
			s.unsupported()
		}
		s.whole = s.whole || len(s.byKey) == 0
	}
	s.skipOther(false)
}

// dropRows passes over the rest of an INSERT into another table, and keeps only its line ends.
func (s *script) dropRows() {
	if s.is(";") {
		return
	}
	head, lines := s.tail[:len(s.tail)-len(s.rest)], s.lines
	s.skim = true
	s.skipOther(false)
	s.skim = false
	s.kept, s.tail = append(s.kept, head, strings.Repeat("\n", s.lines-lines)+";"), s.rest
}

func (s *script) insert(replace bool) {
	s.next()
	ignore := s.skipWords("low_priority", "high_priority", "delayed", "ignore", "into")
	ours := s.table()
	if !ours {
		s.dropRows()
		return
	}
	ifAbsent := ignore && !s.whole
	if ifAbsent {
		s.patch = cmp.Or(s.patch, s.start)
	}
	columns := s.columns
	if s.is("(") {
		s.next()
		columns = nil
		s.list(func() { columns = s.addColumn(columns) })
		s.expect(")")
	}
	s.expect("values", "value")
	s.list(func() {
		r := s.row(columns)
		r.ifAbsent = ifAbsent
		switch first := s.byKey[r.key()]; {
		case first != nil && ignore:
			return
		case first != nil && replace:
			first.deleted = true
			delete(s.byKey, r.key())
		}
		s.rows = append(s.rows, r)
		s.index(r)
		if len(s.rows) > MaxFiles {
			s.fail(ErrLimit, r.line, "config_info has more than %d rows, which is the limit. Divide the dump", MaxFiles)
		}
	})
	if s.is("as") {
		s.fail(ErrUnreadable, s.line, "an alias of the rows (AS name) cannot be applied. "+
			"Remove it, and write ON DUPLICATE KEY UPDATE content = VALUES(content)")
	}
	if s.is("on") {
		s.upsert()
	}
}

// upsert passes over ON DUPLICATE KEY UPDATE. An apply replaces a stored configuration by its row, so the clause must
// ask for just that.
func (s *script) upsert() {
	line := s.line
	for _, word := range []string{"on", "duplicate", "key", "update"} {
		s.expect(word)
	}
	var takesContent bool
	var computed string // the first column that gets another value than that of the row
	s.list(func() {
		column := s.name()
		s.expect("=")
		takesRow := s.is("values")
		if takesRow {
			s.next()
			s.expect("(")
			takesRow = s.name() == column
			s.expect(")")
			takesRow = takesRow && (s.is(",") || s.is(";"))
		}
		s.skipItem()
		takesContent = takesContent || (takesRow && column == "content")
		isBookkeeping := slices.Contains([]string{"md5", "gmt_modified", "gmt_create", "src_user", "src_ip"}, column)
		if !takesRow && !isBookkeeping {
			computed = cmp.Or(computed, column)
		}
	})
	if s.kind == endOfDump { // the missing semicolon is the cause
		return
	}
	if !takesContent || computed != "" {
		s.fail(ErrUnreadable, line, "this ON DUPLICATE KEY UPDATE cannot be applied: "+
			"it must set %.64[1]s = VALUES(%.64[1]s). Correct it, or remove the clause", cmp.Or(computed, "content"))
	}
}

func (s *script) index(r *row) {
	if first, twice := s.byKey[r.key()]; twice {
		s.fail(ErrDuplicate, r.line, "the row has the same data id, group and namespace as that in line %d. Remove one", first.line)
	}
	s.byKey[r.key()] = r
}

// row reads the values of one row. Without names of columns, it assumes Nacos's schema.
func (s *script) row(columns []string) *row {
	if columns == nil {
		columns = nacosColumns
	}
	r := &row{line: s.line, values: make([]value, 0, len(columns))}
	n := 0
	s.expect("(")
	s.list(func() {
		v := s.expression(0)(r)
		if !s.is(",") && !s.is(")") { // an operator
			v = value{unknown: true}
			s.skipItem()
		}
		if n < len(columns) {
			r.columns, r.values = columns[:n+1], append(r.values, v)
		}
		n++
	})
	s.expect(")")
	if older := s.columns == nil && n == 16 && len(columns) == 17 && columns[16] == "encrypted_data_key"; n != len(columns) && !older {
		s.fail(ErrUnreadable, r.line, "the row has %d values for %d columns. Dump it again with mysqldump --complete-insert", n, len(columns))
	}
	return r
}

// edit runs an UPDATE or a DELETE, whose condition compares columns with = and joins them with AND.
func (s *script) edit(remove bool) {
	s.next()
	s.skipWords("low_priority", "quick", "ignore", "from")
	ours := s.table()
	if !ours {
		s.skipOther(true)
		return
	}
	s.edits++
	var set, where []pair
	if !remove {
		s.expect("set")
		s.list(func() { set = s.addPair(set) })
	}
	for joint := "where"; s.is(joint); joint = "and" {
		s.next()
		where = s.addPair(where)
	}
	if s.edits > maxEdits {
		s.fail(ErrLimit, s.start, "more than %d statements update config_info or delete from it. %s", maxEdits, dumpAgain)
	}
	if !s.is(";") {
		return
	}
	matched := 0
	for _, r := range s.rows {
		if r.deleted || !s.selects(where, r) {
			continue
		}
		delete(s.byKey, r.key())
		r.deleted, matched = remove, matched+1
		for _, p := range set {
			if !r.has(p.column) {
				s.spend(len(r.columns) * 16) // the row copies its list of columns
			}
			v := p.value(r)
			if p.column == "content" && matched > 1 { // each further row gets a copy
				s.spend(len(v.text))
			}
			r.set(p.column, v)
			r.edited = r.edited || p.column == "content"
		}
		if !remove {
			s.index(r)
		}
	}
	s.whole = s.whole || remove && len(where) == 0
	if s.whole {
		return
	}
	s.patch = cmp.Or(s.patch, s.start)
	if matched == 0 && remove {
		s.unmatched = append(s.unmatched, deletion{s.start, where})
	} else if matched == 0 {
		s.missingRow()
	}
}

func (s *script) selects(where []pair, r *row) bool {
	return s.err == nil && !slices.ContainsFunc(where, func(p pair) bool { return !s.equal(r, p) })
}

// spend fails if the statements have computed more bytes than the size of the dump allows.
func (s *script) spend(bytes int) {
	s.room -= bytes
	if s.room < 0 {
		s.fail(ErrLimit, s.start, "the functions of the dump compute too much text. %s", dumpAgain)
	}
}

// pair is an assignment or a comparison.
type pair struct {
	column string
	value  expression
}

func (s *script) addPair(pairs []pair) []pair {
	p := pair{column: s.name()}
	if len(pairs) == maxColumns || !isColumn(p.column) {
		s.unsupported()
	}
	s.expect("=")
	p.value = s.expression(0)
	return append(pairs, p)
}

func (s *script) equal(r *row, p pair) bool {
	a, b := r.column(p.column), p.value(r)
	if a.unknown || b.unknown || a.text != b.text && strings.EqualFold(a.text, b.text) { // letter case depends on the collation
		s.fail(ErrUnreadable, s.start, "only a database can tell whether the condition on %s selects the row of line %d. %s",
			p.column, r.line, dumpAgain)
	}
	return !a.null && !b.null && a.text == b.text
}

// column returns the value of a column, or its default in Nacos's schema.
func (r *row) column(name string) value {
	v, set := r.get(name), r.has(name)
	if name == "id" && (!set || v.null) { // the database numbers the row
		return value{unknown: true}
	}
	v.null = v.null || !set && name != "tenant_id"
	return v
}

package bundle

import (
	"slices"
	"strings"
	"time"
)

// nacosColumns are the columns of config_info in the Nacos schema. The last one came with Nacos 2.1.
var nacosColumns = strings.Fields( //nolint:gochecknoglobals // never changed
	"id data_id group_id content md5 gmt_create gmt_modified src_user src_ip app_name tenant_id " +
		"c_desc c_use effect type c_schema encrypted_data_key")

func isColumn(name string) bool { return slices.Contains(nacosColumns, name) }

// value is the content of a column. Its text is empty if it is NULL or unknown.
type value struct {
	text    string
	escaped string // the string as the file spells it, if that has a backslash
	stray   bool   // see [hasStrayBackslash]
	null    bool
	unknown bool // only a database could compute it, such as NOW()
}

// row is a row of config_info. It lacks the columns that no statement has set.
type row struct {
	line     int
	columns  []string // shared with other rows
	values   []value
	deleted  bool
	edited   bool // an UPDATE has set its content
	ifAbsent bool // see [File.IfAbsent]
}

func (r *row) has(column string) bool { return slices.Contains(r.columns, column) }

func (r *row) get(column string) value {
	if i := slices.Index(r.columns, column); i >= 0 {
		return r.values[i]
	}
	return value{}
}

func (r *row) set(column string, v value) {
	if i := slices.Index(r.columns, column); i >= 0 {
		r.values[i] = v
		return
	}
	r.columns, r.values = append(slices.Clip(r.columns), column), append(r.values, v)
}

// modified returns the time of the content, or zero if the file does not show it.
func (r *row) modified() time.Time {
	for _, layout := range []string{"2006-1-2 15:4:5", "2006-1-2T15:4:5", "2006-1-2"} {
		if at, err := time.Parse(layout, r.get("gmt_modified").text); err == nil && !r.edited {
			return at
		}
	}
	return time.Time{}
}

// supersedes reports whether a row is newer than another. In a tie it prefers the row that Nacos 3 reads.
func (r *row) supersedes(other *row) bool {
	order := r.modified().Compare(other.modified())
	return order > 0 || order == 0 && r.key().tenant == defaultNamespace
}

// rowKey is the unique key of config_info.
type rowKey struct{ tenant, group, dataID string }

func (r *row) key() rowKey {
	return rowKey{r.get("tenant_id").text, r.get("group_id").text, r.get("data_id").text}
}

package httpapi

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
)

// The id of a row has 53 bits, which JavaScript reads exactly: a set bit, the beginning of the
// configuration's id, and the number of the change. So it tells its configuration without a search.
const (
	rowMark       = 1 << 52
	rowNumberBits = 24
)

// historyRow is a change as Nacos shows it: with its own author and time, but with the content that it replaced.
type historyRow struct {
	key            naming.ServiceKey
	change, former *appconfig.Version // former is nil if the change created the content
	history        []*appconfig.Version
}

func (r historyRow) id() int64 {
	return rowPrefix(r.key)<<rowNumberBits | r.change.Number%(1<<rowNumberBits)
}

func rowPrefix(k naming.ServiceKey) int64 {
	return int64((appconfig.ID(k) | rowMark) >> rowNumberBits) //nolint:gosec // it has 53 bits
}

// shown returns the version whose content and attributes the row has.
func (r historyRow) shown() *appconfig.Version { return cmp.Or(r.former, r.change) }

func (r historyRow) operation() string {
	switch {
	case r.former == nil:
		return "I"
	case r.change.HasContent():
		return "U"
	}
	return "D"
}

func (r historyRow) publishType() string {
	if r.change.Rule == (appconfig.Rule{}) {
		return "formal"
	}
	return "gray"
}

// historyRows returns the rows of the request's configuration without contents, the newest first. A change
// has none if the content that it replaced is no longer kept.
func (q *request) historyRows() (k naming.ServiceKey, rows []historyRow, err error) {
	if k, err = q.configKey(); err != nil {
		return k, nil, err
	}
	versions, err := q.configs.History(k)
	byNumber := make(map[int64]*appconfig.Version, len(versions))
	for _, v := range versions {
		byNumber[v.Number] = v
	}
	for _, v := range versions {
		if former := byNumber[v.Replaces]; former != nil || v.Replaces == 0 && v.HasContent() && v.Action != appconfig.Changed {
			rows = append(rows, historyRow{k, v, former, versions})
		}
	}
	return k, rows, err
}

func (s *Server) historyPage(q *request) (any, error) {
	_, searchErr := q.Choice("search", "accurate")
	no, size, err := q.pageV3()
	if err = cmp.Or(searchErr, err); err != nil {
		return nil, q.configFault(err)
	}
	size = min(size, maxPage)
	_, rows, err := q.historyRows()
	return q.configAnswer(encodePageV3(array(paged(rows, no, size), q.encodeRow), int64(len(rows)), no, size)), err
}

func (s *Server) historyByID(q *request) (any, error) {
	row, err := q.namedRow()
	if err != nil {
		return nil, err
	}
	return q.rowAnswer(row)
}

// namedRow returns the row with the id in the parameter nid; nil if there is none.
func (q *request) namedRow() (*historyRow, error) {
	id, err := q.Integer("nid", 0)
	if err != nil {
		return nil, q.configFault(err)
	}
	k, rows, err := q.historyRows()
	if err == nil && id/rowMark == 1 && id>>rowNumberBits != rowPrefix(k) {
		return nil, nacos.Answer{Status: http.StatusForbidden, Code: wire.CodeAccessDenied, Text: "Please check dataId, group or namespaceId."}
	}
	return firstRow(rows, func(r historyRow) bool { return r.id() == id }), err
}

func firstRow(rows []historyRow, fits func(historyRow) bool) *historyRow {
	if n := slices.IndexFunc(rows, fits); n >= 0 {
		return &rows[n]
	}
	return nil
}

// historyPrevious returns the newest row with a former main content. The parameter id is that of the configuration.
func (s *Server) historyPrevious(q *request) (any, error) {
	id, err := q.Integer("id", 0)
	if err != nil {
		return nil, q.configFault(err)
	}
	k, rows, err := q.historyRows()
	if err != nil {
		return nil, err
	}
	if strconv.FormatInt(id, 10) != configID(k) {
		rows = nil
	}
	return q.rowAnswer(firstRow(rows, func(r historyRow) bool { return r.former != nil && r.change.Rule == appconfig.Rule{} }))
}

// rowAnswer encodes one row, which may be nil, with its content.
func (q *request) rowAnswer(row *historyRow) (any, error) {
	if row != nil {
		found, err := q.readContents(row.key, row.shown())
		if found || err != nil {
			return q.configAnswer(q.encodeRow(*row)), err
		}
	}
	if q.isV3() {
		const sentence = "The history has no such row, or keeps it no longer."
		return answer{http.StatusNotFound, jsonType, codeResult(wire.CodeNotFound, sentence)}, nil
	}
	return q.configAnswer(nil), nil
}

// readContents fills in the contents of versions, and reports whether all are still kept. It passes over nil.
func (q *request) readContents(k naming.ServiceKey, versions ...*appconfig.Version) (found bool, err error) {
	for _, v := range versions {
		if v == nil {
			continue
		}
		whole, err := q.configs.Version(q.Context(), k, v.Number)
		if whole == nil {
			return false, err
		}
		*v = *whole
	}
	return true, nil
}

// encodeRow encodes a row for a list, or with all fields if its content has been read.
func (q *request) encodeRow(r historyRow) raw {
	if q.isV3() {
		return r.encodeV3()
	}
	v := r.shown()
	var md5, dataKey any
	if v.Content != "" {
		md5, dataKey = v.MD5(), v.DataKey
	}
	return object(slices.Concat(r.fieldsV1(strconv.FormatInt(r.id(), 10)), []any{"md5", md5}, r.changeFields(), []any{
		"content", nullable(v.Content), "encryptedDataKey", dataKey, "grayName", v.Rule.Name(), "extInfo", extInfoV1(v),
	})...)
}

// encodeV3 is [request.encodeRow] for v3.
func (r historyRow) encodeV3() raw {
	v := *r.shown()
	v.CreatedMs, v.ModifiedMs = r.change.ModifiedMs, r.change.ModifiedMs // the times of the row
	fields := append(basicV3(strconv.FormatInt(r.id(), 10), r.key, &v), r.changeFields()...)
	if v.Content == "" {
		return object(fields...)
	}
	name := cmp.Or(appconfig.AliasOf(r.change, r.history), v.Rule.Name())
	return object(append(fields, "content", v.Content, "encryptedDataKey", v.DataKey, "grayName", name,
		"extInfo", extInfo(&v, name, describeRule(v.Rule, true)),
		"schema", nullable(v.Schema), "changeMessage", nullable(r.change.Note))...)
}

// changeFields returns the author and the kind of the change.
func (r historyRow) changeFields() []any {
	return []any{
		"srcIp", r.change.From, "srcUser", nullable(r.change.User),
		"opType", fmt.Sprintf("%-10s", r.operation()), "publishType", r.publishType(),
	}
}

// fieldsV1 returns the fields with which v1 and v2 begin a row.
func (r historyRow) fieldsV1(id any) []any {
	at := time.UnixMilli(r.change.ModifiedMs).UTC().Format(web.ISOTime)
	return []any{
		"id", id, "lastId", -1, "dataId", r.key.Name, "group", r.key.Group, "tenant", tenantOf(r.key), "appName", r.shown().App,
		"createdTime", at, "lastModifiedTime", at,
	}
}

// historyDetail returns both sides of a change. A missing side is blank before it, and null after it.
func (s *Server) historyDetail(q *request) (any, error) {
	r, err := q.namedRow()
	if r == nil || err != nil {
		return nil, err
	}
	if found, err := q.readContents(r.key, r.former, r.change); !found {
		return nil, err
	}
	side := func(v *appconfig.Version, missing any) [4]any {
		if v == nil || !v.HasContent() {
			return [...]any{missing, missing, missing, missing}
		}
		return [...]any{v.MD5(), v.Content, v.DataKey, extInfoV1(v)}
	}
	before, after := side(r.former, ""), side(r.change, nil)
	return object(append(r.fieldsV1(r.id()),
		"srcIp", r.change.From, "srcUser", nullable(r.change.User), "opType", r.operation(), "publishType", r.publishType(), "grayName", r.change.Rule.Name(),
		"originalMd5", before[0], "originalContent", before[1], "originalEncryptedDataKey", before[2], "originalExtInfo", before[3],
		"updatedMd5", after[0], "updatedContent", after[1], "updatedEncryptedDataKey", after[2], "updateExtInfo", after[3])...), nil
}

func extInfoV1(v *appconfig.Version) string {
	return extInfo(v, v.Rule.Name(), describeRule(v.Rule, false))
}

// extInfo returns the attributes of a version that are not blank, as JSON. Consoles publish them again in a rollback.
// A gray release has a name and a rule instead.
func extInfo(v *appconfig.Version, name string, r ruleOfNacos) string {
	attributes := [][2]string{
		{"type", v.Type}, {"config_tags", v.Tags}, {"src_user", v.User}, {"c_desc", v.Description}, {"c_use", v.Use}, {"effect", v.Effect}, {"c_schema", v.Schema},
	}
	if name != "" {
		rule := object("type", r.typ, "expr", r.expr, "version", r.version, "priority", strconv.Itoa(r.priority))
		attributes = [][2]string{{"gray_name", name}, {"src_user", v.User}, {"gray_rule", string(rule)}}
	}
	var fields []any
	for _, a := range attributes {
		if a[1] != "" {
			fields = append(fields, a[0], a[1])
		}
	}
	return string(object(fields...))
}

package httpapi

import (
	"cmp"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/web"
)

// readableConfigs selects the configurations of the request's namespace that the caller may read.
func (q *request) readableConfigs() appconfig.Filter {
	namespace := q.configNamespace()
	return appconfig.Filter{Namespace: namespace, Visible: q.guard.ListedConfigs(q.pass.Caller(), namespace)}
}

// checkListedNamespace refuses an invalid namespace, whose list would be empty, unless it is a pattern.
func (q *request) checkListedNamespace(pattern bool) error {
	if pattern {
		return nil
	}
	return naming.CheckNamespace(q.configNamespace())
}

// searchFilter reads the conditions of a search. Names and the namespace are patterns if patterns is set, and
// content is a pattern for the whole content. A condition that is not given costs nothing.
func (q *request) searchFilter(patterns bool, content string) (appconfig.Filter, error) {
	fits := func(value, wanted string) bool {
		return wanted == "" || value == wanted || patterns && naming.Matches(wanted, value)
	}
	restricts := func(wanted string) bool { return wanted != "" && (!patterns || strings.Trim(wanted, "*") != "") }
	f := q.readableConfigs()
	if namespace := f.Namespace; patterns && strings.Contains(namespace, "*") {
		f.Namespace = ""
		f.Visible = f.Visible.Narrow(func(k naming.ServiceKey) bool { return fits(k.Namespace, namespace) })
	}
	id := q.Word("dataId")
	group := strings.TrimSpace(q.renamed("group", "groupName", q.isV3()))
	if restricts(id) || restricts(group) {
		f.Visible = f.Visible.Narrow(func(k naming.ServiceKey) bool { return fits(k.Name, id) && fits(k.Group, group) })
	}
	types, typesErr := q.List("types", "type")
	tags, tagsErr := q.configTags()
	app, types, tags := q.Word("appName"), strings.TrimSpace(types), strings.TrimSpace(tags)
	if app != "" || types != "" || tags != "" {
		hasType, hasTag := anyOf(types), anyOf(tags)
		f.Version = func(c *appconfig.Version) bool {
			return fits(c.App, app) && hasType(c.Type) && hasTag(c.Tags)
		}
	}
	if strings.Trim(content, "*") != "" {
		f.Content = func(text string) bool { return naming.Matches(content, text) }
		selects := f.Version
		f.Version = func(c *appconfig.Version) bool { return !c.Marked() && (selects == nil || selects(c)) }
	}
	return f, cmp.Or(typesErr, tagsErr, naming.CheckPattern("namespaceId/tenant", q.configNamespace()),
		naming.CheckPattern("dataId", id), naming.CheckPattern("group", group), naming.CheckPattern("appName", app),
		naming.CheckPattern("config_detail", content))
}

// anyOf returns a test whether a list has one of the wanted words, or none is wanted. Commas separate the words.
func anyOf(wanted string) func(list string) bool {
	set := make(map[string]bool)
	for word := range strings.SplitSeq(wanted, ",") {
		set[word] = true
	}
	return func(list string) bool {
		return wanted == "" || slices.ContainsFunc(strings.Split(list, ","), func(w string) bool { return set[w] })
	}
}

// configPage returns a page, whose number and size are positive, and the count of all selected configurations.
func (q *request) configPage(f appconfig.Filter, no, size int64) ([]appconfig.Listed, int64, error) {
	size = min(size, math.MaxInt32)
	page, count, err := q.configs.Page(q.Context(), f, int(min(min(no-1, math.MaxInt32)*size, math.MaxInt32)), int(size))
	return page, int64(count), err
}

func (s *Server) searchConfigsV1(q *request, patterns bool) (any, error) {
	return q.searchWithContents(jsonText, patterns, "*"+q.Text("config_detail", "")+"*")
}

func (s *Server) searchConfigsV2(q *request) (any, error) {
	search, err := q.Choice("search", "accurate", "blur")
	if err != nil {
		return nil, err
	}
	return q.searchWithContents(jsonType, search != "accurate", q.Text("config_detail", ""))
}

// searchWithContents writes a page of v1 or v2. It holds one content at a time.
func (q *request) searchWithContents(contentType string, patterns bool, content string) (any, error) {
	if err := q.require("pageNo!", "pageSize!"); err != nil {
		return nil, err
	}
	no, err := q.Integer("pageNo", 0)
	size, sizeErr := q.Integer("pageSize", 0)
	if err = cmp.Or(err, sizeErr, q.checkListedNamespace(patterns)); err != nil {
		return nil, q.configFault(err)
	}
	if no < 1 || size < 1 {
		return nil, q.configFault(web.BadValue("pageNo and pageSize", strconv.FormatInt(min(no, size), 10), "greater than zero"))
	}
	filter, err := q.searchFilter(patterns, content)
	if err != nil {
		return nil, q.configFault(err)
	}
	page, count, err := q.configPage(filter, no, size)
	if err != nil {
		return nil, err
	}
	dataKey := nullable
	if patterns {
		dataKey = func(s string) any { return s }
	}
	out := q.stream(answer{http.StatusOK, contentType, encodePageV3(raw(streamed), count, no, size)})
	for _, listed := range page {
		k := listed.ServiceKey
		c, err := q.configs.Get(q.Context(), k)
		if c != nil { // unless it has been removed meanwhile
			err = out.add(object("id", configID(k), "dataId", k.Name, "group", k.Group, "content", c.Content, "md5", nil,
				"encryptedDataKey", dataKey(c.DataKey), "tenant", tenantOf(k), "appName", c.App, "type", c.Type))
		}
		if err != nil {
			return out.end(err)
		}
	}
	return out.end(nil)
}

// searchConfigsV3 returns a page without contents.
func (s *Server) searchConfigsV3(q *request) (any, error) {
	search, searchErr := q.Choice("search", "accurate", "blur")
	no, size, err := q.pageV3()
	if err = cmp.Or(searchErr, err, q.checkListedNamespace(search != "accurate")); err != nil {
		return nil, err
	}
	filter, err := q.searchFilter(search != "accurate", q.Text("configDetail", ""))
	if err != nil {
		return nil, q.configFault(err)
	}
	page, count, err := q.configPage(filter, no, size)
	return encodePageV3(array(page, listedV3), count, no, size), err
}

// configNames writes all configurations of a namespace that the caller may read, without their contents.
func (s *Server) configNames(q *request) (any, error) {
	if err := q.checkListedNamespace(false); err != nil {
		return nil, err
	}
	out := q.stream(q.configAnswer(raw(streamed)))
	for c, err := range q.configs.All(q.Context(), q.readableConfigs(), naming.ServiceKey{}) {
		if err == nil {
			err = out.add(q.configName(c))
		}
		if err != nil {
			return out.end(err)
		}
	}
	return out.end(nil)
}

func (q *request) configName(c appconfig.Listed) raw {
	k := c.ServiceKey
	if q.isV3() {
		return listedV3(c)
	}
	return object("id", configID(k), "dataId", k.Name, "group", k.Group, "content", nil, "md5", nil, "encryptedDataKey", nil,
		"tenant", tenantOf(k), "appName", c.App, "type", c.Type, "lastModified", c.ModifiedMs)
}

// configAnswer encodes a result that is bare in v1 and has an envelope otherwise. An empty one is null there.
func (q *request) configAnswer(result raw) answer {
	switch {
	case q.version == 1:
		return answer{http.StatusOK, jsonText, result}
	case result == nil:
		return q.answer(nil)
	}
	return q.answer(result)
}

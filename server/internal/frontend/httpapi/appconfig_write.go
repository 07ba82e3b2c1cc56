package httpapi

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"rollcall/internal/config/contents"

	"rollcall/internal/config/attribute"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
)

// maxRemoved is the number of ids in one removal.
const maxRemoved = 1000

func (s *Server) publishConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	w := q.configWrite()
	if w.Rule, err = q.grayRule(); err != nil {
		return nil, q.configFault(err)
	}
	w.Note = q.changeMessage()
	return q.publish(k, w)
}

// publish publishes the content of a request with its attributes and its condition.
func (q *request) publish(k naming.ServiceKey, w appconfig.Write) (_ any, err error) {
	if err := contents.CheckSize(q.params["content"]); err != nil {
		return nil, web.NewError(http.StatusRequestEntityTooLarge, err.Error())
	}
	if w.IfMD5 = q.Header.Get("casMd5"); q.version != 1 { // v1 of Nacos is known to ignore the parameter
		// So does v2, where a caller with a correct checksum in upper case therefore succeeds.
		w.IfMD5 = cmp.Or(w.IfMD5, strings.ToLower(q.Word("casMd5")))
	}
	w.Clears = slices.DeleteFunc(attribute.All(), func(a attribute.Attribute) bool {
		_, sent := q.params[a.Param]
		if a.Name == "tags" { // before v3, SDKs send empty tags for none
			_, later := q.params["configTags"]
			sent = q.isV3() && (sent || later)
		}
		return !sent
	})
	config := appconfig.Config{Content: q.params["content"]}
	attribute.FromParams(q.params).Apply(&config)
	if config.Tags, err = q.configTags(); err != nil {
		return nil, q.configFault(err)
	}
	result, err := q.configs.Set(q.Context(), k, config, w)
	if err != nil {
		return nil, q.publicationFault(err)
	}
	if fault := result.Warning; fault != nil {
		q.w.Header().Add(web.WarningHeader, "content is not valid "+fault.Place())
	}
	if member := gray.Unmatchable(w.Rule); member != "" {
		q.w.Header().Add(web.WarningHeader, fmt.Sprintf("betaIps has %+q, which is no address or network such as 10.0.0.0/24", naming.Clip(member)))
	}
	return configDone(q), nil
}

// changeMessage reads the note of a publication in v3. Nacos allows a longer one, which must not fail a deployment.
func (q *request) changeMessage() string {
	if !q.isV3() {
		return ""
	}
	note := []rune(q.Text("changeMessage", ""))
	if len(note) > appconfig.MaxNote {
		q.w.Header().Add(web.WarningHeader,
			fmt.Sprintf("changeMessage has %d characters: the history keeps the first %d", len(note), appconfig.MaxNote))
	}
	return string(note[:min(len(note), appconfig.MaxNote)])
}

// configTags reads the list of tags under both of its names. That of the request's version wins.
func (q *request) configTags() (string, error) {
	if q.version == 1 {
		return q.List("config_tags", "configTags")
	}
	return q.List("configTags", "config_tags")
}

// publicationFault is configFault for a publication.
func (q *request) publicationFault(err error) error {
	a := nacos.Refusal(err)
	shown := a
	text, broken := appconfig.ForAuthor(err)
	if broken {
		shown.Text = text
	}
	a.Wrapped = shown.Text // the audit gets only a.Text
	if q.version == 1 {
		a.Wrapped = shown.Thrown().Wrapped
	}
	if errors.Is(err, appconfig.ErrChanged) {
		a.Status, a.Code = http.StatusConflict, wire.CodeConflict
		return a
	}
	if broken {
		return a
	}
	return q.configFault(err)
}

// removeConfig removes a configuration, or only the gray release of a tag.
func (s *Server) removeConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	tag := q.Text("tag", "")
	if tag == "" && q.isV3() {
		if err := q.checkMainContent(); err != nil {
			return nil, err
		}
	}
	if tag != "" && q.isV3() { // Nacos takes it for the name of a release
		all, err := q.configs.Aliases(q.Context(), k)
		if err != nil {
			return nil, err
		}
		if found := releaseNamed(tag, all); gray.Named(found).Labels != "" {
			return true, q.stopRelease(k, found)
		}
	}
	if err := nacos.Remove(q.Context(), q.configs, k, tag, q.configWrite()); err != nil {
		return nil, q.configFault(err)
	}
	return configDone(q), nil
}

// removeConfigs removes the configurations with some ids, and none unless the caller may remove all of
// them. For unknown ids see [request.configsByID].
func (s *Server) removeConfigs(q *request) (any, error) {
	if _, err := q.Choice("delType", "ids"); err != nil {
		return nil, q.configFault(err)
	}
	ids, err := q.configIDs()
	if err != nil {
		return nil, err
	}
	if len(ids) > maxRemoved {
		return nil, q.configFault(web.BadValue("ids", strconv.Itoa(len(ids))+" ids", "at most "+strconv.Itoa(maxRemoved)+" in one call"))
	}
	namespace := "" // any
	for _, name := range []string{"tenant", "namespaceId"} {
		if _, sent := q.params[name]; sent {
			namespace = q.configNamespace()
		}
	}
	err = q.configs.RemoveChosen(q.Context(), q.configWrite(), func() ([]naming.ServiceKey, error) {
		keys, err := q.configsByID(ids, namespace, access.WriteConfig)
		return slices.Collect(maps.Values(keys)), err
	})
	if err != nil {
		return nil, q.configFault(err)
	}
	if q.version == 1 {
		return answer{http.StatusOK, jsonText, restResult(true)}, nil
	}
	return true, nil
}

// configIDs reads the parameter ids: numbers of configurations, separated by commas. It may be blank.
func (q *request) configIDs() (ids []uint64, err error) {
	list, err := q.List("ids")
	if err != nil {
		return nil, q.configFault(err)
	}
	for word := range strings.SplitSeq(list, ",") {
		if word = strings.TrimSpace(word); word == "" {
			continue
		}
		id, err := strconv.ParseUint(word, 10, 64)
		if err != nil {
			return nil, q.configFault(web.BadValue("ids", word, "numbers of configurations, separated by commas"))
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// configDone is the answer to a write. Some clients of v1 compare its bytes.
func configDone(q *request) any {
	if q.version == 1 {
		return answer{http.StatusOK, jsonText, []byte("true")}
	}
	return true
}

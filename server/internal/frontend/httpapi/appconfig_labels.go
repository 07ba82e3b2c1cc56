package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/frontend/nacos"
)

// grayPath serves the gray releases that have a name of their author's choice; see [appconfig.AliasOf].
const grayPath = "/nacos/v3/admin/cs/config/gray"

var aliasPattern = regexp.MustCompile(`^[\pL\p{Nd}_.:-]+$`)

// maxAlias is the length of a name in characters. As a count in the pattern, it would take megabytes.
const maxAlias = 128

// publishGray publishes a gray release for labels.
func (s *Server) publishGray(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	w := q.configWrite()
	if w.Rule, err = q.labelRule(); err != nil {
		return nil, err
	}
	switch w.Alias = q.Word("grayName"); {
	case gray.Canonical(w.Alias) == w.Rule.Name():
	case w.Alias == gray.BetaName || gray.Named(w.Alias).Tag != "":
		return nil, ruleError(wire.CodeParameterInvalid, "grayName", w.Alias,
			"beta and tag_TAG are the releases for addresses and tags. Choose another name")
	case !aliasPattern.MatchString(w.Alias) || utf8.RuneCountInString(w.Alias) > maxAlias || w.Alias == "." || w.Alias == "..":
		return nil, ruleError(wire.CodeParameterInvalid, "grayName", w.Alias,
			`a name has up to 128 letters, digits and the signs "_-.:", and is not "." or "..". Choose another name`)
	}
	w.Note = q.changeMessage()
	return q.publish(k, w)
}

// readGray returns a gray release of any kind by its name.
func (s *Server) readGray(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	name := q.Word("grayName")
	all, err := q.configs.Aliases(q.Context(), k)
	if err != nil {
		return nil, err
	}
	c, err := q.configs.Release(q.Context(), k, releaseNamed(name, all))
	switch {
	case err != nil:
		return nil, err
	case c == nil:
		return nil, unknownRelease(name, all)
	}
	return releaseV3(k, c, name), nil
}

// stopGray ends a gray release of any kind. An unknown name is a success, unless a release may have had that name
// under 0.7.0, and has lost it.
func (s *Server) stopGray(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	name := q.Word("grayName")
	err = q.configs.StopChosen(q.Context(), k, q.configWrite(), func(all []appconfig.Aliased) (string, error) {
		found := releaseNamed(name, all)
		if found == "" && slices.ContainsFunc(all, func(a appconfig.Aliased) bool { return a.AliasLost }) {
			return "", unknownRelease(name, all)
		}
		return found, nil
	})
	if errors.Is(err, appconfig.ErrNoRelease) {
		return true, nil
	}
	return true, err
}

// releaseNamed returns the name under which the store has the release with a name or an alias; empty if there is none.
func releaseNamed(name string, all []appconfig.Aliased) string {
	if n := slices.IndexFunc(all, func(a appconfig.Aliased) bool { return a.Is(name) }); n >= 0 {
		return all[n].Rule.Name()
	}
	return ""
}

func unknownRelease(name string, all []appconfig.Aliased) error {
	var names []string
	for _, a := range all {
		names = append(names, a.Name())
	}
	step := "The configuration has no gray releases"
	if len(names) > 0 {
		step = "Use one of these names: " + strings.Join(names, " ")
	}
	return nacos.Answer{
		Status: http.StatusNotFound, Code: wire.CodeNotFound,
		Text: fmt.Sprintf("grayName is %q: no gray release has that name. %s", naming.Clip(name), step),
	}
}

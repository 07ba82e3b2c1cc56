package server

import (
	"archive/zip"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// returnsContent matches the requests whose job is to return a content.
var returnsContent = regexp.MustCompile(
	`^GET /rollcall/v1/(config|config/release|configs/contents|appconfig/versions)\?|` +
		`^GET (/nacos)?/v\d/(admin/|client/|console/)?cs/(configs?|history)(/beta|/gray|/previous|/searchDetail)?\?`)

// unzipped returns a response with the files of its zip, if it has one.
func unzipped(t *testing.T, response string) string {
	t.Helper()
	_, body, _ := strings.Cut(response, " ")
	if !strings.HasPrefix(body, "PK") {
		return response
	}
	archive, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	require.NoError(t, err)
	for _, f := range archive.File {
		r, err := f.Open()
		require.NoError(t, err)
		content, err := io.ReadAll(r)
		require.NoError(t, err)
		response += string(content)
	}
	return response
}

func TestSecrets_InConfigurations_AreOnlyInTheResponsesThatReturnContents(t *testing.T) {
	t.Parallel()
	m := startMarkedNode(t)
	m.token = m.admin
	const config = "/rollcall/v1/config?namespace=shop&group=OPEN&dataId=orders"
	const search = "POST /rollcall/v1/configs/search?namespace=shop"
	endpoints := endpointsOf(t, m.Node)
	require.Contains(t, m.must(t, search, `{"text":"password"}`), "password=******")
	review := m.must(t, "GET /rollcall/v1/proposal?id="+m.proposals["proposal-open"], "")
	require.Contains(t, review, "+password=****** (changed)")
	requireAbsent := func(hidden markers, exempt *regexp.Regexp) {
		m.walk(t, endpoints, false, func(request, response string) {
			if !returnsContent.MatchString(request) && !exempt.MatchString(request) {
				hidden.absentFrom(t, request, unzipped(t, response))
			}
		})
	}
	unmarked := markers{}
	for _, kind := range []string{"previous", "live", "gray", "proposed"} {
		unmarked[kind+" password"] = kind + "Kettle42x"
	}
	requireAbsent(unmarked, regexp.MustCompile(`export|contents=true`))

	m.must(t, "PATCH /rollcall/v1/namespaces?namespace=shop", `{"approvers":""}`)
	m.must(t, "PATCH "+config, `{"content":"harmless=secretKettle42x","secret":true}`)
	unmarked["secret content"] = "secretKettle42x"
	require.Contains(t, m.must(t, "GET "+config, ""), "secretKettle42x")
	require.NotContains(t, m.must(t, search, `{"text":"Kettle","showSecrets":true}`), "Kettle")
	const nacosSearch = "GET /nacos/v2/cs/config/searchDetail?search=blur&pageNo=1&pageSize=9&tenant=shop&dataId=&group="
	require.NotContains(t, m.must(t, nacosSearch+"&config_detail=*Kettle*", ""), "Kettle")
	requireAbsent(unmarked, regexp.MustCompile(`contents=true`))
}

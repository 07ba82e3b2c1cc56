package appconfig

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
)

// approvalNamespace is the namespace of the tests of approval. Members of the role ops approve its changes.
const approvalNamespace = "prod"

// colleague calls our own API at a node.
type colleague struct {
	name, token string // empty: the operator
	node        *Node
}

// addColleagues creates the namespace, and users who may read and write it. The first ones have the role ops.
func addColleagues(t *testing.T, n *Node, approvers int, names ...string) (all []colleague) {
	t.Helper()
	require.NoError(t, colleague{node: n}.call("POST namespaces", nil, api.NamespaceChange{}, nil))
	roles := []string{"ops", "dev"}
	for _, role := range roles {
		n.RequireTool(t, "role", "allow", role, "rw", approvalNamespace+":*:*")
	}
	for k, name := range names {
		all = append(all, colleague{name, n.AddApplication(t, name, roles[min(k/approvers, 1)]), n})
	}
	return all
}

func (c colleague) at(n *Node) colleague { return colleague{c.name, c.token, n} }

// call sends a request such as "GET proposal" for the namespace. A body is a zip as []byte, or becomes JSON. A refusal
// is an [*api.Error].
func (c colleague) call(request string, query Params, body, answer any) error {
	method, path, _ := strings.Cut(request, " ")
	if query["id"] == "" && query["batch"] == "" {
		query = query.With(Params{"namespace": approvalNamespace})
	}
	var options []HTTPOption
	if c.token != "" {
		options = append(options, WithHeader("Authorization", "Bearer "+c.token))
	}
	sent, zipped := body.([]byte)
	switch {
	case zipped:
		options = append(options, WithHeader("Content-Type", "application/zip"))
	case body != nil:
		var err error
		if sent, err = json.Marshal(body); err != nil {
			return err
		}
		options = append(options, WithHeader("Content-Type", "application/json"))
	}
	r, err := c.node.TryRaw(method, "/rollcall/v1/"+path, query.Encode(), string(sent), options...)
	switch refusal := new(api.Error); {
	case err != nil:
		return err
	case r.Status >= http.StatusBadRequest && json.Unmarshal([]byte(r.Body), refusal) == nil:
		return refusal
	case r.Status >= http.StatusMultipleChoices:
		return fmt.Errorf("%s: %d %s", request, r.Status, r.Body)
	case answer == nil:
		return nil
	}
	return json.Unmarshal([]byte(r.Body), answer)
}

// codeOf returns the code of a refusal; empty: the error is none.
func codeOf(err error) api.Code {
	if refusal, ok := errors.AsType[*api.Error](err); ok {
		return refusal.Code
	}
	return ""
}

// setApprovers turns approval on, or off with an empty role.
func (c colleague) setApprovers(role string) error {
	return c.call("PATCH namespaces", nil, api.NamespaceChange{Approvers: &role}, nil)
}

// apply imports contents, by data ID, into the default group.
func (c colleague) apply(contents map[string]string, query Params) (result api.Imported, err error) {
	var zipped bytes.Buffer
	w := zip.NewWriter(&zipped)
	for dataID, content := range contents {
		file, err := w.CreateHeader(&zip.FileHeader{Name: ConfigGroup + "/" + dataID})
		if err == nil {
			_, err = io.WriteString(file, content)
		}
		if err != nil {
			return result, err
		}
	}
	if err := w.Close(); err != nil {
		return result, err
	}
	err = c.call("POST configs/import", query.With(Params{"policy": api.PolicyOverwrite}), zipped.Bytes(), &result)
	return result, err
}

func (c colleague) review(id string) (review api.ProposalReview, err error) {
	err = c.call("GET proposal", Params{"id": id}, nil, &review)
	return review, err
}

func (c colleague) approve(id, emergency string) (review api.ProposalReview, err error) {
	err = c.call("POST proposal/approve", Params{"id": id}, api.ProposalApproval{Emergency: emergency}, &review)
	return review, err
}

// allPages returns the items of a list. It repeats a request while the cluster recovers from a fault.
func allPages[T any](t *testing.T, c colleague, path string, query Params) (items []T) {
	t.Helper()
	for query = query.With(Params{"size": fmt.Sprint(api.MaxPageSize)}); ; {
		var page api.List[T]
		Eventually(t, time.Minute, func() error { return c.call("GET "+path, query, nil, &page) })
		if items = append(items, page.Items...); page.Next == "" {
			return items
		}
		query["after"] = page.Next
	}
}

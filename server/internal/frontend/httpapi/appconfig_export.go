package httpapi

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"rollcall/internal/config/bundle"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
)

func (s *Server) exportConfigs(q *request) (any, error) { return s.export(q, bundle.FormatNew) }

func (s *Server) exportConfigsOld(q *request) (any, error) { return s.export(q, bundle.FormatOld) }

// export streams a zip with all acknowledged writes. It refuses a selection that the caller may read only
// in part, because the zip could not say so.
func (s *Server) export(q *request, format bundle.Format) (any, error) {
	if err := q.registry.AwaitConsistent(q.Context()); err != nil {
		return nil, err
	}
	selection := q.exportedByFilter
	if ids, err := q.List("ids"); err != nil || strings.TrimSpace(ids) != "" {
		selection = q.exportedByID
	}
	keys, err := selection()
	if err != nil {
		return nil, q.configFault(err)
	}
	out := &download{q: q}
	err = transfer.Export(q.Context(), q.configs, keys, bundle.NewZipWriter(out, format), "")
	if err != nil && out.begun {
		problem.Passing(s.log, "an export of configurations was not sent completely", "client", q.RemoteAddr, "err", err)
		panic(http.ErrAbortHandler)
	}
	return written{}, err
}

// configsByID returns the configurations with some ids, if the caller has a permission for all of them. It passes over
// unknown ids only for a caller who has that permission everywhere. An id follows from the name, so the difference
// between 403 and 200 would reveal names.
//
// With a namespace, the ids of others are unknown.
func (q *request) configsByID(ids []uint64, namespace string, permission access.Permission) (map[uint64]naming.ServiceKey, error) {
	found, err := q.configs.ByID(q.Context(), ids)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(found, func(_ uint64, k naming.ServiceKey) bool { return namespace != "" && k.Namespace != namespace })
	everywhere := naming.ServiceKey{Namespace: cmp.Or(namespace, "*"), Group: "*", Name: "*"}
	for _, id := range ids {
		k, exists := found[id]
		if !exists || !q.pass.Caller().May(permission, k) { // the refusal must not tell the two apart
			k = everywhere
		}
		if err := q.pass.Require(permission, k); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// exportedByID returns the configurations with some ids. An empty namespace is none here, because the Nacos console
// sends it from every namespace.
func (q *request) exportedByID() ([]naming.ServiceKey, error) {
	ids, err := q.configIDs()
	if err != nil {
		return nil, err
	}
	found, err := q.configsByID(ids, q.sentNamespace(), access.ReadConfig)
	if err != nil {
		return nil, err
	}
	byName := func(a, b naming.ServiceKey) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Name, b.Name))
	}
	keys := slices.SortedFunc(maps.Values(found), byName)
	for n, k := range keys {
		if n > 0 && byName(keys[n-1], k) == 0 {
			return nil, &naming.InvalidError{Fault: naming.FaultValue, Field: "ids", Text: fmt.Sprintf(
				"ids selects %s/%s in two namespaces, and a zip has each name once. Export each namespace by itself.", k.Group, k.Name)}
		}
	}
	return keys, nil
}

// exportedByFilter returns the configurations of a namespace that the other parameters select.
func (q *request) exportedByFilter() (keys []naming.ServiceKey, err error) {
	namespace := q.configNamespace()
	group, pattern, app := cmp.Or(q.Word("groupName"), q.Word("group")), q.Text("dataId", "*"), q.Word("appName")
	if err := cmp.Or(naming.CheckNamespace(namespace), naming.CheckPattern("dataId", pattern)); err != nil {
		return nil, err
	}
	// The rules decide and not what exists, so that a refusal reveals no name.
	if err := q.pass.Allow(naming.ServiceKey{Namespace: namespace, Group: cmp.Or(group, "*"), Name: pattern}); err != nil {
		return nil, err
	}
	filter := appconfig.Filter{
		Namespace: namespace,
		Visible: naming.VisibleIf(func(k naming.ServiceKey) bool {
			return (group == "" || k.Group == group) && naming.Matches(pattern, k.Name)
		}),
		Version: func(v *appconfig.Version) bool { return app == "" || v.App == app },
	}
	if app == "" { // then a configuration that cannot be decrypted fails the export, and is not left out
		keys, err = q.configs.Keys(q.Context(), filter)
	} else {
		for c, err := range q.configs.All(q.Context(), filter, naming.ServiceKey{}) {
			if err != nil {
				return nil, err
			}
			keys = append(keys, c.ServiceKey)
		}
	}
	return keys, err
}

// download is the response with a zip. Its header is sent with the first byte.
type download struct {
	q     *request
	begun bool
}

// Write implements io.Writer.
func (d *download) Write(p []byte) (int, error) {
	w := d.q.w
	if !d.begun {
		d.begun = true
		contentType := "application/octet-stream"
		if d.q.version == 1 {
			contentType += ";charset=UTF-8"
		}
		w.Header().Set("Content-Type", contentType)
		w.Header().Set("Content-Disposition", "attachment;filename=nacos_config_export_"+time.Now().Format("20060102150405")+".zip")
		w.Header().Set("Cache-Control", "no-store")
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(transferTimeout)) // the usual one stays otherwise
	return w.Write(p)
}

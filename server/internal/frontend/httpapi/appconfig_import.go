package httpapi

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"time"

	"rollcall/api"
	"rollcall/internal/config/bundle"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
)

const nothingFound = "Imported file data is empty"

// importConfigs imports a zip of either format.
func (s *Server) importConfigs(q *request) (any, error) {
	end := time.Now().Add(transferTimeout)
	_ = http.NewResponseController(q.w).SetWriteDeadline(end.Add(time.Minute)) // the usual one stays otherwise
	q.Body = web.LongBody(q.w, q.Request, end)
	upload, received := s.uploads.Begin(), false
	defer upload.Close()
	err := q.ReadUpload(q.Request, transfer.MaxUpload, func(file io.Reader) error {
		received = true
		return q.zipFailure(upload.Receive(file))
	})
	if err != nil {
		return nil, err
	}
	if !received {
		return nil, &answerError{q.transferResult(codeNothingFound, nothingFound+": send the zip as the part named file of a multipart form", object()), "no file"}
	}
	b, err := upload.Open(q.Context(), bundle.Options{OnlyListed: true})
	if err != nil {
		return nil, q.zipFailure(err)
	}
	// Nacos ignores tenant here, and would import into the default namespace.
	namespace, policy, err := q.transferTarget(cmp.Or(q.Word("namespace"), q.Word("namespaceId"), q.Word("tenant")))
	if err != nil {
		return nil, err
	}
	if b.Format == bundle.FormatNew { // Nacos leaves out the empty ones, and replaces both
		for n := range b.Files {
			a := &b.Files[n].Attributes
			a.App, a.Description = cmp.Or(a.App, new("")), cmp.Or(a.Description, new(""))
		}
	}
	fields, err := s.transfer(q, transfer.Items(namespace, b.Files), policy, api.BatchImport)
	if err != nil {
		return nil, err
	}
	if len(b.Unrecognized) > 0 {
		fields = append(fields, "unrecognizedCount", len(b.Unrecognized), "unrecognizedData", array(b.Unrecognized, unrecognized))
	}
	return q.transferDone("import success", fields), nil
}

// zipFailure translates an error of package bundle, and returns nil and [transfer.ErrBusy] unchanged.
func (q *request) zipFailure(err error) error {
	switch {
	case err == nil, errors.Is(err, transfer.ErrBusy):
		return err
	case errors.Is(err, bundle.ErrLimit):
		return web.NewError(http.StatusRequestEntityTooLarge, "The zip is refused: "+err.Error()+".")
	case errors.Is(err, bundle.ErrMetadata):
		return q.transferFailure(codeBadMetadata, "Imported metadata is invalid: "+err.Error())
	case errors.Is(err, bundle.ErrEmpty):
		return q.transferFailure(codeNothingFound, nothingFound+": "+err.Error())
	}
	return q.transferFailure(codeUnreadable, "Failed to parse data: "+err.Error())
}

func unrecognized(u bundle.Unrecognized) raw {
	switch {
	case u.Unlisted:
		u.Path = "Item not found in metadata: " + u.Path
	case u.Missing:
		u.Path = "Item not found in file: " + u.Path
	}
	return object("itemName", u.Path)
}

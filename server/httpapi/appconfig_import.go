package httpapi

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"rollcall/internal/bundle"
	"rollcall/server/internal/transfer"
	"rollcall/server/internal/web"
)

const nothingFound = "Imported file data is empty"

// importConfigs imports a zip of either format.
func (s *Server) importConfigs(q *request) (any, error) {
	control := http.NewResponseController(q.w)
	end := time.Now().Add(transferTimeout)
	_, _ = control.SetReadDeadline(end), control.SetWriteDeadline(end.Add(time.Minute)) // the usual ones stay otherwise
	ctx, cancel := context.WithDeadline(q.Context(), end)
	defer cancel()
	leave, err := s.uploads.Enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	var b *bundle.Bundle
	err = q.ReadUpload(q.Request, transfer.MaxUpload, func(file io.Reader) (err error) {
		if b, err = transfer.Receive(file, bundle.Options{OnlyListed: true}); err != nil {
			return q.zipFailure(err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if b == nil {
		return nil, &answerError{q.transferResult(codeNothingFound, nothingFound+": send the zip as the part named file of a multipart form", object()), "no file"}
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
	fields, err := s.transfer(q, transfer.Items(namespace, b.Files), policy, "import")
	if err != nil {
		return nil, err
	}
	if len(b.Unrecognized) > 0 {
		fields = append(fields, "unrecognizedCount", len(b.Unrecognized), "unrecognizedData", array(b.Unrecognized, unrecognized))
	}
	return q.transferDone("import success", fields), nil
}

// zipFailure translates an error of package bundle.
func (q *request) zipFailure(err error) error {
	switch {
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

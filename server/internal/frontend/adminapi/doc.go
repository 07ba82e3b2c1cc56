// Package adminapi is the front end of Rollcall's own HTTP API, /rollcall/v1, which the command line
// and operators call. It also serves the endpoints for monitors: /livez, /readyz, /metrics and
// /openapi.yaml. docs/reference/http-api.md describes it for users.
//
// # Adding a resource
//
// Put its types into package api, and declare its endpoints in package endpoint. Write one file like session.go,
// and add one line to [table].
// [call] derives the parameters, the strict reading of the request and the schemas in /openapi.yaml
// from the types of the endpoint. A handler returns errors of the core unchanged; see [translate].
// It checks the permission for a single service with Allow, and filters a list with Visible. A
// stream sets request.begun, extends its write deadline, and ends on [web.Closing].
//
// # Form-style routes
//
// Routes that were released before this dialect read forms, and answer errors with a line of text and
// a code in a header. They keep their statuses and bodies, and no route is added to them: see [formStyle].
//
// Handlers reach the node only through the gate.
//
// Goroutines end with their request. A stream and a waiting drain have one each, which watches for the
// shutdown. A drain or a change of several instances has a bounded number that write.
package adminapi

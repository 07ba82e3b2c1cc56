// Package endpoint declares each endpoint of Rollcall's own HTTP API once, with its method, its path and its types.
//
// The server binds a handler to a declaration, and package admin calls the same declaration. A wrong query, body or
// result therefore fails to compile on either side. Permissions and summaries are in the server's table, because
// callers do not need them.
//
// Each declaration is a literal of constants. The linker then drops those that a program does not use, so an
// application that imports the SDK does not link the types of the whole API. For the same reason there is no list of
// all endpoints: the test that each one is served reads the source of this package.
package endpoint

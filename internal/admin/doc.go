// Package admin makes single calls to one server over HTTP, for the command line and for client.Admin. It starts no
// goroutines.
//
// Most methods of [Client] call Rollcall's own API, and use the types of package api. Their errors are:
//
//	*api.Error               a node has refused the request
//	*httpcall.NoAnswerError  there was no response
//	ErrNotRollcall           another program has answered
//
// The other methods call the Nacos API, which a node serves too. They list services, log in, and read and copy the
// accounts and configurations of a Nacos server: see [Client.CallNacos], [Client.NacosReader] and [Client.CopyConfig].
package admin

// Package admin makes single calls to one server over HTTP, for the command line and for client.Admin. It starts no
// goroutines.
//
// [Client.Call] calls any endpoint of Rollcall's own API, as package endpoint declares it; [Client.Do] is for one
// without a result, and [Client.All] for a list. An endpoint has a method of its own only if its call needs more, such
// as a check of the input, a deadline or a stream. The errors are:
//
//	*api.Error               a node has refused the request
//	*httpcall.NoAnswerError  there was no response
//	ErrNotRollcall           another program has answered
//
// The other methods call the Nacos API, which a node serves too. They list services, log in, and read and copy the
// accounts and configurations of a Nacos server: see [Client.CallNacos], [Client.NacosReader] and [Client.CopyConfig].
package admin

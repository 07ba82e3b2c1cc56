// Package differential sends the same requests to Nacos 2.5.1 and to a node, and compares whether they
// succeed and what is stored afterwards.
//
// The HTTP endpoints and their parameters come from the node's /openapi.yaml. Each endpoint and each gRPC
// request is sent in its plain form, and with each parameter absent, empty, repeated with a second value,
// and with its name or its value in another letter case. Every such case has its own names, and starts from
// nothing or from a service, configuration, namespace or user that exists. Nacos applies many writes with a
// delay, so the state is read until it is stable.
//
// Over gRPC the test is an unknown client, and also compares the keys and JSON types of all answers. TestNacos/minute
// compares the messages that both servers send unasked with each other and with a recording.
//
// A difference fails the test unless it is of an accepted kind. Each kind is a row of docs/contribute/protocol/differences.md, and
// a full run also fails if a kind no longer occurs.
//
// # How to run it
//
// The test leaves its data in Nacos and turns its health checks off, so start a new one for each run: standalone,
// without authentication, and with these properties.
//
//	nacos.naming.clean.empty-service.expired-time=3600000
//	nacos.naming.clean.expired-metadata.expired-time=3600000
//	nacos.core.auth.caching.enabled=false
//	nacos.prometheus.metrics.enabled=true
//	management.endpoints.web.exposure.include=*
//
// Then:
//
//	ROLLCALL_TEST_NACOS=127.0.0.1:8848 go test ./differential -v -parallel 32 -timeout 1h
//	ROLLCALL_TEST_NACOS=127.0.0.1:8848 go test ./differential -v -run 'TestNacos/writes/PUT_v1.ns.instance'
//
// ROLLCALL_TEST_SEED repeats the choices of a run: the numbers in values, the order of cases and of
// parameters, the letter case, and whether parameters are in the query or in a form.
package differential

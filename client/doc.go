// Package client is the Go SDK: it registers an application's instances with a registry
// that speaks the Nacos protocols, Rollcall or Nacos itself, discovers the instances of other
// applications, watches configurations, and recovers from failures of servers and networks.
//
//	c, err := client.New(ctx, cfg)                   // cfg from DefaultConfig
//	err = c.Register(ctx, svc, naming.NewInstance("10.0.0.7", 8080))
//	sub, err := c.Subscribe(ctx, other, naming.Filter{}, func(change client.Change) { ... })
//	instance, err := c.Select(ctx, other, "")        // one, by weight
//
// [Admin] exports, imports and clones configurations, verifies a node, and follows its changes. It uses no [Client].
//
// The package links no part of the server.
//
// # Parts of the SDK
//
// The names of the corresponding parts in the Java SDK are in brackets.
//
//	redoService, redoState  repeat registrations and subscriptions (NamingGrpcRedoService)
//	cache, notifier         lists and callbacks (ServiceInfoHolder, InstancesChangeNotifier)
//	connector, serverList   connect, reconnect, health checks (RpcClient, ServerListManager)
//	grpcSession             one connection over gRPC (GrpcConnection)
//	httpSession, heartbeat  one server of 1.x (NamingHttpClientProxy, BeatReactor)
//	configEntry             one watched configuration (CacheData)
//	udpReceiver             pushes over UDP (PushReceiver)
//	diskCache, failover     files (DiskCache, FailoverReactor)
//
// # Invariants
//
//   - The client records registrations, deregistrations and subscriptions before it sends
//     them, and repeats them on every new connection until a server accepts them. Only the
//     refusal of a new request ends that, and the caller gets the error.
//   - A connection has one transport and is never dialled again, because the server ties
//     registrations and subscriptions to it.
//   - The client has one subscription for each service at the server, to all clusters, and
//     applies filters itself. Each change that a subscription reports is the difference from
//     the previous one.
//   - Lists are ordered by the server's time within a connection. The answer to a query is
//     newer than all lists before the query, whatever its time. After a push that is older
//     than the current list, the client queries the server.
//   - Published lists and instances are immutable, so readers share them without a lock.
//   - The client acknowledges each push at once. It also reports to Rollcall which instances the application
//     can still get beyond the server's list, and a drain of those waits.
//
// # Invalid and failed answers
//
//	an invalid push                acknowledged and logged; the client queries all lists
//	a field of another JSON type   converted if possible, else the message is invalid
//	null                           counts as missing; hosts: null is an empty list
//	an answer of another type      the call is repeated after a pause
//	301                            the client reconnects, after growing pauses
//	300, 503, -401, 500            the call is repeated on the same connection, after a pause
//	a clock that goes back         the client ignores the push and queries the server
//	no answer within CallTimeout   a health check, and a reconnect if it fails
//
// # Formats
//
//   - CacheDir/naming/NAMESPACE/GROUP%40%40NAME: a list in the JSON of gRPC, in one line.
//     Other SDKs use the same files (semantics.md 12.3).
//   - CacheDir/naming/NAMESPACE/failover: files in the same format, and the switch (12.4).
//   - CacheDir/config/NAMESPACE/GROUP%40%40DATAID.HASH.json: type and content of a configuration.
//
// # Goroutines
//
//   - connector: connects, checks the connection, and refreshes quiet subscriptions.
//   - reader of each gRPC session: handles messages of the server.
//   - redo workers ([Config.Calls]): make calls.
//   - schedule of each HTTP session: [Config.BeatWorkers] workers, for heartbeats and polls.
//   - long poll of each HTTP session, for watched configurations.
//   - UDP reader ([ModeHTTP] with [Config.UDPPushes]).
//   - disk writer, and a schedule with one worker for the failover switch and files ([Config.CacheDir]).
//   - notifier workers ([Config.Callbacks]): call the callbacks and log changed lists.
//   - reporter: tells the server what the application has applied.
//
// [New] starts them and [Client.Close] waits for them, with one more goroutine for its time
// limit. Pauses and grace periods use timers of the runtime.
//
// # HTTP mode
//
// There is no connection. A session lasts while the server answers; then the client looks for
// another server and registers everything there. Heartbeats keep instances registered, at the
// interval that the server returns; an unknown instance (20404) is registered again. The
// client polls each list before its subscription expires at the server, because pushes end
// with it. It accepts datagrams from any port of its servers, and from no other address. It
// does not acknowledge an invalid datagram, so that the server repeats it.
//
// # Decisions
//
//   - New starts the goroutines, as usual for Go clients.
//   - redoState is a pure state machine, so tests cover every order of events without a
//     server. Other SDKs check for missing registrations periodically, which leaves a provider
//     unregistered for up to one period.
//   - When a server asks the client to reconnect elsewhere (ConnectResetRequest), the client
//     closes the old connection after it has registered everything over the new one. Other
//     SDKs close it first, and subscribers see a gap.
//   - After a reconnect, missing instances stay listed for [Config.GracePeriod]: a restarted
//     server has lost all ephemeral instances, and their providers are reconnecting. Real
//     removals show up late during that time.
package client

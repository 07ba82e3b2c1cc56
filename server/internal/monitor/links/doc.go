// Package links knows where the copies of instances come from, and finds the links that have gone while their copies
// were in use. A link is a client that copies the instances of another registry; see package copies.
//
// # Origins
//
// Only the node of a link's connection has its label. The other nodes ask when they first see a copy of that
// connection, and remember the answer, so that they can name the origin after the connection or its node has ended.
//
// # Lost copies
//
// A link withdraws a copy when its instance has stopped. It withdraws nothing when it stops itself. So a copy that is
// removed because its connection or its node has ended is a loss, unless the address stays listed. As in package
// history, every node notes the losses by itself, a starting node takes those of its peers, and a loss is reported while
// its service has callers at any node. A loss ends when
//
//   - a link from the same registry subscribes to the service, or has connected to its namespace since;
//   - the addresses are listed again, or the service has as many instances as before;
//   - an operator dismisses it, or it is a day old. Package history goes on reporting a service that has no
//     instance in traffic.
//
// Losses are not stored: they end when all nodes are down at once.
//
// # Reports
//
// A link sends its conditions for each namespace ([ReadReport]), and the node keeps them with the connection.
// [Conditions] lists them, and finds the links that are silent. The last report of a silent link stays valid.
//
// A fault of a whole link has no namespace, so that it gives one row. Its text can name any service; every role that
// may read the problems of a cluster may also read all services.
//
// # Coverage
//
// Links tell each other through the [Board] for which services they are current. The nodes draw no conclusion: an
// outdated link withdraws its copies itself.
//
// The package has no goroutine: that of package history runs the [Tracker].
package links

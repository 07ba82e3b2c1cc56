// Package naming defines services and instances: their keys, the validation that all protocols
// share, and the pure function that returns the instances that a client sees.
//
// # Invariants
//
//   - Namespace, group and name identify a service. Its kind, ephemeral or persistent, is not
//     part of the key: it follows from the instances, and an empty service has no kind unless it
//     was created explicitly.
//   - Cluster, ip and port identify an instance within a service. A view has one row for each;
//     [Service.Instances] is sorted by these.
//   - Instances, settings and overrides are immutable once they are in a store, so that readers
//     share them without a lock.
//   - Applications have an [Instance], whose metadata is a map. Nodes have a [Registration], whose
//     [Metadata] is compact.
//   - Valid text is stored and returned byte for byte.
//
// # Differences from Nacos, for problems that its users reported
//
//   - An ip must be an IP address or a host name. Nacos 2.3 and later accept any text, and
//     10.0.0.999 or 10.0.0.1:80 then appears in every client's list.
//   - Heartbeat times below [MinBeatTime] count as that minimum: users wrote seconds instead of
//     milliseconds, and lost their instances at once.
//   - Settings of a cluster, or metadata of a service, do not turn protection on.
//   - The metadata key [MetaProtection] with the value "off" disables protection (the
//     threshold) for a service. A negative threshold cannot do that, because it counts as 0, as
//     in Nacos.
//   - While protection is active and no instance is healthy, a query for healthy instances
//     returns the protected list. While some are healthy it returns those, as in Nacos.
package naming

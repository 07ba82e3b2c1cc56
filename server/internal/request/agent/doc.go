// Package agent describes what each SDK does, by the name and version that it reports. Other packages ask [Of] how
// to treat a client, and do not compare names themselves.
//
// Only tested clients get a shorter or faster form of the protocol. All others get that of Nacos 2.5.1, because
// some fail on a missing key, an additional key or an unexpected message.
//
// The release of a client must take no guarantee away, so a range of versions ends only at a major version.
//
// Change a value only together with a passing run of `make test-fleet`. Versions that report the same name get the
// worst values among them: the Go SDKs 2.2.7 to 2.3.2 all report v2.2.7, and the Python SDK 2.0.11 reports v2.0.0.
package agent

// Package alarmtest judges the alarms of a node over seeded weeks, on simulated time. It has only tests.
//
// A week has 200 services and 40 working hours, in which all scenes happen at random times. The judge knows which of
// them are incidents, and compares that with what people get: the problems of `rollcall status`, the messages of a
// webhook, and the warnings that last long enough for an alert. It does not evaluate the alert rules themselves.
//
// The parts that diagnose are those of a real node. The stores and the clients are fakes, so that a week takes seconds.
// Run it with `make test-alarms`.
package alarmtest

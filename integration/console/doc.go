// Package console tests the web console in Chromium, against real nodes.
//
// A test acts as a person does: it finds controls by their visible names, and uses mouse and keyboard. It
// fails if the page logs an error, breaks its content security policy, or calls another host.
//
// `make test-console` runs them. With ROLLCALL_TEST_SHOTS=FOLDER each checked page leaves screenshots there.
package console

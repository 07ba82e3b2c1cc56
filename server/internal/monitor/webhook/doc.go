// Package webhook sends changes, proposals and problems to chats and to receivers of Standard Webhooks.
//
// A webhook is a reader of the audit with a bookmark. The audit is replicated, ordered and free of secrets, so there is
// no queue. The leader sends what follows the bookmark, and stores the new bookmark as a generic record after a
// confirmed delivery. Messages therefore arrive in order and at least once.
//
// Problems are not in the audit. The bookmark also lists those that were announced, and the leader compares them with
// the list of `rollcall status`.
//
// # Goroutines
//
//   - One for each webhook reads its bookmark every second, and at the leader makes its requests ([Set.Run]).
//   - One compares the webhooks of the nodes.
//
// # Decisions
//
//   - The start and the end of a problem are stored before they are sent. A retry or a new leader then sends the same
//     body, and a problem that passes while the receiver is down is not lost.
//   - The last success and the last error are stored too. Every node can then list the webhooks and report a failing one,
//     and an election does not restart the five minutes.
//   - A restore keeps the bookmarks. Those of a backup would bring back old failures, and end no open problem.
//   - A restore can add entries that are dated in the future. The bookmark lists their IDs, because no comparison of times
//     or log indexes tells them from later entries.
//   - An error has the status and the code of a response, but never its text, which may repeat the URL or the message.
//   - A proposal needs an answer, so a chat gets at least its ID. If too many wait, they take several messages.
//   - Teams gets text runs, because replacing brackets does not turn off the Markdown of a text block.
//   - DingTalk refuses some links and words. The next attempt then has the texts of problems only, and the one after it
//     only counts, or one note would block a day's messages.
//   - An update of an incident has the type of a start. A receiver that acts on starts then sees it get worse.
package webhook

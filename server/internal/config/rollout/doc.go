// Package rollout releases a change of configurations in steps, and judges gray releases by their own recipients.
//
// A rollout is a record with a plan, and a gray release by address in each of its configurations. It begins with one
// address of each application, widens to a quarter of the addresses, and is then promoted. A step passes when its
// recipients have confirmed the content, and have stayed unharmed for a time. The first harm withdraws the rollout.
//
// A gray release that a person has made is judged by the same rules for ten minutes. The evidence is stored, and the
// store of configurations then refuses the promotion. A promotion first asks for a new round ([Runner.AwaitRound]).
//
// # Evidence
//
// A [watch] asks all nodes for the listeners of a release, and follows the instances that package recipients matches
// with their addresses. [evidence.assess] has the rules. A recipient is harmed if
//
//   - its listener ends, and no event of a node explains that;
//   - its instance ends, restarts, fails its check or leaves traffic by itself; or
//   - its renderer refuses the file.
//
// A recipient that is drained, was failing before, or was lost with its node is excused. It keeps the content, and
// another address takes its place.
//
// # Invariants
//
//   - The record decides, and the gray releases follow it. Each decision is conditional on the version of the record,
//     so a stop and a promotion never both win. Any node can complete a decision, and the leader does if nobody else
//     has.
//   - A gray release is written only on the condition that its rollout still runs, so none outlasts its record.
//   - No step passes while a node is silent, or while its clients may still be reconnecting.
//   - Every rollout ends: a step has [patience] beyond its own time.
//
// # Goroutines
//
//   - One waits for changes, and makes the rounds while this node leads ([Runner.Run]).
//   - A round has up to [concurrency] for its rollouts, and as many for the writes or the probes of each.
//
// # Decisions
//
//   - An instance counts as a recipient if it may belong to a listener at its address. On a shared host, the end of a
//     neighbor can therefore withdraw a good change, which is the safe side.
//   - SDKs report their own address. If the instances at one address are on several hosts, it is no canary, and a
//     rollout that would need it is refused. Hosts that register no instance cannot be told apart.
//   - Only the leader remembers the instances of the recipients. A new leader that finds a recipient without its
//     instance excuses it.
//   - Configurations are promoted one by one, because one write holds 1 MB. If one of them is changed in that moment,
//     the others are still promoted, and the rollout counts as withdrawn.
package rollout

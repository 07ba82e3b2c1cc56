// Package demo has the command demo, which runs a temporary cluster and a small shop.
//
// Each node and each instance of the shop is a child: the same binary, started again with [childVariable]. Kills and
// crashes are therefore real. A child inherits no variables, and exits when the pipe on its standard input closes,
// so it never outlives the demo. All files are in one temporary directory.
//
// # Goroutines
//
//   - One for each child waits for its exit, and one restarts it ([supervisor]).
//   - One calls the shop ([customer.shop]).
//   - In a child, one watches standard input, and one serves HTTP.
//
// # Decisions
//
//   - Each suggested command starts with the path of a script in the directory. A file to source would make the commands
//     shorter, but a visitor who forgot it would send them to the cluster of their current context.
//   - Callers pick an instance themselves. The transport of the SDK tries a second instance, which would hide failures.
//   - A restarted instance gets a new port, as a new pod gets a new address. At the same address, the third
//     bad configuration would count as a crash loop.
package demo

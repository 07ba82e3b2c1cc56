// Package external installs and runs the programs that tests use beside a node: the clients under integration/clients,
// fleets of them that call each other, and nginx with the renderer of its configuration.
package external

// Package appconfig has the commands appconfig and proposal, for the configurations of applications.
//
// Each subcommand has a file of its name. A subcommand that writes wraps its call in [checkingNamespace], and
// gets --propose from [proposeFlag].
package appconfig

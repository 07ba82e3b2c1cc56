// Package profile stores the contexts and logins of the command line in the configuration directory of the user.
package profile

// Package access has the commands for authentication and permissions: login, logout, whoami, user, role, token,
// auth and ca.
package access

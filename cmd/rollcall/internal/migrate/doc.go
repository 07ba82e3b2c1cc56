// Package migrate copies what a Nacos server has stored to Rollcall, or back, and compares both sides.
package migrate

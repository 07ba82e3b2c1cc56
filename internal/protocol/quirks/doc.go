// Package quirks holds the special cases for single products, one file for each product. A case
// states its reason and the version that it was seen with. All functions are pure.
package quirks

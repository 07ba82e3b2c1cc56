// Package entries limits the number of entries in a request before they are decoded.
//
// A limit on bytes does not bound memory: the three bytes "{}," become a struct of hundreds. So a request may have
// [Free] entries, and more only in proportion to its size. Real entries have names and addresses, and are large enough.
package entries

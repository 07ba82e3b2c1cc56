// Package nacosimport connects to the Nacos server from which configurations or users are imported.
package nacosimport

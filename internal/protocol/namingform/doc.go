// Package namingform has the parameters and the lists of the Nacos naming API, as a client sends and reads them.
// The SDK and package admin share it.
package namingform

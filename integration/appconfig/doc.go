// Package appconfig tests configurations: publication, listeners, gray releases, approvals, imports and encryption
// keys, also with the SDKs of Nacos.
package appconfig

// Package deploy tests Rollcall with the infrastructure around it: Helm, Kubernetes, Compose, proxies, DNS resolvers,
// and the files that `rollcall render` writes.
package deploy

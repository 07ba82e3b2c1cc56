// Package service has the commands for services and their health checks: service and checks.
package service

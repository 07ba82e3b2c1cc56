apiVersion: v2
name: rollcall
description: A service registry and configuration server that Nacos clients use unmodified
type: application
version: 0.8.0
keywords: [service-discovery, configuration, nacos]

package adminapi

import "slices"

// table returns every route that is served. Each resource has one line.
func table() []route {
	return slices.Concat(
		monitorRoutes(),
		identityRoutes(),
		nodeRoutes(),
		snapshotRoutes(),
		accountRoutes(),
		userRoutes(),
		checkStateRoutes(),
		formConfigRoutes(),
		sessionRoutes(),
		providerRoutes(),
		consoleRoutes(),
		serviceListRoutes(),
		namespaceRoutes(),
		overviewRoutes(),
		incidentRoutes(),
		explainRoutes(),
		searchRoutes(),
		eventRoutes(),
		streamRoutes(),
		auditRoutes(),
		callerRoutes(),
		drainRoutes(),
		instanceRoutes(),
		serviceSettingsRoutes(),
		checkRoutes(),
		switchRoutes(),
		migrationRoutes(),
		releaseRoutes(),
		listenerRoutes(),
		configRoutes(),
		syntaxRoutes(),
		configKeyRoutes(),
		configFileRoutes(),
		configRemovalRoutes(),
		undoRoutes(),
		proposalRoutes(),
		webhookRoutes(),
		aiRoutes(),
	)
}

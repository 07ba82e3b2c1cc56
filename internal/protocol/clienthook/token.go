package clienthook

const (
	// TokenRequest is the type of a request that only presents the token of an idle client. It is also the name of the
	// ability by which client and server announce it.
	TokenRequest = "RollcallTokenRequest"
	// TokenAnswer is the type of its answer.
	TokenAnswer = "RollcallTokenResponse"
)

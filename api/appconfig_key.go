package api

import "time"

// MaxKeyReplacement is how long POST /rollcall/v1/appconfig/key may take. After it the nodes complete
// the replacement without an answer.
const MaxKeyReplacement = 15 * time.Minute

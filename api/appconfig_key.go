package api

import "time"

// MaxKeyReplacement is how long POST /rollcall/v1/configs/key may take. After it the nodes complete
// the replacement without an answer.
const MaxKeyReplacement = 15 * time.Minute

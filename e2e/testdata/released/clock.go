package main

import (
	"os"
	"time"

	"github.com/mcphub/mcphub/internal/hub/app"
)

// The tests add this file to cmd/mcphub with an overlay. It sets the clock of the hub back by RELEASED_AGE, such as 8760h.
func init() {
	age, err := time.ParseDuration(os.Getenv("RELEASED_AGE"))
	if err != nil {
		panic(err)
	}

	app.Now = func() time.Time { return time.Now().Add(-age).UTC() }
}

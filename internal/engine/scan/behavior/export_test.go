package behavior

import "time"

// BePatient keeps a busy machine from making tests lose calls.
func BePatient() {
	runTime, callTime, roundTime, spareTime = 4*time.Minute, 20*time.Second, 4*time.Minute, 4*time.Minute
}

package main

import (
	"bytes"
	"sync"
	"sync/atomic"
	"time"
)

var command = bytes.Repeat([]byte("x"), 256)

// Does the same work as leader-load.ts. One goroutine per group awaits its calls in order, which is
// faster than a goroutine per caller.
func commitsPerSecond(load request, groups []proposer) float64 {
	var commits atomic.Int64
	var loops sync.WaitGroup
	started := time.Now()
	for _, propose := range groups {
		loops.Go(func() {
			var inFlight []func() error
			for range load.CallersPerGroup {
				inFlight = append(inFlight, propose(command))
			}
			for ; len(inFlight) > 0; inFlight = inFlight[1:] {
				check(inFlight[0]())
				commits.Add(1)
				if time.Since(started).Seconds() < load.Seconds {
					inFlight = append(inFlight, propose(command))
				}
			}
		})
	}
	loops.Wait()
	return float64(commits.Load()) / time.Since(started).Seconds()
}
